//! Presets: library locks expressed as a base lock plus parameter overrides.

use std::sync::Arc;

use crate::i18n::Text;
use crate::locks::{Implementation, Kind, Standing, TokenForm};
use crate::time::Span;

/// A library's lock, described by its differences from a built-in base lock.
#[derive(Clone, Copy, Debug)]
pub struct Preset {
    /// The canonical name.
    pub name: &'static str,
    /// Alternative names.
    pub aliases: &'static [&'static str],
    /// The canonical name of the base lock.
    pub stands_on: &'static str,
    /// A replacement lock definition, if the library sends different commands.
    pub(super) code: Option<&'static str>,
    /// Parameter overrides as `(name, value)` pairs in `--set` syntax.
    pub settings: &'static [(&'static str, &'static str)],
    pub(super) summary: [&'static str; 2],
    pub(super) explanation: [&'static str; 2],
}

/// A parameter that a preset overrides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The parameter's name.
    pub name: &'static str,
    /// The preset's value.
    pub value: &'static str,
    /// The parameter's description. Empty for parameters common to all locks.
    pub summary: Text,
}

impl Preset {
    /// Returns whether the preset replaces the definition of its base lock.
    pub fn has_code_of_its_own(&self) -> bool {
        self.code.is_some()
    }

    /// Builds the preset's spec from the spec of its base lock.
    pub(super) fn kind(&self, base: &Kind) -> Kind {
        let own = |code| Kind::from_listing(self.name, code).expect("built-in definitions are valid");
        let mut kind = self.code.map_or_else(|| base.clone(), |code| Kind { defaults: base.defaults, ..own(code) });
        kind.name = self.name.into();
        (kind.aliases, kind.standing) = (self.aliases, Standing::Preset);
        let text = |[en, zh]: [&str; 2]| Text::new(en, zh);
        (kind.summary, kind.explanation) = (text(self.summary), text(self.explanation));
        for (name, value) in self.settings {
            set(&mut kind, name, value);
        }
        if matches!(kind.implementation, Implementation::Machine { .. }) {
            kind.code = self.code_of(base);
        }
        kind
    }

    /// Returns the base lock's pseudocode with the overrides in place of its defaults on line 2. Line numbers must stay
    /// the same, because events refer to them.
    fn code_of(&self, base: &Kind) -> Arc<str> {
        let own = |name: &str| base.parameters.iter().any(|parameter| parameter.name == name);
        let settings: Vec<String> = self
            .settings
            .iter()
            .filter(|(name, _)| own(name))
            .map(|(name, value)| format!("{name} = {value}"))
            .collect();
        let line = format!("    {} defaults, except {}", self.stands_on, settings.join(", "));
        let lines = base.code.lines().enumerate().map(|(index, text)| if index == 1 { line.as_str() } else { text });
        lines.flat_map(|line| [line, "\n"]).collect::<String>().into()
    }
}

fn set(kind: &mut Kind, name: &str, value: &str) {
    let span = || value.parse::<Span>().expect("built-in presets are valid");
    match name {
        "ttl" => kind.defaults.ttl = span(),
        "retry" => kind.defaults.retry = span(),
        "jitter" => kind.defaults.jitter = span(),
        "timeout" => kind.defaults.timeout = (value != "for-ever").then(span),
        "token" => kind.defaults.token = TokenForm::PerClient,
        own => {
            let found = kind.parameters.iter_mut().find(|parameter| parameter.name == own);
            let parameter = found.expect("built-in presets are valid");
            parameter.default = Some(parameter.parse(value).expect("built-in presets are valid"));
        }
    }
}
//@ stands_on base, code source, Difference PresetOverride, has_code_of_its_own has_custom_definition, kind.own parse, code_of.own is_lock_specific, set.own specific, code_of pseudocode, set override_default, kind spec
