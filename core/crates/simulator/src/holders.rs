//! Gives each lock of a plan its holder rule, inferring it from trial runs if the lock is a user's own.
//!
//! A [`HolderRule`] derives the holders from a server's data, such as "the client whose token is in the key `lock`".
//! A rule has a *layout* for each mode: the Redis *entry* (a key, field or member) that stands for a lease, and where
//! its expiry is. A lock definition may *declare* the layout in its `holder:` section. An [`Inference`] fills in what
//! is not declared, and checks the result.

use std::sync::Arc;

use locklab_history::Mode;
use locklab_history::time::Time;
use locklab_history::wire::{Bytes, LockId};
use locklab_i18n::{Text, tr};
use locklab_locks::dsl::Definition;
use locklab_locks::{EntryRule, ExpiryClock, HolderRule, Implementation};
use locklab_scenario::{FaultKind, Scenario};

use super::inference::{Inference, Inferred};
use super::trials::InferenceSettings;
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
                (None, Implementation::Interpreted(definition)) => self.infer_rule(scenario, definition, index),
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
    fn infer_rule(
        &mut self,
        scenario: &Scenario,
        definition: Arc<Definition>,
        index: usize,
    ) -> Result<HolderRule, Text> {
        let params = &self.params[index];
        let uses = |client: &ClientPlan, mode| client.worker.locks.contains(&(LockId(index as u8), mode));
        // `None` for a client that uses both modes.
        let only_mode = |client: &ClientPlan| match (uses(client, Mode::Exclusive), uses(client, Mode::Shared)) {
            (true, true) => None,
            (false, true) => Some(Mode::Shared),
            (_, false) => Some(Mode::Exclusive),
        };
        let modes: Vec<Option<Mode>> = self.clients.iter().map(only_mode).collect();
        let inference = Inference {
            definition,
            params: params.clone(),
            settings: InferenceSettings::new(scenario, self, index),
            has_readers: self.clients.iter().any(|client| uses(client, Mode::Shared)),
            has_client_in_both_modes: modes.contains(&None),
        };
        let Inferred { rule, lease_keys, uses_configured_key } = inference.result(&self.lock)?;
        let clock = if self.lock.reads_clock() { self.client_clock() } else { ExpiryClock::Server };
        if !uses_configured_key {
            self.redirect_faults(index, &rule);
        }
        self.header.locks[index].lease_keys = lease_keys;
        Ok(HolderRule::Entries(EntryRule { modes, clock, ..rule }))
    }

    /// Returns the clock by which a stored expiry is judged if the clients read their own clocks. Its offset is the
    /// error that all clients share: 2 s for offsets of 2 s and 5 s, but zero for -2 s and 5 s.
    fn client_clock(&self) -> ExpiryClock {
        let offsets = self.clients.iter().map(|client| client.clock.offset_at(Time::START));
        let (min, max) = (offsets.clone().min().unwrap_or(0), offsets.max().unwrap_or(0));
        ExpiryClock::Clients { offset: 0.clamp(min, max) }
    }

    /// Makes faults such as `evict = "lock"` target the key in which the lock stores its lease, such as `lock:owner`.
    fn redirect_faults(&mut self, index: usize, rule: &EntryRule) {
        let name = &self.params[index].key;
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

/// Returns whether the SQL of a lock has its `key`, or the placeholder for it, as a whole string or argument.
fn names_key(definition: &str, key: &str) -> bool {
    let statements = definition.lines().filter_map(|line| line.split('#').next());
    statements.flat_map(|line| line.split(['\'', '(', ')'])).any(|value| ["{key}", key].contains(&value.trim()))
}
