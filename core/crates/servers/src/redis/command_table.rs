//! Checks a call against the command table: whether a server version has the command, its arity and its subcommand.

use locklab_history::wire::{CommandFlags, CommandSpec, Verb};

use super::call::Args;
use super::version::{Feature, Version};

/// The [`CommandSpec`] of a command that is known to be modelled.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spec {
    pub(super) verb: Verb,
    pub(super) name: &'static str,
    arity: i8,
    pub(super) flags: CommandFlags,
}

impl Spec {
    /// Returns whether `count` arguments, including the command name, satisfy the arity.
    pub(super) fn accepts_arity(&self, count: usize, version: Version) -> bool {
        if matches!(self.verb, Verb::Zrank | Verb::Zrevrank) && version.has(Feature::RankWithScore) {
            return count >= 3;
        }
        // Valkey requires the condition.
        if self.verb == Verb::Delex && matches!(version, Version::Valkey(..)) {
            return count == 4;
        }
        let arity = usize::from(self.arity.unsigned_abs());
        if self.arity < 0 { count >= arity } else { count == arity }
    }

    /// Returns whether a server of this version has the command.
    pub(super) fn exists_in(&self, version: Version) -> bool {
        match self.verb {
            Verb::Delex => version.has(Feature::Delex),
            Verb::Delifeq => version.has(Feature::Delifeq),
            _ => true,
        }
    }

    /// Returns whether a script may call the command.
    pub(super) fn is_allowed_in_scripts(&self, version: Version) -> bool {
        // Newer servers let scripts call these commands, which then return at once instead of blocking.
        let blocks = matches!(self.verb, Verb::Blpop | Verb::Brpop | Verb::Wait);
        !self.flags.is_noscript() || (blocks && version.has(Feature::BlockingInScripts))
    }

    /// Looks up a modelled command by name, ignoring case.
    pub(super) fn find(name: &[u8]) -> Option<Spec> {
        let &CommandSpec { name, arity, flags, verb, keys: _ } = CommandSpec::find(name)?;
        Some(Spec { verb: verb?, name, arity, flags })
    }
}

/// The subcommands of each container command, with their arity.
static SUBCOMMANDS: &[(Verb, &[(&str, i8)])] = &[
    (
        Verb::Client,
        &[("GETNAME", 2), ("HELP", 2), ("ID", 2), ("INFO", 2), ("NO-EVICT", 3), ("REPLY", 3), ("SETNAME", 3)],
    ),
    (Verb::Config, &[("GET", -3), ("HELP", 2), ("RESETSTAT", 2), ("SET", -4)]),
    (Verb::Object, &[("ENCODING", 3), ("FREQ", 3), ("HELP", 2), ("IDLETIME", 3), ("REFCOUNT", 3)]),
    (Verb::Pubsub, &[("CHANNELS", -2), ("HELP", 2), ("NUMPAT", 2), ("NUMSUB", -2)]),
    (Verb::Script, &[("EXISTS", -3), ("FLUSH", -2), ("HELP", 2), ("KILL", 2), ("LOAD", 3)]),
];

/// An invalid subcommand call.
pub(super) enum SubcommandError {
    /// There is no such subcommand.
    Unknown,
    /// Wrong number of arguments. Holds the subcommand name in lower case.
    WrongArity(String),
}

/// Validates the subcommand name and arity of a container command.
pub(super) fn check_subcommand(spec: Spec, args: Args<'_>) -> Result<(), SubcommandError> {
    let Some((_, subcommands)) = SUBCOMMANDS.iter().find(|(verb, _)| *verb == spec.verb) else { return Ok(()) };
    let Some(arg) = args.get(1) else { return Err(SubcommandError::Unknown) };
    let Some((name, arity)) = subcommands.iter().find(|(name, _)| arg.eq_ignore_ascii_case(name.as_bytes())) else {
        return Err(SubcommandError::Unknown);
    };
    let min = usize::from(arity.unsigned_abs());
    let fits = if *arity < 0 { args.len() >= min } else { args.len() == min };
    if fits { Ok(()) } else { Err(SubcommandError::WrongArity(name.to_ascii_lowercase())) }
}

/// Returns whether the command exists, along with its subcommand if one is given. The arity is not checked.
pub(super) fn is_known_command(args: Args<'_>, version: Version) -> bool {
    let Some(spec) = args.first().and_then(|name| Spec::find(name)).filter(|spec| spec.exists_in(version)) else {
        return false;
    };
    args.len() == 1 || !matches!(check_subcommand(spec, args), Err(SubcommandError::Unknown))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_container_lists_its_subcommands() {
        for spec in CommandSpec::all().iter().filter(|spec| spec.is_modelled() && spec.flags.is_container()) {
            assert!(SUBCOMMANDS.iter().any(|(verb, _)| Some(*verb) == spec.verb), "{}", spec.name);
        }
    }
}
