//! The form of the names of clients, processes, cells and custom locks.

use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;

use crate::config::{Problem, excerpt};

/// The machine name of the resource.
pub(crate) const RESOURCE: &str = "resource";

pub(crate) fn is_valid_name(text: &str) -> bool {
    broken_rule(text).is_none()
}

/// Returns the first rule that a name breaks.
pub(super) fn broken_rule(name: &str) -> Option<Text> {
    if !(1..=LockSpec::MAX_NAME_CHARS).contains(&name.chars().count()) {
        Some(length_rule(LockSpec::MAX_NAME_CHARS))
    } else if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_') {
        Some(tr!("ASCII letters, digits, - and _"))
    } else {
        (!name.starts_with(|first: char| first.is_ascii_alphabetic())).then(|| tr!("a name that begins with a letter"))
    }
}

pub(super) fn length_rule(max: usize) -> Text {
    tr!("1 to {max} characters", max = max.to_string())
}

/// Checks the name that is the value of `key`.
pub(super) fn check(key: &'static str, name: &str) -> Option<Problem> {
    Some(invalid(key, name, broken_rule(name)?))
}

pub(super) fn invalid(key: &'static str, name: &str, rule: Text) -> Problem {
    Problem::at_value(key, tr!("invalid name \"{given}\"", given = excerpt(name))).allowed(rule)
}
