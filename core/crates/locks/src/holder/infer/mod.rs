//! Finds the layout of an unknown Redis lock from trial runs, without understanding its commands or scripts.
//!
//! A [`LeaseLayout`] says which entries (string keys, hash fields or members) are leases, who owns them and when they
//! end. Inference has three steps:
//!
//! 1. [`experiment`] shows which of the entries that an acquire stored are the lease.
//! 2. [`candidates`] proposes layouts for those entries. What the lock's definition declares is taken as given.
//! 3. The first layout that passes the [`self_check`] on all trials becomes the [`EntryRule`], which from then on
//!    says who holds the lock.

mod candidates;
mod change;
mod experiment;
mod self_check;
mod trial;

use std::collections::{BTreeMap, BTreeSet};

pub use experiment::{Acquisition, Probe, Undo};
pub use self_check::RuleMismatch;
pub use trial::InferenceTrial;

use candidates::Sample;
use experiment::Role;
use locklab_history::time::Time;
use locklab_history::wire::NodeId;
use locklab_history::{
    ClientEvent, Environment, EventKind, FaultEvent, GrantEnd, GrantEvent, History, LockInfo, Mode, NodeRole,
};
use locklab_i18n::Text;

use super::pattern::MAX_STORED_TIME;
use super::replay::{client_names, with_grants};
use super::{EntryPattern, EntryRule, HolderRule, LeaseLayout, StringPattern};

/// The parts of a `LeaseLayout` that a lock definition declares in its `holder:` section.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeclaredLayout {
    /// The entry that represents the lease.
    pub lease: Option<EntryPattern>,
    /// Another entry that determines when the lease ends.
    pub expiry: Option<EntryPattern>,
    /// The microseconds from the stored time to the end of the lease, if no trial measures them.
    pub expiry_offset: i64,
}

/// Infers the holder rule of an exclusive lock. The trials should include contention between two clients.
///
/// # Errors
/// Explains why no rule accounts for the holders.
pub fn infer_holder_rule(acquisition: &Acquisition, trials: &[InferenceTrial]) -> Result<EntryRule, Text> {
    let nodes = trials.first().map_or(&[][..], |trial| &trial.history.header.nodes);
    let independent = (0..).zip(nodes).filter(|(_, node)| node.role == NodeRole::Independent);
    let rule = EntryRule::new(Vec::new(), &independent.map(|(id, _)| NodeId(id)).collect::<Vec<_>>());
    let infer =
        |rule: &EntryRule| rule.with_inferred_layout(Mode::Exclusive, &DeclaredLayout::default(), acquisition, trials);
    let is_quorum = rule.needed > 1;
    let rule = match infer(&rule) {
        // A lock on a quorum may use a different token on each node.
        Err(_) if is_quorum => infer(&EntryRule { has_token_per_node: true, ..rule }),
        inferred => inferred,
    };
    rule.map_err(RuleMismatch::message)
}

impl Acquisition {
    /// Returns the `lease = ...` lines that a `holder:` section could have. `trials` supply the key and the names.
    pub fn declarations(&self, trials: &[InferenceTrial]) -> Vec<String> {
        sample(self, trials).map(|sample| sample.declarations()).unwrap_or_default()
    }
}

/// Combines the acquisition with the trial that has the most clients, so that all of their names are known.
fn sample<'a>(acquisition: &'a Acquisition, trials: &'a [InferenceTrial]) -> Option<Sample<'a>> {
    Sample::new(acquisition, trials.iter().max_by_key(|trial| trial.history.header.clients.len())?)
}

impl EntryRule {
    /// Returns this rule plus a layout for `mode` that accounts for the holders in all trials. Without trials, the
    /// layout must be declared.
    ///
    /// # Errors
    /// If no layout fits, returns the mismatch of the candidate that passed the most trials.
    pub fn with_inferred_layout(
        &self,
        mode: Mode,
        declared: &DeclaredLayout,
        acquisition: &Acquisition,
        trials: &[InferenceTrial],
    ) -> Result<EntryRule, RuleMismatch> {
        let Some(sample) = sample(acquisition, trials) else {
            let DeclaredLayout { lease, expiry, expiry_offset } = declared.clone();
            let lease = lease.ok_or(RuleMismatch::HolderWithoutLease)?;
            return Ok(self.with_layout(LeaseLayout { mode, lease, expiry, expiry_offset, queue: None }));
        };
        if declared.lease.is_none() && acquisition.changes.iter().any(|(role, _)| *role == Role::Undecided) {
            return Err(RuleMismatch::Undecided);
        }
        // The number of trials that the best failing candidate passed, and its mismatch.
        let mut closest = None;
        // The first rule that passed although a client took over before the stored time that it reads. The lock may
        // store several times, so keep looking, but only at layouts that also read a time.
        let mut fallback = None;
        for mut layout in sample.layouts(declared) {
            let has_time = layout.time_pattern().is_some();
            if fallback.is_some() && !has_time {
                continue;
            }
            let measured = trials.iter().filter_map(|trial| measure_expiry_offset(&layout, trial)).min();
            let declares_time = declared.lease.iter().chain(&declared.expiry).any(EntryPattern::has_time);
            // A stored time only counts as an expiry if it is declared, or a client took over while the key existed.
            if has_time && measured.is_none() && !declares_time {
                continue;
            }
            (layout.mode, layout.expiry_offset) = (mode, measured.unwrap_or(declared.expiry_offset));
            let mut rule = self.with_layout(layout);
            rule.related_keys.extend(sample.lease_keys());
            let failure = |(passed, trial): (usize, &InferenceTrial)| {
                let rule = EntryRule { modes: client_modes(trial), ..rule.clone() };
                rule.check(trial).err().map(|mismatch| (passed, mismatch))
            };
            let Some((passed, mismatch)) = trials.iter().enumerate().find_map(failure) else {
                // The rule passed every trial.
                if !has_time || !trials.iter().any(|trial| rule.shows_early_takeover(trial)) {
                    return Ok(rule);
                }
                fallback.get_or_insert(rule);
                continue;
            };
            if closest.is_none_or(|(most, _)| passed > most) {
                closest = Some((passed, mismatch));
            }
        }
        fallback.ok_or(closest.map_or(RuleMismatch::HolderWithoutLease, |(_, mismatch)| mismatch))
    }

