//! Parses `[[fault]]` tables.
//!
//! One key of a table selects the fault type, and its value is the target: `pause = "A"`. That value is the `input` of
//! the type's parse function. The other keys are `at` and the type's options.

use std::ops::Range;
use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId, hash_slot, key_slots};
use locklab_history::{Machine, MessageFault, WriteError};
use locklab_i18n::{Text, msg, tr};
use toml::de::DeTable;

use super::key::{Key, ValueType, has_key, key_names, keywords};
use super::names::Names;
use super::{clock, trigger};
use crate::config::{Diagnostics, Fields, SpannedStr, keyword, unknown_key, unknown_name};
use crate::rules::{self, limits};
use crate::{Fault, FaultKind, FaultTime, FaultType, MessageDirection, Topology, Trigger};

/// The syntax of one fault type: the keys that its table can have besides its own, and its parser.
pub(super) struct FaultSyntax {
    pub(super) fault: FaultType,
    /// The type of the value of the fault's own key, such as `"A"` in `pause = "A"`.
    pub(super) target: ValueType,
    pub(super) options: &'static [Key],
    /// Builds the faults from that value and the table's other keys.
    parse: fn(&Parser, &SpannedStr, &mut Diagnostics) -> Option<Vec<FaultKind>>,
}

impl FaultSyntax {
    /// Returns the key that selects this type, as `table` spells it: `refuse_writes` or `refuse-writes`.
    fn own_key<'t>(&self, table: &'t DeTable) -> Option<&'t str> {
        let own_key = self.fault.key();
        table.keys().map(|key| key.get_ref().as_ref()).find(|key: &&str| key.replace('-', "_") == own_key)
    }

    /// Returns the type that has the key of this one as an option, as `refuse_writes` has `error`.
    pub(super) fn shares_key_with(&self) -> Option<&'static FaultSyntax> {
        SYNTAXES.iter().find(|other| has_key(other.options, self.fault.key()))
    }

    fn is_type_of(&self, table: &DeTable) -> bool {
        self.own_key(table).is_some() && self.shares_key_with().is_none_or(|other| other.own_key(table).is_none())
    }

    /// Returns all keys that a table of this type can have, starting with its own.
    pub(super) fn key_names(&self) -> Vec<&'static str> {
        [self.fault.key(), AT.name].into_iter().chain(key_names(self.options)).collect()
    }
}

pub(super) const SYNTAXES: &[FaultSyntax] = &[
    FaultSyntax { fault: FaultType::Pause, target: ValueType::String, options: &[FOR, SCOPE], parse: pause },
    FaultSyntax { fault: FaultType::Crash, target: ValueType::String, options: &[RESTART_AFTER, DATA], parse: crash },
    FaultSyntax { fault: FaultType::Error, target: ValueType::String, options: &[], parse: error },
    FaultSyntax { fault: FaultType::Failover, target: ValueType::String, options: &[AFTER], parse: failover },
    FaultSyntax { fault: FaultType::Promote, target: ValueType::String, options: &[], parse: promote },
    FaultSyntax {
        fault: FaultType::Partition,
        target: ValueType::String,
        options: &[FROM, FOR, SILENT],
        parse: partition,
    },
    FaultSyntax { fault: FaultType::Reset, target: ValueType::String, options: &[ON], parse: reset },
    FaultSyntax {
        fault: FaultType::RefuseWrites,
        target: ValueType::String,
        options: &[ERROR, FOR],
        parse: refuse_writes,
    },
    FaultSyntax { fault: FaultType::Drop, target: DIRECTION, options: &[CLIENT], parse: drop_message },
    FaultSyntax { fault: FaultType::Delay, target: DIRECTION, options: &[CLIENT, BY], parse: delay },
    FaultSyntax { fault: FaultType::Duplicate, target: DIRECTION, options: &[CLIENT], parse: duplicate },
    FaultSyntax {
        fault: FaultType::Clock,
        target: ValueType::String,
        options: &[STEP, DRIFT, FOR],
        parse: clock_fault,
    },
    FaultSyntax { fault: FaultType::Slow, target: ValueType::String, options: &[BY, FOR], parse: slow },
    FaultSyntax { fault: FaultType::Evict, target: ValueType::String, options: &[ON], parse: evict },
    FaultSyntax { fault: FaultType::FlushScripts, target: ValueType::String, options: &[], parse: flush_scripts },
    FaultSyntax { fault: FaultType::Command, target: ValueType::String, options: &[ON], parse: command },
];

