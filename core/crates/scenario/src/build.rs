//! Builds scenarios as values, with the same defaults as a scenario file.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_application::Reaction;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{CellId, ClientStep, Machine, Mode, ResourceKind};
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_servers::database::Engine;

use super::{
    ClientSettings, ConnectionSettings, Fault, FaultKind, FaultTime, KeyTemplate, LockSettings, Milestone,
    NetworkSettings, ResourceSettings, ResourceStore, Scenario, ServerSettings, ThirdPartySettings, Trigger,
};

impl Scenario {
    /// Creates a scenario for a built-in or custom lock, without clients or faults. Its title is its name.
    ///
    /// ```
    /// use locklab_locks;
    /// use locklab_scenario::{ClientSettings, FaultKind, FaultTime, Milestone, Scenario};
    /// use locklab_history::time::Span;
    ///
    /// let secs = Span::from_secs;
    /// let mut scenario = Scenario::new("gc-pause", locklab_locks::find("token-lua").expect("a built-in lock"));
    /// scenario.lock.ttl = secs(5);
    /// let holder = scenario.add_client(ClientSettings::new("A", secs(3)));
    /// scenario.add_client(ClientSettings::new("B", secs(2)).starting_at(secs(1)));
    /// scenario.add_fault(
    ///     FaultKind::Pause { client: holder, worker_only: false, duration: Some(secs(15)) },
    ///     FaultTime::milestone(holder, Milestone::Acquired).plus(secs(2)),
    /// );
    /// assert_eq!(Scenario::parse("gc-pause", &scenario.to_toml()), Ok(scenario));
    /// ```
    pub fn new(name: &str, lock: &LockSpec) -> Scenario {
        Scenario {
            name: Arc::from(name),
            title: Text::same(name),
            question: Text::default(),
            takeaway: Text::default(),
            source: None,
            seed: None,
            time_limit: None,
            liveness_timeout: None,
            skip_live: None,
            ruled_out: Vec::new(),
            servers: ServerSettings::default(),
            lock: LockSettings::new(lock),
            resources: vec![ResourceSettings::default()],
            third_party: ThirdPartySettings::default(),
            clients: Vec::new(),
            network: NetworkSettings::default(),
            faults: Vec::new(),
            expectations: Vec::new(),
        }
    }

    /// Adds a client, and returns the id by which faults refer to it.
    pub fn add_client(&mut self, client: ClientSettings) -> ClientId {
        self.clients.push(client);
        ClientId(self.clients.len() as u16 - 1)
    }

    /// Adds copies of the last client until there are `count` clients. Each gets the first name that is still free.
    pub fn with_client_count(mut self, count: usize) -> Scenario {
        while self.clients.len() < count
            && let Some(last) = self.clients.last()
        {
            let name = self.name_like(&last.name, &[]);
            self.clients.push(ClientSettings { name, ..last.clone() });
        }
        self
    }

    /// Returns a name for another client like `model`, which none has here or among `others`. After `B` comes `C`,
    /// after `app-2` comes `app-3`, and after `desk` comes `desk-2`.
    pub fn name_like(&self, model: &str, others: &[ClientSettings]) -> Arc<str> {
        let is_letter = matches!(model.as_bytes(), [b'A'..=b'Z']);
        let letters = ('A'..='Z').map(String::from).filter(|letter| is_letter && **letter > *model);
        let stem = model.trim_end_matches(|char: char| char.is_ascii_digit());
        let (stem, first) = match model[stem.len()..].parse::<u16>() {
            Ok(number) => (stem.to_owned(), u32::from(number) + 1),
            Err(_) => (format!("{model}-"), 2),
        };
        let numbered = (first..).map(|number| {
            let number = number.to_string();
            String::from_iter(stem.chars().take(LockSpec::MAX_NAME_CHARS - number.len()).chain(number.chars()))
        });
        let taken = Vec::from_iter(self.worker_names().chain(others.iter().map(|client| client.name.clone())));
        letters.chain(numbered).map(Arc::from).find(|name| !taken.contains(name)).expect("the names never run out")
    }

    /// Adds a copy of the last client that starts at `starts`.
    ///
    /// # Panics
    /// Panics if there is no client.
    pub fn add_next_client(&mut self, starts: Time) {
        let old = self.clone();
        *self = old.clone().with_client_count(old.clients.len() + 1);
        self.clients.last_mut().expect("a scenario has a client").starts = starts;
        self.follow_standbys(&old);
    }

    /// Removes a client, with the faults, the clock and the links that name it or its standbys.
    pub fn remove_client(&mut self, removed: ClientId) {
        let old = self.clone();
        self.clients.remove(removed.0.into());
        self.faults.retain(|fault| fault.clients().all(|it| old.standby_for(it.0.into()).unwrap_or(it) != removed));
        self.follow_standbys(&old);
        let stays = |machine: &mut Machine| match machine {
            Machine::Client(client) if *client > removed => {
                client.0 -= 1;
                true
            }
            other => *other != Machine::Client(removed),
        };
        self.servers.clocks.retain_mut(|(machine, ..)| stays(machine));
        self.network.links.retain_mut(|(from, to, _)| stays(from) && stays(to));
    }

