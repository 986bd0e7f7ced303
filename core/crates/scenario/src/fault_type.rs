//! The vocabulary of faults.
//!
//! A [`FaultType`] is the key of a `[[fault]]` table. The search, the comparison and the review inject particular cases
//! of these types, and name each case by [adding a qualifier](FaultType::qualified) for its target or moment:
//! `drop-reply`, `crash-holding`, `clock-majority`.

use locklab_history::{FaultEvent, MessageFault};
use locklab_i18n::{Text, suggest_or_list, tr};

/// A type of fault, without its target and parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultType {
    /// A client stops running for a while.
    Pause,
    /// A client or a server crashes, and may restart.
    Crash,
    /// A client's step raises an error.
    Error,
    /// The master crashes and a replica takes over.
    Failover,
    /// A replica is promoted beside a running master.
    Promote,
    /// Two machines cannot reach each other.
    Partition,
    /// A client's connections are reset.
    Reset,
    /// Redis rejects writes.
    RefuseWrites,
    /// One message is lost.
    Drop,
    /// One message arrives late.
    Delay,
    /// One message arrives twice.
    Duplicate,
    /// A wall clock jumps or drifts.
    Clock,
    /// A server answers slowly.
    Slow,
    /// A server evicts a key.
    Evict,
    /// A server's script cache is cleared.
    FlushScripts,
    /// An operator runs a command on a server.
    Command,
}

impl FaultType {
    /// All types, in display order.
    pub const ALL: [FaultType; 16] = [
        FaultType::Pause,
        FaultType::Crash,
        FaultType::Error,
        FaultType::Failover,
        FaultType::Promote,
        FaultType::Partition,
        FaultType::Reset,
        FaultType::RefuseWrites,
        FaultType::Drop,
        FaultType::Delay,
        FaultType::Duplicate,
        FaultType::Clock,
        FaultType::Slow,
        FaultType::Evict,
        FaultType::FlushScripts,
        FaultType::Command,
    ];