pub(super) const AT: Key = Key::required("at", ValueType::String, || {
    tr!("When to inject the fault: a time such as \"5s\", or an event such as \"A.acquired + 2s\".")
});

const FOR: Key =
    Key::optional("for", ValueType::Duration, || tr!("How long the fault lasts. By default, it never ends."));

const SCOPE: Key = Key::optional("scope", ValueType::Keyword(|| PAUSE_SCOPES.to_vec()), || {
    tr!("What is paused: the whole process, only its work, or only its renewal timer.")
});

const RESTART_AFTER: Key = Key::optional("restart_after", ValueType::Duration, || {
    tr!("The delay before the restart. By default, the machine stays down.")
});

const DATA: Key = Key::optional("data", ValueType::Keyword(|| keywords(&DATA_OUTCOMES)), || {
    tr!("Whether a server keeps its data across the restart.")
});

const AFTER: Key = Key::optional("after", ValueType::Duration, || tr!("The delay before the replica is promoted."));

const FROM: Key = Key::optional("from", ValueType::OneOrMore(&ValueType::String), || {
    tr!("The machines on the other side of the partition. For a client, the default is the lock's servers.")
});

const SILENT: Key = Key::optional("silent", ValueType::Boolean, || {
    tr!("Whether packets are dropped without an error, so that requests hang.")
});

const ON: Key = Key::optional("on", ValueType::String, || tr!("The affected server."));

const ERROR: Key = Key::optional("error", ValueType::Keyword(|| WRITE_ERRORS.map(WriteError::code).to_vec()), || {
    tr!("The error with which Redis rejects writes.")
});

const CLIENT: Key = Key::optional("client", ValueType::String, || {
    tr!("The client whose message is affected, unless the trigger names it.")
});

const BY: Key = Key::required("by", ValueType::Duration, || tr!("The added delay."));

const STEP: Key = Key::optional("step", ValueType::String, || tr!("The size of a clock jump, such as \"+30s\"."));

const DRIFT: Key = Key::optional("drift", ValueType::String, || tr!("The rate of clock drift, such as \"200ppm\"."));

const DIRECTION: ValueType = ValueType::Keyword(|| keywords(&DIRECTIONS));

const DIRECTIONS: [(&str, MessageDirection); 2] =
    [("request", MessageDirection::Request), ("reply", MessageDirection::Reply)];

const PAUSE_SCOPES: [&str; 3] = ["process", "work", "renewal"];

const WRITE_ERRORS: [WriteError; 2] = [WriteError::NoReplicas, WriteError::OutOfMemory];

/// Whether a server keeps its data.
const DATA_OUTCOMES: [(&str, bool); 2] = [("kept", true), ("lost", false)];

/// The context for parsing one fault table.
struct Parser<'a> {
    fields: Fields<'a>,
    names: &'a Names,
    topology: Option<&'a Topology>,
    at: FaultTime,
}

/// Returns the keys that identify the fault types.
pub fn fault_keys() -> impl Iterator<Item = &'static str> {
    SYNTAXES.iter().map(|syntax| syntax.fault.key())
}

