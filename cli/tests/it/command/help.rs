//! Tests of `--help`.

use super::{locklab, locklab_with};

/// A value that the help of a command offers must be accepted in one of that command's contexts.
const CONTEXTS: &[&str] = &[
    "run expiry/gc-pause",
    "compare --lock v4 --faults reset",
    "review expiry/gc-pause --lock v4 --timeout 1ms",
    "audit core/tests/it/data/audit/walrus-no-ttl.txt",
    "review v4 --faults no-fault",
    "review v4",
    "init scenario NEW",
    "review redlock --faults no-fault",
    "explore expiry/gc-pause --lock v4 --timeout 1ms",
];

fn help(command: &str) -> String {
    let args: Vec<&str> = command.split_whitespace().chain(["--help"]).collect();
    locklab_with(&args, &[("COLUMNS", "1000")], b"").stdout
}

/// Returns the subcommands in the order of the help.
fn subcommands() -> Vec<String> {
    let help = help("");
    let (commands, _) = help.split_once("Options:").expect("the help lists the options");
    let entries = commands.lines().filter_map(|line| line.strip_prefix("  "));
    entries.filter_map(|entry| entry.split_whitespace().next()).map(str::to_owned).collect()
}

/// An option, or a positional argument, and its help on one line.
struct Entry {
    flag: Option<String>,
    text: String,
}

fn entries(help: &str) -> Vec<Entry> {
    let mut entries: Vec<Entry> = Vec::new();
    for line in help.lines().filter(|line| line.starts_with("  ")) {
        let is_continuation = line.starts_with("        ");
        match entries.last_mut() {
            Some(entry) if is_continuation => entry.text += &format!(" {}", line.trim()),
            _ => {
                let (usage, text) = line.trim().split_once("  ").unwrap_or((line, ""));
                let flag = usage.split_whitespace().find(|word| word.starts_with("--")).map(str::to_owned);
                entries.push(Entry { flag, text: text.trim().to_owned() });
            }
        }
    }
    entries
}

/// Returns the values that a text offers after "such as" or a colon.
///
/// `clap` derives "possible values" and defaults from the parser itself, so they need no test.
fn offered_values(text: &str) -> Vec<String> {
    let prose = text.split(" Possible values:").next().unwrap_or(text);
    let prose: String = prose.split(['(', ')', '[', ']']).step_by(2).collect();
    let mut values: Vec<&str> = Vec::new();
    for sentence in prose.split(". ").flat_map(|sentence| sentence.split(';')) {
        if let Some((_, list)) = sentence.split_once("such as ").or(sentence.split_once(": ")) {
            values.extend(list.split(" or ").flat_map(|part| part.split(", ")));
        }
    }
    let values = values.into_iter().map(|value| value.trim().trim_end_matches([',', '.']).trim());
    values.filter(|value| !value.is_empty() && !value.contains([' ', '`'])).map(str::to_owned).collect()
}

/// Returns the arguments of `context` with `value` for `flag`, or else as the first positional argument.
fn with_value(context: &str, flag: Option<&str>, value: &str) -> Vec<String> {
    let mut args: Vec<String> = context.split_whitespace().map(str::to_owned).collect();
    let value = value.replace("our.lock", "docs/examples/our-lock.lock");
    match flag {
        None => args[1] = value,
        Some(flag) => match args.iter().position(|arg| arg == flag) {
            Some(index) => args[index + 1] = value,
            None => args.extend([flag.to_owned(), value]),
        },
    }
    args
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_value_that_a_help_text_offers_is_accepted() {
    let mut rejected = Vec::new();
    let mut tried = Vec::new();
    let dir = tempfile::tempdir().unwrap();
    for command in subcommands() {
        let contexts = CONTEXTS.iter().filter(|context| context.split(' ').next() == Some(&command));
        for Entry { flag, text } in entries(&help(&command)) {
            // Every command has the same code for these options, so one of them suffices.
            if matches!(flag.as_deref(), Some("--lang" | "--output")) && command != "run" {
                continue;
            }
            for mut value in offered_values(&text) {
                if flag.as_deref() == Some("--output") {
                    value = dir.path().join(value).display().to_string();
                }
                let is_accepted = contexts.clone().any(|context| {
                    let folder = dir.path().join(tried.len().to_string()).display().to_string();
                    let args = with_value(&context.replace("NEW", &folder), flag.as_deref(), &value);
                    matches!(locklab(&args.iter().map(String::as_str).collect::<Vec<_>>()).code, Some(0 | 1 | 3))
                });
                if !is_accepted {
                    rejected.push(format!("{command} {} {value}", flag.as_deref().unwrap_or_default()));
                }
                tried.push(value);
            }
        }
    }
    assert!(rejected.is_empty(), "{rejected:#?}");
    for value in ["etcd+fencing", "500MB", "retry=1s", "pause,failover", "zh"] {
        assert!(tried.iter().any(|tried| tried == value), "{value} was not found in the help: {tried:?}");
    }
}

#[test]
fn the_help_starts_with_the_main_commands_and_fits_a_screen() {
    assert_eq!(subcommands()[..2], ["run", "compare"]);
    for language in ["en", "zh"] {
        let help = locklab(&["--help", "--lang", language]).stdout;
        assert!(help.lines().count() <= 45, "{help}");
        assert_eq!(help.lines().filter(|line| line.ends_with([':', '：'])).count(), 5, "{help}");
    }
}
