//! Gives each lock of a plan its holder rule, inferring it from trial runs if the lock is a user's own.
//!
//! A [`HolderRule`] derives the holders from a server's data, such as "the client whose token is in the key `lock`".
//! A rule has a *layout* for each mode: the Redis *entry* (a key, field or member) that stands for a lease, and where
//! its expiry is. A lock definition may *declare* the layout in its `holder:` section. [`Trials`] are short simulated
//! runs of the lock, which fill in what is not declared and check the result.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{Bytes, LockId};
use locklab_history::{EventKind, Mode};
use locklab_i18n::{Text, tr};
use locklab_locks::dsl::Definition;
use locklab_locks::{DeclaredLayout, EntryRule, ExpiryClock, HolderRule, Implementation, InferenceTrial, RuleMismatch};
use locklab_scenario::{FaultKind, Scenario};

use super::trials::{Evidence, Trials};
use super::{ClientPlan, NotApplicable, Plan};

impl Plan {
    /// Sets the holder rules. The header records the reason for each lock whose holders cannot be determined.
    pub(super) fn with_holder_rules(mut self, scenario: &Scenario) -> Result<Plan, NotApplicable> {
        self.check_shared_mode(scenario)?;
        for index in 0..self.params.len() {
            let rule = match (self.lock.holder_rule(&self.params[index]), self.lock.implementation.clone()) {
                (Some(HolderRule::Session { key }), _) if !names_key(&self.lock.source, &key) => Err(tr!(
                    "a SQL lock is found by its key, so write {{key}} as a whole value in its statements, or set `key` to the id that they use"
                )),
                (None, Implementation::Interpreted(definition)) => self.infer_rule(scenario, &definition, index),
                (known, _) => Ok(known.unwrap_or(HolderRule::NoHolder)),
            };
            match rule {
                Ok(rule) => self.holder_rules[index] = rule,
                Err(reason) => self.header.locks[index].untracked = Some(reason),
            }
        }
        Ok(self)
    }

    fn check_shared_mode(&self, scenario: &Scenario) -> Result<(), NotApplicable> {
        let Some(reader) = scenario.first_reader() else { return Ok(()) };
        if self.params.iter().all(|params| self.lock.has_shared_mode(params)) {
            return Ok(());
        }
        Err(NotApplicable {
            reason: tr!(
                "client {client} uses the mode \"shared\", but lock {lock} is always exclusive; use redisson-read-write or a lock definition with a `shared acquire:` section",
                client = reader.name,
                lock = self.lock.name
            ),
        })
    }

    /// Infers the rule of the lock at `index`. The error tells the user why that failed and what to declare.
    fn infer_rule(&mut self, scenario: &Scenario, definition: &Definition, index: usize) -> Result<HolderRule, Text> {
        let params = &self.params[index];
        let uses = |client: &ClientPlan, mode| client.worker.locks.contains(&(LockId(index as u8), mode));
        // `None` for a client that uses both modes.
        let only_mode = |client: &ClientPlan| match (uses(client, Mode::Exclusive), uses(client, Mode::Shared)) {
            (true, true) => None,
            (false, true) => Some(Mode::Shared),
            (_, false) => Some(Mode::Exclusive),
        };
        let modes: Vec<Option<Mode>> = self.clients.iter().map(only_mode).collect();
        let mut trials = Trials::new(scenario, self, index);
        // A lock that the simulator cannot run may still run live. If it declares its lease, use that without trials.
        let mut run_trials = |mode, definition: &Definition| match trials.run_all(mode) {
            Err(_) if definition.holder.layout(params).lease.is_some() => Ok(Evidence::default()),
            result => result,
        };
        let writers = run_trials(Mode::Exclusive, definition)?;
        let mut rule = EntryRule::new(Vec::new(), &params.nodes)
            .with_inferred_layout(
                Mode::Exclusive,
                &definition.holder.layout(params),
                &writers.acquisition,
                &writers.trials,
            )
            .map_err(|mismatch| advice(mismatch, "holder", &definition.holder.layout(params), &writers))?;
        let mut all_trials = writers.trials;
        if let Some(shared) = &definition.shared
            && self.clients.iter().any(|client| uses(client, Mode::Shared))
        {
            let readers = run_trials(Mode::Shared, shared)?;
            let shared_advice = |mismatch| advice(mismatch, "shared holder", &shared.holder.layout(params), &readers);
            rule = rule
                .with_inferred_layout(
                    Mode::Shared,
                    &shared.holder.layout(params),
                    &readers.acquisition,
                    &readers.trials,
                )
                .map_err(shared_advice)?;
            all_trials.extend_from_slice(&readers.trials);
            // If a client uses both modes, its name does not tell the mode of a lease. Check that the entries do.
            if modes.contains(&None) {
                all_trials.iter().try_for_each(|trial| rule.check(trial)).map_err(shared_advice)?;
            }
        }
        let clock = if self.lock.reads_clock() { self.client_clock() } else { ExpiryClock::Server };
        self.redirect_faults(index, &rule, &all_trials);
        self.header.locks[index].lease_keys = rule.lease_keys(&all_trials);
        Ok(HolderRule::Entries(EntryRule { modes, clock, ..rule }))
    }

