//! Looks up built-in locks and presets by name.

mod builtin;
mod libraries;
mod preset;
#[cfg(test)]
mod tests;

use std::sync::LazyLock;

pub use preset::{Difference, Preset};

use self::builtin::shipped;
use self::libraries::LIBRARIES;
use super::Kind;
use crate::i18n::nearest;

/// The error returned when no built-in lock has the requested name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct UnknownLock {
    /// The requested name.
    pub name: String,
    /// The closest known name, if any is similar.
    pub nearest: Option<&'static str>,
}

/// Returns all built-in locks and presets in display order.
pub fn kinds() -> &'static [Kind] {
    static KINDS: LazyLock<Vec<Kind>> = LazyLock::new(shipped);
    &KINDS
}

/// Looks up a lock by its canonical name or an alias, ignoring ASCII case.
///
/// # Errors
/// Fails if no lock has that name.
pub fn find(name: &str) -> Result<&'static Kind, UnknownLock> {
    let wanted = name.trim().to_ascii_lowercase();
    let answers = |kind: &&Kind| names(kind).any(|name| name.eq_ignore_ascii_case(&wanted));
    kinds()
        .iter()
        .find(answers)
        .ok_or_else(|| UnknownLock { name: name.to_owned(), nearest: nearest(&wanted, kinds().iter().flat_map(names)) })
}

/// Returns the preset with this canonical name, if there is one.
pub fn preset(name: &str) -> Option<&'static Preset> {
    LIBRARIES.iter().find(|preset| preset.name == name)
}

impl Preset {
    /// Returns the parameters that this preset overrides, with their descriptions.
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
//@ kinds all_specs, KINDS SPECS, answers matches, differences overrides, meaning find_parameter, kind spec