/// Parses one table. A partition from several machines expands to several faults.
pub(super) fn fault(
    table: &DeTable,
    at: Range<usize>,
    names: &Names,
    topology: Option<&Topology>,
    diagnostics: &mut Diagnostics,
) -> Vec<Fault> {
    let matching: Vec<&FaultSyntax> = SYNTAXES.iter().filter(|syntax| syntax.is_type_of(table)).collect();
    let [syntax] = matching[..] else {
        report_invalid_type(table, at, &matching, diagnostics);
        return Vec::new();
    };
    let own_key = syntax.own_key(table).expect("the syntax matches the table");
    let mut keys: Vec<&str> = syntax.key_names();
    keys[0] = own_key;
    let fields = Fields::new(table, at, &format!("[[fault]] {}", syntax.fault.key()), &keys, diagnostics);
    let time = match fields.value("at") {
        Some(_) => {
            fields.time_string("at", diagnostics).and_then(|input| trigger::fault_time(&input, names, diagnostics))
        }
        None => {
            fields.report_missing("at", &format!("at = \"{}.acquired + 2s\"", names.example_client()), diagnostics);
            None
        }
    };
    let Some(input) = fields.string(own_key, diagnostics) else { return Vec::new() };
    // Continue with a placeholder if `at` is invalid, to report the table's other errors too.
    let valid_time = time.clone();
    let at = time.unwrap_or(FaultTime::at(Span::ZERO));
    let parser = Parser { fields, names, topology, at };
    let parsed = (syntax.parse)(&parser, &input, diagnostics);
    let (Some(at), Some(kinds)) = (valid_time, parsed) else { return Vec::new() };
    kinds.into_iter().map(|kind| Fault { kind, at: at.clone() }).collect()
}

/// Reports a table that does not have exactly one fault type. `kinds` are the types whose keys it has.
fn report_invalid_type(table: &DeTable, at: Range<usize>, kinds: &[&FaultSyntax], diagnostics: &mut Diagnostics) {
    if let [_, second, ..] = kinds {
        let key = table.keys().find(|key| key.get_ref() == second.fault.key()).map_or(at, toml::Spanned::span);
        let all: Vec<String> = kinds.iter().map(|syntax| format!("`{}`", syntax.fault.key())).collect();
        diagnostics
            .add(key, tr!("conflicting fault types: {kinds}", kinds = Text::list(all)))
            .hint(tr!("use a separate [[fault]] for each"));
        return;
    }
    // A key that is neither `at` nor an option of any type is probably the misspelled type.
    let unknown = table.keys().find(|key| {
        let key = key.get_ref();
        key != "at" && !SYNTAXES.iter().any(|syntax| has_key(syntax.options, key))
    });
    match unknown {
        Some(key) => match how_to_write(key.get_ref()) {
            Some(hint) => {
                diagnostics
                    .add(key.span(), tr!("a [[fault]] needs a type of fault, with its target and time"))
                    .hint(hint);
            }
            None => unknown_key(key.span(), key.get_ref(), "[[fault]]", &fault_keys().collect::<Vec<_>>(), diagnostics),
        },
        None => {
            diagnostics.add(at, tr!("missing fault type")).names("", fault_keys());
        }
    }
}

/// Says what to write for a name of `--faults` that stands for many runs, such as `crash-holding`, or for a workload.
fn how_to_write(name: &str) -> Option<Text> {
    let name = FaultType::normalize(name);
    if name.starts_with("long-work") || name == "reentry" {
        return Some(tr!("for long work or a nested lock, write a client's `work` or `steps`"));
    }
    let syntax = SYNTAXES.iter().find(|syntax| Some(syntax.fault) == FaultType::of_case(&name))?;
    let keys = Text::list(syntax.key_names());
    Some(tr!(
        "write it with the keys {keys}; for an example: locklab explain {fault}",
        keys,
        fault = syntax.fault.name()
    ))
}