    /// Returns the clock by which a stored expiry is judged if the clients read their own clocks. Its offset is the
    /// error that all clients share: 2 s for offsets of 2 s and 5 s, but zero for -2 s and 5 s.
    fn client_clock(&self) -> ExpiryClock {
        let offsets = self.clients.iter().map(|client| client.clock.offset_at(Time::START));
        let (min, max) = (offsets.clone().min().unwrap_or(0), offsets.max().unwrap_or(0));
        ExpiryClock::Clients { offset: 0.clamp(min, max) }
    }

    /// If the lock stores its lease under another key than the configured one, such as `lock:owner` for `lock`, makes
    /// faults such as `evict = "lock"` target that key.
    fn redirect_faults(&mut self, index: usize, rule: &EntryRule, trials: &[InferenceTrial]) {
        let name = &self.params[index].key;
        let mut events = trials.iter().flat_map(|trial| &trial.history.events);
        let is_name_used = events.any(|event| matches!(&event.kind, EventKind::Key { key, .. } if key == name));
        if is_name_used {
            return;
        }
        let exclusive_layout = &rule.layouts[0];
        let Some(actual) = exclusive_layout.lease.key.as_literal() else { return };
        for fault in &mut self.faults {
            match &mut fault.kind {
                FaultKind::Evict { key, .. } if **key == **name => *key = actual.into(),
                FaultKind::Operator { command, .. } if command.arg(1) == Some(&**name) => {
                    let mut args = command.args().to_vec();
                    args[1] = Bytes::from(actual);
                    *command = Arc::new(args.into_iter().collect());
                }
                _ => {}
            }
        }
    }
}

/// Says why the holders are unknown and what to declare in `section`.
fn advice(mismatch: RuleMismatch, section: &str, declared: &DeclaredLayout, evidence: &Evidence) -> Text {
    let candidates = evidence.acquisition.declarations(&evidence.trials);
    let lease = candidates.first().map_or("lease = {key} member {token}", String::as_str);
    let declaration = match mismatch {
        _ if declared.lease.is_some() => tr!(
            "a `lease` that matches only while the lock is held, or the `expiry` that ends it. The present declaration does not fit"
        ),
        RuleMismatch::Undecided if !candidates.is_empty() => {
            tr!("one of these: {lines}", lines = Text::list(candidates.iter().map(|line| format!("`{line}`"))))
        }
        RuleMismatch::Undecided | RuleMismatch::HolderWithoutLease | RuleMismatch::LeaseWithoutHolder => tr!(
            "the entry that stands for one lease, such as `lease = {{key}} member {{token}}`, and `permits = N` for a semaphore. A bare counter does not identify its holders"
        ),
        RuleMismatch::UnseenExpiry | RuleMismatch::UnseenLease => tr!(
            "`{lease}`, and where the end of the lease is stored, such as `expiry = {{key}} field deadline value {{until_ms}}`",
            lease
        ),
    };
    tr!(
        "{reason} In the `{section}:` section of the lock definition, declare {declaration}.",
        reason = mismatch.message(),
        section,
        declaration
    )
}

/// Returns whether the SQL of a lock has its `key`, or the placeholder for it, as a whole string or argument.
fn names_key(definition: &str, key: &str) -> bool {
    let statements = definition.lines().filter_map(|line| line.split('#').next());
    statements.flat_map(|line| line.split(['\'', '(', ')'])).any(|value| ["{key}", key].contains(&value.trim()))
}
