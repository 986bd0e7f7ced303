//! The form of the names of clients, processes, cells and custom locks.

use locklab_i18n::{Message, msg, tr};
use locklab_locks::LockSpec;

use crate::config::{Problem, excerpt};

/// The machine name of the resource.
pub(crate) const RESOURCE: &str = "resource";

/// Describes valid names.
pub(super) const NAME_RULE: Message = msg!("1 to 24 ASCII letters, digits, - and _, beginning with a letter");

pub(crate) fn is_valid_name(text: &str) -> bool {
    text.len() <= LockSpec::MAX_NAME_CHARS
        && text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
}

/// Checks the name that is the value of `key`.
pub(super) fn check(key: &'static str, name: &str) -> Option<Problem> {
    if is_valid_name(name) {
        return None;
    }
    Some(Problem::at_value(key, tr!("invalid name \"{given}\"", given = excerpt(name))).allowed(NAME_RULE.text()))
}
