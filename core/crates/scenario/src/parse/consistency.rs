//! Consistency checks that span several tables of a scenario.

use std::ops::Range;

use locklab_history::Machine;
use locklab_history::time::{Span, Time};
use locklab_i18n::{Text, tr};

use crate::config::{Diagnostics, excerpt};
use crate::{ClientSettings, Fault, FaultKind, FaultTime, Milestone, Topology, Trigger};

/// Reports a milestone that the client's steps cannot reach.
pub(super) fn check_reachable(
    client: &ClientSettings,
    milestone: Milestone,
    at: &Range<usize>,
    diagnostics: &mut Diagnostics,
) {
    if milestone.is_reachable(&client.steps) {
        return;
    }
    let name = &client.name;
    let steps = Text::list(client.steps.iter().map(ToString::to_string));
    let steps = Text::from_fn(|language| excerpt(steps.in_language(language)));
    diagnostics
        .add(at.clone(), tr!("{name} never reaches `{milestone}`", name, milestone = milestone.to_string()))
        .hint(tr!("its steps are: {steps}", steps));
}

/// Reports faults that can never be injected. Each fault is paired with its byte range in the file.
pub(super) fn faults(
    faults: &[(Fault, Range<usize>)],
    clients: &[ClientSettings],
    time_limit: Option<Time>,
    diagnostics: &mut Diagnostics,
) {
    for (index, (fault, at)) in faults.iter().enumerate() {
        if let Trigger::Client { client, milestone } = fault.at.trigger
            && let Some(client) = clients.get(usize::from(client.0))
        {
            check_reachable(client, milestone, at, diagnostics);
        }
        if let (Some(time_limit), Trigger::Start) = (time_limit, &fault.at.trigger)
            && Time::START + fault.at.delay >= time_limit
        {
            diagnostics
                .add(at.clone(), tr!("the run ends before this fault is injected"))
                .hint(tr!("`time_limit` is {time_limit}", time_limit = time_limit.to_string()));
        }
        for (earlier, _) in &faults[..index] {
            // Simultaneous faults are injected in file order, so a crash that is listed later conflicts only if it
            // happens at least 1 µs sooner.
            check_conflict(earlier, fault, Span::ZERO, at, clients, diagnostics);
            check_conflict(fault, earlier, Span(1), at, clients, diagnostics);
        }
    }
}

/// Reports an error if `crash` takes down the target of `other` at least `min_gap` before `other` is injected, and the
/// target has not restarted by then. Does nothing if `crash` is another kind of fault.
fn check_conflict(
    crash: &Fault,
    other: &Fault,
    min_gap: Span,
    at: &Range<usize>,
    clients: &[ClientSettings],
    diagnostics: &mut Diagnostics,
) {
    let downtime = match crash.kind {
        FaultKind::Crash { restart, .. } | FaultKind::Down { restart, .. } => restart,
        _ => None,
    };
    let target = crash.kind.target();
    if !crash.kind.is_crash()
        || other.kind.target() != target
        || !is_during_outage(&crash.at, min_gap, downtime, &other.at)
    {
        return;
    }
    let message = match target {
        Some(Machine::Client(client)) => {
            let name = clients.get(usize::from(client.0)).map_or("the client", |client| &*client.name);
            tr!("{name} has already crashed at this time", name)
        }
        _ => tr!("the server is down at this time"),
    };
    diagnostics
        .add(at.clone(), message)
        .hint(tr!("another fault crashes it first; change `at` or set `restart_after`"));
}

/// Returns whether `time` is in `crash + min_gap..crash + downtime`. Only times with the same trigger and occurrence
/// can be compared statically.
fn is_during_outage(crash: &FaultTime, min_gap: Span, downtime: Option<Span>, time: &FaultTime) -> bool {
    let is_comparable = crash.trigger == time.trigger && crash.occurrence == time.occurrence;
    let is_before_restart = |downtime| time.delay < crash.delay + downtime;
    is_comparable && time.delay >= crash.delay + min_gap && downtime.is_none_or(is_before_restart)
}

/// Checks that the topology can host a resource with `stored_in = "redis"`.
pub(super) fn resource_needs_redis(topology: Option<&Topology>, at: Range<usize>, diagnostics: &mut Diagnostics) {
    match topology {
        None | Some(Topology::Single | Topology::Replicated { .. }) => {}
        Some(_) => {
            diagnostics.add(at, tr!("`stored_in = \"redis\"` requires a single or replicated Redis")).hint(tr!(
                "remove `stored_in`, or set `redis = \"single\"` in [servers] and use a lock that runs on it"
            ));
        }
    }
}
