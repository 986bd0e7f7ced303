//! The words that people type in place of Locklab's own, in either language. The lists are in `cli/data`.

/// Returns the command for which `word` is another name, such as `list` for `ls`.
pub fn command_meant_by(word: &str) -> Option<&'static str> {
    look_up(include_str!("../../data/command-names.txt"), |known| known == word).next()
}

/// Returns the entries of the catalog that `name` may stand for. Chinese has no spaces, so a part of it suffices.
pub fn everyday_meanings(name: &str) -> impl Iterator<Item = &'static str> {
    look_up(include_str!("../../data/everyday-names.txt"), move |known| {
        known == name || (!known.is_ascii() && name.contains(known))
    })
}

fn look_up(list: &'static str, is_typed: impl Fn(&str) -> bool) -> impl Iterator<Item = &'static str> {
    let lines = list.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(": "));
    lines.filter(move |(_, words)| words.split(' ').any(&is_typed)).map(|(meaning, _)| meaning)
}
