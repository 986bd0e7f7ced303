//! Every lock by name.

mod builtin;
mod libraries;
mod preset;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::LazyLock;

pub use preset::{Difference, Preset};

use self::builtin::shipped;
use self::libraries::LIBRARIES;
use super::Kind;
use crate::i18n::{Language, Text, did_you_mean, nearest};
use crate::tr;

/// A name that no lock answers to.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct UnknownLock {
    /// What was asked for.
    pub name: String,
    /// The name most like it, if one is like it at all.
    pub nearest: Option<&'static str>,
}

/// Every lock, in the order in which a reader should meet them.
pub fn kinds() -> &'static [Kind] {
    static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(shipped);
    &KINDS
}

/// A lock by its canonical name or an alias, in any case.
///
/// # Errors
/// No lock answers to the name.
pub fn find(name: &str) -> Result<&'static Kind, UnknownLock> {
    let wanted = name.trim().to_ascii_lowercase();
    let answers = |kind: &&Kind| names(kind).any(|name| name.eq_ignore_ascii_case(&wanted));
    kinds()
        .iter()
        .find(answers)
        .ok_or_else(|| UnknownLock { name: name.to_owned(), nearest: nearest(&wanted, kinds().iter().flat_map(names)) })
}

/// A lock's preset, if it is one.
pub fn preset(name: &str) -> Option<&'static Preset> {
    LIBRARIES.iter().find(|preset| preset.name == name)
}

impl Preset {
    /// What it sets, with what that means.
    pub fn differences(&self) -> Vec<Difference> {
        let parameters = find(self.name).map_or(&[][..], |kind| &kind.parameters);
        let meaning = |name: &str| parameters.iter().find(|parameter| parameter.name == name);
        let summary = |name| meaning(name).map(|parameter| parameter.summary.clone()).unwrap_or_default();
        self.settings.iter().map(|(name, value)| Difference { name, value, summary: summary(name) }).collect()
    }
}

fn names(kind: &Kind) -> impl Iterator<Item = &str> {
    std::iter::once(&*kind.name).chain(kind.aliases.iter().copied())
}

impl UnknownLock {
    /// What is wrong and what is allowed.
    pub fn message(&self) -> Text {
        let name = &self.name;
        let count = kinds().len();
        tr!(
            "unknown lock \"{name}\": none of the {count} locks has this name",
            "没有锁 \"{name}\"：{count} 种锁里没有叫这个名字的",
            name,
            count = count.to_string()
        )
    }

    /// What to do next.
    pub fn hint(&self) -> Option<Text> {
        self.nearest.map(did_you_mean)
    }
}

impl fmt::Display for UnknownLock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}
