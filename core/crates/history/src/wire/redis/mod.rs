//! The table of Redis commands, which the model, the lock definition language and the proxies share.

mod flags;
mod key_spec;
mod table;

pub use flags::CommandFlags;
pub use key_spec::KeySpec;
pub use table::Verb;

use self::table::TABLE;

/// A command of a real Redis or Valkey server.
#[derive(Debug)]
pub struct CommandSpec {
    /// The name in upper case.
    pub name: &'static str,
    /// The argument count, including the name, in the oldest supported version. `-n` means at least `n`.
    pub arity: i8,
    /// The key positions. For a command with subcommands, those of the subcommands that have keys.
    pub keys: KeySpec,
    /// The flags. A command with subcommands writes if any of them does.
    pub flags: CommandFlags,
    /// The model's name for the command, or `None` if it is not modelled.
    pub verb: Option<Verb>,
}

impl CommandSpec {
    /// Returns all commands, sorted by name.
    pub fn all() -> &'static [CommandSpec] {
        TABLE
    }

    /// Looks up a command by name, ignoring case.
    pub fn find(name: &[u8]) -> Option<&'static CommandSpec> {
        let upper = name.iter().map(u8::to_ascii_uppercase);
        TABLE.binary_search_by(|spec| spec.name.bytes().cmp(upper.clone())).ok().map(|index| &TABLE[index])
    }

    /// Returns whether the simulator can execute the command.
    pub fn is_modelled(&self) -> bool {
        self.verb.is_some()
    }

    /// Returns whether every call of the command works on keys, rather than on a channel, a connection or the server.
    pub fn works_on_keys(&self) -> bool {
        self.keys != KeySpec::Keyless && !self.flags.is_container() && !self.flags.only_selects_slot()
    }

    /// Like [`CommandSpec::works_on_keys`], but the key positions must not depend on an argument, as a script's do.
    pub fn has_fixed_keys(&self) -> bool {
        self.works_on_keys() && matches!(self.keys, KeySpec::Range(..))
    }

    /// Returns whether a lock definition may use the command.
    pub fn is_allowed_in_definitions(&self) -> bool {
        self.is_modelled() && (self.has_fixed_keys() || self.flags.0 & CommandFlags::IN_DEFINITIONS != 0)
    }
}

/// Returns the upper-case names of the modelled commands.
pub fn command_names() -> impl Iterator<Item = &'static str> {
    TABLE.iter().filter(|spec| spec.is_modelled()).map(|spec| spec.name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_is_sorted_and_lookup_ignores_case() {
        assert!(TABLE.windows(2).all(|pair| pair[0].name < pair[1].name));
        for spec in TABLE {
            assert_eq!(CommandSpec::find(spec.name.to_lowercase().as_bytes()).map(|found| found.name), Some(spec.name));
        }
        assert!(CommandSpec::find(b"SETT").is_none() && CommandSpec::find(b"").is_none());
    }
}