    /// Adds a fault.
    pub fn add_fault(&mut self, kind: FaultKind, at: FaultTime) {
        self.faults.push(Fault { kind, at });
    }
}

impl LockSettings {
    /// Returns the defaults of a built-in or custom lock, with the single key `lock`.
    pub fn new(lock: &LockSpec) -> LockSettings {
        LockSettings {
            kind: lock.name.clone(),
            definition: (!lock.is_built_in()).then(|| lock.source.clone()),
            keys: vec![KeyTemplate::literal(LockSettings::DEFAULT_KEY)],
            sorts_keys: false,
            ttl: lock.defaults.ttl,
            retry: lock.defaults.retry,
            backoff: Span::ZERO,
            jitter: lock.defaults.jitter,
            timeout: lock.defaults.timeout,
            connection: ConnectionSettings::default(),
            token: lock.defaults.token,
            defaults: lock.defaults,
            // A reader needs the TTL to follow a scenario, so it is stated unless the lock has no lease.
            has_explicit_ttl: lock.has_lease,
            has_explicit_retry: false,
            has_explicit_jitter: false,
            has_explicit_token: false,
            extra: BTreeMap::new(),
        }
    }
}

impl ResourceSettings {
    /// Returns a resource on its own server, with one cell that is named after its kind.
    pub fn new(kind: ResourceKind) -> ResourceSettings {
        ResourceSettings {
            kind,
            guard: None,
            initial: 0,
            bound: None,
            unit: None,
            unique_index: false,
            states: Vec::new(),
            skipped_run: crate::SkippedRun::Lost,
            expires_after: None,
            cells: vec![Arc::from(kind.name())],
            belongs_to: Vec::new(),
            stored_in: ResourceStore::Separate,
            engine: Engine::default(),
            fence_reads: true,
            idempotency_key: false,
            resolution: Span::from_millis(1),
            duplicate: kind.default_duplicate_cost(),
        }
    }
}

impl Default for ResourceSettings {
    fn default() -> ResourceSettings {
        ResourceSettings::new(ResourceKind::Register)
    }
}

impl ClientSettings {
    /// Creates a client that locks, reads the resource, works for `work`, writes and unlocks.
    ///
    /// It runs once, at the start, and waits for the lock as long as it takes.
    pub fn new(name: &str, work: Span) -> ClientSettings {
        ClientSettings {
            name: Arc::from(name),
            process: None,
            shares_token: false,
            starts: Time::START,
            runs: 1,
            every: Span::ZERO,
            steps: ClientStep::read_modify_write(work).to_vec(),
            locks: vec![(LockId(0), Mode::Exclusive)],
            wait: None,
            states_default_wait: false,
            cell: CellId(0),
            amount: 1,
            operation: None,
            skip_if_done: false,
            on_acquire_failure: Reaction::Stop,
            on_acquire_error: None,
            on_lock_lost: Reaction::Continue,
            on_write_rejected: Reaction::Stop,
            write_attempts: None,
            on_resource_timeout: Reaction::Stop,
            redelivery: None,
        }
    }

    /// Replaces the client's steps.
    pub fn with_steps(self, steps: impl IntoIterator<Item = ClientStep>) -> ClientSettings {
        ClientSettings { steps: steps.into_iter().collect(), ..self }
    }

    /// Starts the client `delay` after the start of the run.
    pub fn starting_at(self, delay: Span) -> ClientSettings {
        ClientSettings { starts: Time::START + delay, ..self }
    }
}

/// An unnamed client whose work takes no time.
impl Default for ClientSettings {
    fn default() -> ClientSettings {
        ClientSettings::new("", Span::ZERO)
    }
}

impl FaultTime {
    /// Returns the time `delay` after the start of the run.
    pub fn at(delay: Span) -> FaultTime {
        FaultTime::on(Trigger::Start).plus(delay)
    }

    /// Returns the first occurrence of an event.
    pub fn on(trigger: Trigger) -> FaultTime {
        FaultTime { trigger, occurrence: 1, delay: Span::ZERO }
    }

    /// Returns the first time that `client` reaches `milestone`.
    pub fn milestone(client: ClientId, milestone: Milestone) -> FaultTime {
        FaultTime::on(Trigger::Client { client, milestone })
    }

    /// Selects another occurrence of the event, starting at 1.
    pub fn nth(self, occurrence: u32) -> FaultTime {
        FaultTime { occurrence, ..self }
    }

    /// Returns the time `delay` later.
    pub fn plus(self, delay: Span) -> FaultTime {
        FaultTime { delay: self.delay + delay, ..self }
    }
}