impl Parser<'_> {
    fn duration(&self, diagnostics: &mut Diagnostics) -> Option<Span> {
        limits::FOR.read(&self.fields, diagnostics)
    }

    /// Reads `by`, which is required.
    fn added_delay(&self, example: &str, diagnostics: &mut Diagnostics) -> Option<Span> {
        self.fields.required(limits::BY.key, example, diagnostics);
        limits::BY.read(&self.fields, diagnostics)
    }

    /// Returns the client whose message is affected: `client` if given, otherwise the trigger's client.
    fn message_client(&self, diagnostics: &mut Diagnostics) -> Option<ClientId> {
        if let Some(input) = self.fields.string("client", diagnostics) {
            return self.names.client(&input, diagnostics);
        }
        let trigger_client = match &self.at.trigger {
            Trigger::Client { client, .. } | Trigger::Sent { client, .. } | Trigger::Received { client, .. } => {
                Some(*client)
            }
            Trigger::Executed { client, .. } => *client,
            Trigger::Start => None,
        };
        if trigger_client.is_none() && self.fields.value("client").is_none() {
            self.fields.report_missing("client", &format!("client = \"{}\"", self.names.example_client()), diagnostics);
        }
        trigger_client
    }

    /// Returns the server named by `on`. The default is the first server or, in a cluster, the master of hash `slot`.
    fn target_node(&self, slot: Option<u16>, diagnostics: &mut Diagnostics) -> Option<NodeId> {
        match self.fields.string("on", diagnostics) {
            Some(input) => self.names.node(&input, diagnostics),
            None => {
                self.topology.zip(slot).map(|(topology, slot)| topology.slot_master(slot)).or(self.names.first_node())
            }
        }
    }

    /// Resolves the replica to promote.
    fn replica(&self, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<NodeId> {
        if diagnostics.report(&input.at, rules::fault::manual_promotion(self.topology)) {
            return None;
        }
        let node = self.names.node(input, diagnostics)?;
        let is_master = diagnostics.report(&input.at, rules::fault::promoted_node(node, self.topology));
        (!is_master).then_some(node)
    }
}

fn pause(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let duration = parser.duration(diagnostics);
    let scope = parser.fields.one_of("scope", &PAUSE_SCOPES.map(|part| (part, part)), diagnostics);
    if parser.names.find_node(input.text).is_some() {
        diagnostics
            .add(input.at.clone(), tr!("only clients can be paused"))
            .hint(tr!("to stall a server, replace `pause` with `slow` and add a delay, such as `by = \"5s\"`"));
        return None;
    }
    let client = parser.names.client(input, diagnostics)?;
    Some(vec![match scope {
        Some("renewal") => FaultKind::StarveRenewal { client, duration },
        _ => FaultKind::Pause { client, worker_only: scope == Some("work"), duration },
    }])
}

fn reset(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let node = parser.fields.string("on", diagnostics).and_then(|on| parser.names.node(&on, diagnostics));
    Some(vec![FaultKind::Reset { client: parser.names.client(input, diagnostics)?, node }])
}

fn refuse_writes(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let errors = WRITE_ERRORS.map(|error| (error.code(), error));
    let error = parser.fields.one_of("error", &errors, diagnostics).unwrap_or(WriteError::NoReplicas);
    let duration = parser.duration(diagnostics);
    Some(vec![FaultKind::RefuseWrites { node: parser.names.node(input, diagnostics)?, error, duration }])
}

fn crash(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let restart = limits::RESTART_AFTER.read(&parser.fields, diagnostics);
    let data_kept = parser.fields.one_of("data", &DATA_OUTCOMES, diagnostics);
    if let Some(node) = parser.names.find_node(input.text) {
        return Some(vec![FaultKind::Down { node, restart, data_kept }]);
    }
    let client = parser.names.client_or_server(input, diagnostics)?;
    if data_kept.is_some() {
        diagnostics.add(parser.fields.key_range("data"), tr!("`data` applies only to servers"));
    }
    Some(vec![FaultKind::Crash { client, restart }])
}

fn error(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    Some(vec![FaultKind::Error { client: parser.names.client(input, diagnostics)? }])
}

fn failover(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let after = limits::AFTER.read(&parser.fields, diagnostics).unwrap_or_default();
    Some(vec![FaultKind::Failover { to: parser.replica(input, diagnostics)?, after }])
}

fn promote(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    Some(vec![FaultKind::Promote { to: parser.replica(input, diagnostics)? }])
}

