//! Selects the output language.

use std::env;

use locklab_core::i18n::Language;

/// Environment variables in order of precedence. Empty values are ignored.
const VARIABLES: [&str; 4] = ["LOCKLAB_LANG", "LC_ALL", "LC_MESSAGES", "LANG"];

/// Returns the language from `--lang`, falling back to the environment and then to English.
pub fn resolve(flag: Option<Language>) -> Language {
    flag.unwrap_or_else(|| {
        let locale = VARIABLES.into_iter().filter_map(|name| env::var(name).ok()).find(|value| !value.is_empty());
        locale.and_then(|tag| Language::from_tag(&tag)).unwrap_or_default()
    })
}

/// Detects the language before `clap` parses the arguments, so that help and usage errors can be localized.
pub fn detect() -> Language {
    let args: Vec<String> = env::args_os().map(|argument| argument.to_string_lossy().into_owned()).collect();
    let separate = args.windows(2).find(|pair| pair[0] == "--lang").map(|pair| pair[1].as_str());
    let joined = args.iter().find_map(|argument| argument.strip_prefix("--lang="));
    resolve(separate.or(joined).and_then(Language::from_tag))
}