    /// Returns the key that selects this type in a `[[fault]]` table, such as `flush_scripts`.
    pub const fn key(self) -> &'static str {
        match self {
            FaultType::Pause => "pause",
            FaultType::Crash => "crash",
            FaultType::Error => "error",
            FaultType::Failover => "failover",
            FaultType::Promote => "promote",
            FaultType::Partition => "partition",
            FaultType::Reset => "reset",
            FaultType::RefuseWrites => "refuse_writes",
            FaultType::Drop => "drop",
            FaultType::Delay => "delay",
            FaultType::Duplicate => "duplicate",
            FaultType::Clock => "clock",
            FaultType::Slow => "slow",
            FaultType::Evict => "evict",
            FaultType::FlushScripts => "flush_scripts",
            FaultType::Command => "command",
        }
    }

    /// Returns a noun for one fault of this type, such as "script flush".
    pub fn noun(self) -> Text {
        match self {
            FaultType::Pause => tr!("fault" => "pause"),
            FaultType::Crash => tr!("fault" => "crash"),
            FaultType::Error => tr!("fault" => "error"),
            FaultType::Failover | FaultType::Promote => tr!("fault" => "failover"),
            FaultType::Partition => tr!("fault" => "partition"),
            FaultType::Reset => tr!("fault" => "connection reset"),
            FaultType::RefuseWrites => tr!("fault" => "refusal of writes"),
            FaultType::Drop => tr!("fault" => "lost message"),
            FaultType::Delay => tr!("fault" => "late message"),
            FaultType::Duplicate => tr!("fault" => "duplicate message"),
            FaultType::Clock => tr!("fault" => "clock change"),
            FaultType::Slow => tr!("fault" => "slowdown"),
            FaultType::Evict => tr!("fault" => "eviction"),
            FaultType::FlushScripts => tr!("fault" => "script flush"),
            FaultType::Command => tr!("fault" => "operator's command"),
        }
    }

    /// Returns the key as it is written on the command line and in ids, such as `flush-scripts`.
    pub fn name(self) -> String {
        self.key().replace('_', "-")
    }

    /// Returns the name of a particular case, such as `drop-reply`. An empty qualifier gives the plain name.
    pub fn qualified(self, qualifier: &str) -> String {
        if qualifier.is_empty() { self.name() } else { format!("{}-{qualifier}", self.name()) }
    }

    /// Returns the type of the fault that an event records, or `None` for an event such as `Resumed` or `Demoted`.
    pub fn of_event(event: &FaultEvent) -> Option<FaultType> {
        Some(match event {
            FaultEvent::Paused { .. } | FaultEvent::RenewalStarved { .. } => FaultType::Pause,
            FaultEvent::Crashed { .. } | FaultEvent::Down { .. } => FaultType::Crash,
            FaultEvent::StepFailed { .. } => FaultType::Error,
            FaultEvent::Promoted { .. } => FaultType::Failover,
            FaultEvent::Partitioned { .. } => FaultType::Partition,
            FaultEvent::Reset { .. } => FaultType::Reset,
            FaultEvent::WritesRefused { .. } => FaultType::RefuseWrites,
            FaultEvent::Request { fault, .. } | FaultEvent::Reply { fault, .. } => match fault {
                MessageFault::Lost => FaultType::Drop,
                MessageFault::Delayed(_) => FaultType::Delay,
                MessageFault::Duplicated => FaultType::Duplicate,
            },
            FaultEvent::ClockJumped { .. } | FaultEvent::ClockDrifted { .. } => FaultType::Clock,
            FaultEvent::Slowed { .. } => FaultType::Slow,
            FaultEvent::Evicted { .. } => FaultType::Evict,
            FaultEvent::ScriptsFlushed { .. } => FaultType::FlushScripts,
            FaultEvent::Operator { .. } => FaultType::Command,
            FaultEvent::Resumed { .. }
            | FaultEvent::Restarted { .. }
            | FaultEvent::Up { .. }
            | FaultEvent::FailureDetected { .. }
            | FaultEvent::Demoted { .. }
            | FaultEvent::Healed { .. } => return None,
        })
    }

    /// Looks up a type by its key or its name.
    pub fn from_name(name: &str) -> Option<FaultType> {
        FaultType::ALL.into_iter().find(|fault| fault.key() == name || fault.name() == name)
    }

    /// Returns the type of a [qualified](Self::qualified) name: `Crash` for both `crash` and `crash-holding`.
    pub fn of_case(name: &str) -> Option<FaultType> {
        let name = format!("{name}-");
        FaultType::ALL.into_iter().find(|fault| name.starts_with(&format!("{}-", fault.name())))
    }

    /// Returns a fault's name as it is printed: `Refuse_Writes` becomes `refuse-writes`.
    pub fn normalize(name: &str) -> String {
        name.trim().to_ascii_lowercase().replace('_', "-")
    }

    /// Returns the hint for a fault that is not among the `supported` ones of a command. It prefers those of the same
    /// type. `name` may combine a fault with other parts, as in `holding/crash`, `long-work+reset` or `server-clock`.
    pub fn suggest(name: &str, supported: &[&str]) -> Text {
        let fault = name.split(['/', '+']).chain(name.split('-')).find_map(FaultType::of_case);
        let mut cases = supported.to_vec();
        cases.retain(|case| fault.is_some() && FaultType::of_case(case) == fault);
        if cases.is_empty() {
            return suggest_or_list(name, supported);
        }
        tr!("the nearest that this command can inject: {names}", names = Text::list(cases))
    }

    /// Returns whether the fault exists only on Redis servers.
    pub fn requires_redis(self) -> bool {
        matches!(self, FaultType::RefuseWrites | FaultType::Evict | FaultType::FlushScripts)
    }

    /// Returns a short description.
    pub fn description(self) -> Text {
        match self {
            FaultType::Pause => tr!(
                "Pauses a client's whole process (as in a GC or VM pause), only its task, or only its renewal timer."
            ),
            FaultType::Crash => {
                tr!("Crashes a client or server and optionally restarts it. A server may lose its data.")
            }
            FaultType::Error => tr!("Makes a client's next step raise an error without taking effect."),
            FaultType::Failover => tr!("Crashes the master and promotes a replica."),
            FaultType::Promote => tr!("Promotes a replica while the old master keeps running."),
            FaultType::Partition => {
                tr!("Blocks traffic between two machines. Connections fail immediately, or hang with silent = true.")
            }
            FaultType::Reset => {
                tr!("Resets a client's connections. It cannot tell whether a command in flight was executed.")
            }
            FaultType::RefuseWrites => {
                tr!("Makes Redis reject all writes (NOREPLICAS) or those that need memory (OOM).")
            }
            FaultType::Drop => tr!("Drops one request, or drops the reply after the server has executed the request."),
            FaultType::Delay => tr!("Delays one message."),
            FaultType::Duplicate => tr!("Delivers one message twice."),
            FaultType::Clock => tr!("Makes a machine's wall clock jump or drift."),
            FaultType::Slow => {
                tr!("Increases the time that a server, the resource or the third party takes for each request.")
            }
            FaultType::Evict => {
                tr!("Evicts a key, as a server does under memory pressure.")
            }
            FaultType::FlushScripts => tr!("Clears a server's script cache."),
            FaultType::Command => {
                tr!("Runs a command on a server, as an operator would.")
            }
        }
    }

    /// Returns the body of an example `[[fault]]` table.
    pub fn example(self) -> &'static str {
        match self {
            FaultType::Pause => "pause = \"A\"\nat    = \"A.acquired + 2s\"\nfor   = \"15s\"",
            FaultType::Crash => "crash         = \"A\"\nat            = \"A.acquired\"\nrestart_after = \"5s\"",
            FaultType::Error => "error = \"A\"\nat    = \"A.before-write\"",
            FaultType::Failover => "failover = \"replica-1\"\nat       = \"A.acquired\"\nafter    = \"1s\"",
            FaultType::Promote => "promote = \"replica-1\"\nat      = \"A.acquired\"",
            FaultType::Partition => {
                "partition = \"redis\"\nfrom      = \"A\"\nat        = \"A.acquired\"\nfor       = \"20s\""
            }
            FaultType::Reset => "reset = \"A\"\nat    = \"A.acquire-executed\"",
            FaultType::RefuseWrites => {
                "refuse_writes = \"redis\"\nat            = \"A.acquired\"\nfor           = \"12s\""
            }
            FaultType::Drop => "drop = \"reply\"\nat   = \"A.acquire-executed\"",
            FaultType::Delay => "delay = \"request\"\nat    = \"A.write-sent\"\nby    = \"12s\"",
            FaultType::Duplicate => "duplicate = \"request\"\nat        = \"A.write-sent\"",
            FaultType::Clock => "clock = \"redis\"\nstep  = \"+8s\"\nat    = \"A.acquired\"",
            FaultType::Slow => "slow = \"redis\"\nby   = \"2s\"\nat   = \"A.acquired\"\nfor  = \"10s\"",
            FaultType::Evict => "evict = \"lock\"\nat    = \"A.acquired\"",
            FaultType::FlushScripts => "flush_scripts = \"redis\"\nat            = \"A.acquired\"",
            FaultType::Command => "command = \"DEL lock\"\nat      = \"A.acquired\"",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Scenario, fault_keys};

    #[test]
    fn every_type_has_a_syntax() {
        assert!(fault_keys().eq(FaultType::ALL.map(FaultType::key)));
    }

    #[test]
    fn every_example_parses_as_its_type() {
        let preamble = "title = \"an example\"\n[servers]\nredis = \"replicated\"\nreplicas = 1\n\
            [lock]\nkind = \"token-lua\"\n\
            [resource]\nkind = \"register\"\n[[client]]\nname = \"A\"\nwork = \"3s\"\n\
            [expect]\nevents = [\"A.acquired\"]\n";
        for fault in FaultType::ALL {
            let text = format!("{preamble}[[fault]]\n{}\n", fault.example());
            let scenario = Scenario::parse("example", &text).unwrap_or_else(|errors| panic!("{fault:?}:\n{errors}"));
            assert_eq!(scenario.faults[0].kind.fault_type(), fault);
        }
    }
}
