//! The command line as it was typed, which a hint repeats with one name changed.

use clap::Command;

use crate::input::selection::LIST_SEPARATORS;

/// A command line, and the definition that it must fit.
pub struct TypedLine {
    root: Command,
    /// The arguments, with `--flag=value` as two words.
    words: Vec<String>,
}

impl TypedLine {
    /// Takes the `arguments` that follow the name of the program.
    pub fn new(mut root: Command, arguments: impl Iterator<Item = String>) -> TypedLine {
        root.build();
        TypedLine { root, words: arguments.flat_map(split_flag).collect() }
    }

    /// Returns the definition of the whole command line.
    pub fn root(&self) -> &Command {
        &self.root
    }

    /// Returns the subcommand that was typed, or else the root.
    pub fn command(&self) -> &Command {
        self.words.iter().find_map(|word| self.root.find_subcommand(word)).unwrap_or(&self.root)
    }

    /// Returns the line with `verb` as its subcommand, if that takes the same flags.
    pub fn with_verb(&self, verb: &str) -> Option<Vec<String>> {
        let mut words = self.words.clone();
        match words.iter().position(|word| self.root.find_subcommand(word).is_some()) {
            Some(index) if words[index] == verb => return None,
            Some(index) => words[index] = verb.to_owned(),
            None => words.insert(0, verb.to_owned()),
        }
        let is_valid = self.root.clone().no_binary_name(true).try_get_matches_from(&words).is_ok();
        is_valid.then_some(words)
    }

    /// Returns the line with another name for `old`, which is a sequence of words or an item of a list.
    pub fn with_name(&self, old: &str, new: &str) -> Vec<String> {
        let mut words = self.words.clone();
        let phrase: Vec<&str> = old.split(' ').collect();
        if let Some(index) = words.windows(phrase.len()).rposition(|typed| typed == phrase) {
            words.splice(index..index + phrase.len(), [new.to_owned()]);
            return words;
        }
        if let Some(list) = words.iter_mut().find(|word| word.split(LIST_SEPARATORS).any(|item| has_name(item, old))) {
            let items: Vec<String> = list
                .split(LIST_SEPARATORS)
                .map(|item| if has_name(item, old) { item.replacen(old, new, 1) } else { item.to_owned() })
                .collect();
            *list = items.join(",");
        }
        words
    }
}

fn split_flag(word: String) -> Vec<String> {
    match word.split_once('=') {
        Some((flag, value)) if flag.starts_with("--") => vec![flag.to_owned(), value.to_owned()],
        _ => vec![word],
    }
}

/// Returns whether an item of a list is `name`, alone or as in `pause=2` and `etcd+fencing`.
fn has_name(item: &str, name: &str) -> bool {
    item == name || item.split(['=', '+']).next() == Some(name)
}