fn partition(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let duration = parser.duration(diagnostics);
    let silent = parser.fields.boolean("silent", diagnostics).unwrap_or(false);
    let from = parser.names.machine(input, diagnostics);
    let others: Vec<_> = match (parser.fields.value("from"), from) {
        (Some(_), _) => {
            let names = parser.fields.strings("from", diagnostics)?;
            names.iter().filter_map(|name| Some((parser.names.machine(name, diagnostics)?, name.at.clone()))).collect()
        }
        (None, Some(Machine::Client(_))) => {
            parser.names.nodes().map(|node| (Machine::Node(node), input.at.clone())).collect()
        }
        (None, _) => {
            parser.fields.report_missing("from", &format!("from = \"{}\"", parser.names.example_client()), diagnostics);
            return None;
        }
    };
    let from = from?;
    let mut faults = Vec::new();
    for (to, at) in others {
        if !diagnostics.report(&at, rules::network::link_exists(from, to)) {
            faults.push(if silent {
                FaultKind::SilentPartition { from, to, duration }
            } else {
                FaultKind::Partition { from, to, duration }
            });
        }
    }
    Some(faults)
}

fn message(
    parser: &Parser,
    input: &SpannedStr,
    fault: MessageFault,
    diagnostics: &mut Diagnostics,
) -> Option<Vec<FaultKind>> {
    let direction = keyword(input.text, &DIRECTIONS).copied();
    if direction.is_none() {
        unknown_name(input, msg!("message direction"), keywords(&DIRECTIONS), diagnostics);
    }
    let client = parser.message_client(diagnostics)?;
    Some(vec![FaultKind::Message { client, direction: direction?, fault }])
}

fn drop_message(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    message(parser, input, MessageFault::Lost, diagnostics)
}

fn delay(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let by = parser.added_delay("by = \"2s\"", diagnostics);
    message(parser, input, MessageFault::Delayed(by?), diagnostics)
}

fn duplicate(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    message(parser, input, MessageFault::Duplicated, diagnostics)
}

fn clock_fault(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let machine = parser.names.machine(input, diagnostics);
    let duration = parser.duration(diagnostics);
    let step = parser.fields.time_string("step", diagnostics);
    let drift = parser.fields.string("drift", diagnostics);
    match (step, drift) {
        (Some(step), None) => {
            if duration.is_some() {
                diagnostics
                    .add(parser.fields.key_range("for"), tr!("`for` does not apply to a clock jump"))
                    .hint(tr!("add a second fault to move the clock back"));
            }
            let by = clock::step(&step, diagnostics)?;
            Some(vec![FaultKind::ClockJump { machine: machine?, by }])
        }
        (None, Some(drift)) => {
            let ppm = clock::drift(&drift, diagnostics)?;
            Some(vec![FaultKind::ClockDrift { machine: machine?, ppm, duration }])
        }
        (Some(_), Some(_)) => {
            diagnostics
                .add(parser.fields.key_range("drift"), tr!("`step` and `drift` cannot be used together"))
                .hint(tr!("use a separate [[fault]] for each"));
            None
        }
        (None, None) => {
            if parser.fields.value("step").is_none() && parser.fields.value("drift").is_none() {
                parser.fields.report_missing("step", "step = \"-30s\"", diagnostics);
            }
            None
        }
    }
}

fn slow(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let by = parser.added_delay("by = \"200ms\"", diagnostics);
    let duration = parser.duration(diagnostics);
    Some(vec![FaultKind::Slow { machine: parser.names.server_or_dependency(input, diagnostics)?, by: by?, duration }])
}

fn evict(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let node = parser.target_node(Some(hash_slot(input.text.as_bytes())), diagnostics)?;
    Some(vec![FaultKind::Evict { node, key: Arc::from(input.text) }])
}

fn flush_scripts(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    Some(vec![FaultKind::FlushScripts { node: parser.names.node(input, diagnostics)? }])
}

fn command(parser: &Parser, input: &SpannedStr, diagnostics: &mut Diagnostics) -> Option<Vec<FaultKind>> {
    let command = if input.text.len() <= limits::MAX_COMMAND_BYTES { Command::parse(input.text) } else { None };
    let Some(command) = command else {
        diagnostics.report(&input.at, [rules::fault::invalid_command()]);
        return None;
    };
    diagnostics.report(&input.at, rules::fault::command_syntax(&command, parser.topology));
    let node = parser.target_node(key_slots(command.args()).next(), diagnostics)?;
    Some(vec![FaultKind::Operator { node, command: Arc::new(command) }])
}
