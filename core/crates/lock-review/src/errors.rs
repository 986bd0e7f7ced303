//! The errors that end a review, or keep it from starting.

use std::collections::BTreeSet;

use locklab_api::Error;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_scenario::FaultType;
use locklab_sweep::FaultSupport;

pub(super) fn unknown_finding(name: &str) -> Error {
    Error::new(tr!("unknown finding \"{name}\"", name))
        .hint(tr!("use an id from locklab list findings, optionally followed by :acquire, :renew or :release"))
}

/// Reports a value of `--faults` that matches none of the trial `ids`. The hint lists the parts of each `place/name`
/// id, such as `release-1/pause`, and leaves out variations, whose ids have a third part.
pub(super) fn unknown_trial(filter: &str, ids: &[&str]) -> Error {
    if let Some(support) = FaultSupport::of(filter) {
        return Error::new(tr!("the review of this lock does not inject {filter}", filter)).hint(support.hint(filter));
    }
    let mut places = BTreeSet::new();
    let mut names = BTreeSet::new();
    for (place, name) in ids.iter().filter_map(|id| id.split_once('/')) {
        let is_variation = name.contains('/');
        if !is_variation {
            places.insert(place);
            names.insert(name);
        }
    }
    let error = Error::new(tr!("this review has no trial \"{filter}\"", filter));
    if FaultType::of_case(filter).is_some() {
        return error.hint(FaultType::suggest(filter, &Vec::from_iter(names)));
    }
    error.hint(tr!(
        "use WHERE, WHAT or WHERE/WHAT. WHERE: {places}. WHAT: {names}",
        places = Text::list(places),
        names = Text::list(names)
    ))
}

pub(super) fn undeclared_call(call: &str) -> Error {
    Error::new(tr!("the adapter does not declare the optional call \"{call}\"", call))
        .hint(tr!("implement it, and list it under `supports` in the ready message; see docs/review.md"))
}

pub(super) fn out_of_range(option: &str, value: Span, min: Span, max: Span) -> Error {
    Error::new(tr!("{option} is out of range: {value}", option, value)).hint(tr!("use {min} to {max}", min, max))
}

pub(super) fn has_own_option(key: &str) -> Error {
    Error::new(tr!("a review cannot change {key} with --set", key)).hint(tr!("use --{key}", key))
}

pub(super) fn not_patchable() -> Error {
    Error::new(tr!("--fix needs a lock definition and all of its trials"))
        .hint(tr!("pass a .lock file, without --faults"))
}

pub(super) fn topology_requires_redis() -> Error {
    Error::new(tr!("--nodes, --replicas and --topology apply only to Redis locks"))
}

pub(super) fn nodes_with_replicas() -> Error {
    Error::new(tr!("the independent nodes of a quorum have no replicas")).hint(tr!("remove --replicas"))
}

pub(super) fn nodes_with_topology() -> Error {
    Error::new(tr!("a quorum lock needs independent nodes, not Sentinel or Cluster")).hint(tr!("remove --topology"))
}

pub(super) fn not_a_quorum_lock(lock: &str) -> Error {
    Error::new(tr!("lock {lock} uses only one node", lock))
        .hint(tr!("remove --nodes, or start a definition with `acquire, on a quorum:`"))
}

pub(super) fn program_not_supplied() -> Error {
    Error::new(tr!("a program can only be reviewed with locklab review --exec"))
}

pub(super) fn invalid_report(reason: Text) -> Error {
    Error::new(tr!("invalid review report: {reason}", reason)).hint(tr!("create one with locklab review --format json"))
}

pub(super) fn unsupported_version(version: u32) -> Error {
    invalid_report(tr!("unsupported format version {version}", version))
}