    /// Returns the globs for [`LockInfo::lease_keys`]. They only serve to tell the lease from side keys, such as
    /// counters, so the list is empty if `trials` wrote no side key.
    pub fn lease_keys(&self, trials: &[InferenceTrial]) -> Vec<String> {
        let entries = self.layouts.iter().flat_map(|layout| layout.expiry.iter().chain([&layout.lease]));
        let keys: BTreeSet<String> =
            entries.map(|entry| &entry.key).chain(&self.related_keys).map(StringPattern::glob).collect();
        let lock = LockInfo { lease_keys: keys.into_iter().collect(), ..LockInfo::new("") };
        let mut events = trials.iter().flat_map(|trial| &trial.history.events);
        let has_side_key =
            events.any(|event| matches!(&event.kind, EventKind::Key { key, .. } if lock.is_side_key(key)));
        if has_side_key { lock.lease_keys } else { Vec::new() }
    }

    /// Returns whether, by this rule, one command replaced a valid lease with another.
    fn shows_early_takeover(&self, trial: &InferenceTrial) -> bool {
        with_grants(&trial.history, trial.epoch, &HolderRule::Entries(self.clone())).windows(2).any(|pair| {
            matches!(pair[0].kind, EventKind::Grant { event: GrantEvent::Ended { reason: GrantEnd::Removed, .. }, .. })
                && matches!(pair[1].kind, EventKind::Grant { event: GrantEvent::Granted { .. }, .. })
        })
    }

    fn with_layout(&self, layout: LeaseLayout) -> EntryRule {
        let mut rule = self.clone();
        rule.layouts.push(layout);
        rule
    }

    /// Checks the rule against one trial.
    ///
    /// # Errors
    /// Returns the first observation that the rule cannot account for.
    pub fn check(&self, trial: &InferenceTrial) -> Result<(), RuleMismatch> {
        let names = client_names(&trial.history.header);
        let is_lease_key = |key: &str| {
            let mut patterns = self.layouts.iter().map(|layout| &layout.lease.key).chain(&self.related_keys);
            patterns.any(|pattern| pattern.matches(key, &names, &mut Default::default()))
        };
        let events = with_grants(&trial.history, trial.epoch, &HolderRule::Entries(self.clone()));
        self_check::check(&trial.history.header, &events, &is_lease_key)
    }
}

/// Returns the mode in which each client entered the critical section, or `Exclusive` if it never did.
fn client_modes(trial: &InferenceTrial) -> Vec<Option<Mode>> {
    let mut modes = vec![Some(Mode::Exclusive); trial.history.header.clients.len()];
    for event in &trial.history.events {
        if let EventKind::Client { client, event: ClientEvent::Entered { mode, .. } } = &event.kind {
            modes[usize::from(client.0)] = Some(*mode);
        }
    }
    modes
}

/// Measures [`LeaseLayout::expiry_offset`]: the microseconds from the time that a holder stored to its lease's end.
///
/// Returns `None` unless the holder crashed and another client took over before the key with that time expired.
fn measure_expiry_offset(layout: &LeaseLayout, trial: &InferenceTrial) -> Option<i64> {
    let pattern = layout.time_pattern()?;
    let History { header, events } = &trial.history;
    let crash = events.iter().position(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    let (before, after) = events.split_at(crash);
    let takeover = after
        .iter()
        .find(|event| matches!(event.kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. }))?
        .at;
    let mut records = BTreeMap::new();
    for event in before {
        if let EventKind::Key { key, record, .. } = &event.kind {
            records.insert(key, record);
        }
    }
    let names = client_names(header);
    // The earliest time that was stored at the crash, in a key that was still alive at the takeover.
    let stored = records
        .into_iter()
        .filter_map(|(key, record)| Some((key, record.as_deref()?)))
        .filter(|(_, record)| record.expires_at.is_none_or(|expiry| expiry > takeover))
        .flat_map(|(key, record)| pattern.select(key, record, &names))
        .filter_map(|(_, captures)| captures.time.filter(|time| (0..MAX_STORED_TIME).contains(time)))
        .min()?;
    let since_stored = |at: Time| trial.epoch + at.0.cast_signed() - stored;
    if header.environment == Environment::Simulator {
        // A simulated contender does not wait, so the lease had ended by its first command. Round down to whole ms.
        let attempt = after.iter().find(|event| matches!(event.kind, EventKind::Sent { .. }))?;
        return Some(since_stored(attempt.at).div_euclid(1_000) * 1_000);
    }
    // A real waiter polls, so its takeover is too late for a measurement. If it came a full TTL after the stored time,
    // that time is the start of the lease. Otherwise it is the end.
    Some(header.ttl.map(|ttl| ttl.0.cast_signed()).filter(|ttl| *ttl <= since_stored(takeover)).unwrap_or(0))
}
