//! `Scenario::validate` agrees with the parser, on built-in scenarios with random changes.

use std::sync::Arc;

use locklab_core::application::{Reaction, Redelivery, RedeliveryTiming};
use locklab_core::checker::{Amount, METRICS, Property};
use locklab_core::history::choices::{ChoiceKind, Choices};
use locklab_core::history::{CellId, ClientStep, Machine, Mode, UpdateOptions};
use locklab_core::locks::{self, LockParameter};
use locklab_core::scenario::{
    ClientSettings, Expectation, Fault, FaultKind, KeyTemplate, LinkSettings, LockSettings, LockSetup, Place,
    ResourceSettings, Scenario, Section, ServerSettings, Topology, Trigger, YEAR, library,
};
use locklab_core::servers::redis::Version;
use locklab_core::time::{Span, Time};
use locklab_core::wire::{ClientId, Command, LockId, NodeId};

#[test]
fn a_problem_has_a_place() {
    let mut scenario = library::find("expiry/gc-pause").expect("a built-in scenario").scenario();
    scenario.clients[1].steps.push(ClientStep::unlock(0));
    let error = scenario.validate().expect_err("the lock is not held");
    assert_eq!(error.to_string(), "\"unlock\" without a matching \"lock\"");
    assert_eq!((error.section, error.place), (Section::Client(1), Place::Item("steps", 5)));
}

#[test]
fn a_value_is_valid_exactly_if_its_file_is() {
    compare_with_the_parser(1_000);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn many_values_are_valid_exactly_if_their_files_are() {
    compare_with_the_parser(crate::support::random_inputs(30_000));
}

fn compare_with_the_parser(cases: usize) {
    let library: Vec<Scenario> = library::all().iter().map(|built_in| built_in.scenario()).collect();
    let mut random = Random(Choices::seeded(cases as u64));
    let (mut valid, mut disagreements) = (0, Vec::new());
    for _ in 0..cases {
        let mut scenario = random.pick(&library);
        for _ in 0..=random.below(2) {
            let donor = &library[random.below(library.len())];
            change(&mut scenario, donor, &mut random);
        }
        let text = scenario.to_toml();
        match (scenario.validate(), Scenario::parse(&scenario.name, &text)) {
            (Ok(()), Ok(_)) => valid += 1,
            (Err(_), Err(_)) => {}
            (Ok(()), Err(errors)) => disagreements.push(format!("only the parser says {errors}\n{text}")),
            // A file has no words for some mistakes, such as a slot without a lock. It is then another, valid scenario.
            (Err(_), Ok(parsed)) if parsed != scenario && parsed.validate().is_ok() => {}
            (Err(error), Ok(_)) => disagreements.push(format!("only validate says {error}\n{text}")),
        }
    }
    assert!(disagreements.is_empty(), "{}", disagreements.join("\n"));
    assert!((cases / 5..cases * 4 / 5).contains(&valid), "{valid} of {cases} are valid");
}

/// Chooses values at and around the limits.
struct Random(Choices);

impl Random {
    fn below(&mut self, count: usize) -> usize {
        self.0.choose_unrecorded(ChoiceKind::Order, count as u32) as usize
    }

    fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.below(values.len())].clone()
    }

    fn span(&mut self) -> Span {
        let limit = self.pick(&[0, 0, 999, 1_000_000, 600_000_000, 3_600_000_000, 8_640_000_000_000, YEAR.0]);
        Span(limit + self.pick(&[0, 1]))
    }

    fn number(&mut self) -> u32 {
        self.pick(&[0, 0, 2, 5, 15, 100, 1_000, 100_000, 500_000, 1_000_000, 1_000_000_000]) + self.pick(&[0, 1])
    }

    fn signed(&mut self) -> i64 {
        i64::from(self.number()) * self.pick(&[1, -1])
    }

    fn name(&mut self) -> Arc<str> {
        let long = "x".repeat(self.pick(&[24, 25, 65]));
        self.pick(&["A", "B", "", "a b", "2x", "redis", "etcd", "resource", "stock", "{a}", "{", "SET", &long]).into()
    }

    fn machine(&mut self) -> Machine {
        let index = self.pick(&[0, 0, 1, 4, 5]);
        self.pick(&[
            Machine::Client(ClientId(index.into())),
            Machine::Node(NodeId(index)),
            Machine::Resource,
            Machine::ThirdParty,
        ])
    }

    fn link(&mut self) -> LinkSettings {
        LinkSettings {
            latency: self.span(),
            latency_max: self.span(),
            loss_ppm: self.number(),
            duplicate_ppm: self.number(),
        }
    }

    /// Removes, repeats or changes an item, or inserts one of `others`.
    fn edit<T: Clone>(&mut self, list: &mut Vec<T>, others: &[T], change: impl FnOnce(&mut T, &mut Random)) {
        let index = self.below(list.len());
        match self.below(10) {
            0 | 1 if !others.is_empty() => list.insert(index, self.pick(others)),
            _ if list.is_empty() => {}
            2 => drop(list.remove(index)),
            3 => list.extend(vec![list[index].clone(); self.pick(&[1, 1, 1, 1, 100])]),
            _ => change(&mut list[index], self),
        }
    }
}

/// Makes one change, which may bring in a part of `donor`.
fn change(scenario: &mut Scenario, donor: &Scenario, random: &mut Random) {
    match random.below(24) {
        0 => scenario.time_limit = Some(Time::START + random.span()),
        1 => scenario.liveness_timeout = Some(random.span()),
        2 => scenario.network.default = random.link(),
        3 => {
            let link = (random.machine(), random.machine(), random.link());
            scenario.network.links.extend(vec![link; random.pick(&[1, 1, 2])]);
        }
        4 => _ = scenario.change_lock(&random.pick(locks::all_specs()), LockSetup::AsStated),
        5 => *scenario = scenario.clone().with_client_count(random.pick(&[3, 3, 3, 64, 65])),
        6..=8 => change_servers(&mut scenario.servers, &donor.servers, random),
        9..=11 => change_lock(&mut scenario.lock, &donor.lock, random),
        12..=13 => random.edit(&mut scenario.resources, &donor.resources, |resource, random| {
            change_resource(resource, &donor.resources[0], random);
        }),
        14..=18 => random.edit(&mut scenario.clients, &donor.clients, change_client),
        19..=21 => random.edit(&mut scenario.faults, &donor.faults, change_fault),
        _ => random.edit(&mut scenario.expectations, &donor.expectations, change_expectation),
    }
}

fn change_servers(servers: &mut ServerSettings, donor: &ServerSettings, random: &mut Random) {
    match (random.below(14), &mut servers.topology) {
        (0, _) => servers.topology = Some(Topology::Independent { nodes: random.pick(&[0, 1, 15, 16]) }),
        (1, _) => servers.version = random.pick(&[Version::Redis(6, 2), Version::Redis(8, 0), Version::Valkey(7, 1)]),
        (2, _) => servers.clocks.push((random.machine(), random.span().0 as i64, random.signed())),
        (3, _) => servers.database.pool_lifetime = Some(random.span()),
        (4, _) => servers.database.keep_alive = random.span(),
        (5, _) => servers.delayed_restart = random.span(),
        (6, None) => servers.limits.session.min = random.span(),
        (7, None) => servers.limits.session.max = random.span(),
        (8, None) => servers.limits.innodb_lock_wait_timeout = random.span(),
        (6..=12, Some(Topology::Replicated { lags, replication })) => match random.below(5) {
            0 => lags.resize(random.below(7), random.span()),
            1 => replication.shards = random.below(7),
            2 => replication.down_after = random.span(),
            3 => replication.min_replicas_to_write = random.pick(&[1, 5, 6]),
            _ => replication.min_replicas_max_lag = random.span(),
        },
        _ => *servers = donor.clone(),
    }
}

fn change_lock(lock: &mut LockSettings, donor: &LockSettings, random: &mut Random) {
    match random.below(15) {
        0 => lock.ttl = random.span(),
        1 => lock.retry = random.span(),
        2 => lock.backoff = random.span(),
        3 => lock.jitter = random.span(),
        4 => lock.timeout = Some(random.span()),
        5 => lock.connection.read_timeout = Some(Some(random.span())),
        6 => lock.connection.reconnects = Some(random.number() as u16),
        7 => lock.connection.resends = Some(random.number() as u16),
        8 => lock.connection.reconnect_delay = Some(random.span()),
        9 => random.edit(&mut lock.keys, &donor.keys, |key, random| *key = KeyTemplate::literal(&random.name())),
        10 => lock.extra.extend(donor.extra.clone()),
        11 => lock.extra.values_mut().for_each(|value| *value = LockParameter::Span(random.span())),
        12 => lock.kind = random.pick(&["mine", "2x"]).into(),
        13 => lock.definition = donor.definition.clone().or(Some(random.name())),
        _ => *lock = donor.clone(),
    }
}

fn change_resource(resource: &mut ResourceSettings, donor: &ResourceSettings, random: &mut Random) {
    match random.below(6) {
        0 => resource.kind = donor.kind,
        1 => resource.guard = donor.guard,
        2 => (resource.stored_in, resource.engine) = (donor.stored_in, donor.engine),
        3 => resource.initial = random.signed(),
        4 => resource.resolution = random.span(),
        _ => random.edit(&mut resource.cells, &donor.cells, |cell, random| *cell = random.name()),
    }
}

fn change_client(client: &mut ClientSettings, random: &mut Random) {
    let reaction =
        random.pick(&[Reaction::Stop, Reaction::Continue, Reaction::Retry, Reaction::Unlock, Reaction::Restart]);
    match random.below(26) {
        0 => client.name = random.name(),
        1 => client.process = Some(random.name()),
        2 => client.shares_token = true,
        3 => client.starts = Time::START + random.span(),
        4 => client.runs = random.number(),
        5 => client.every = random.span(),
        6 => client.wait = Some(random.span()),
        7 => client.cell = CellId(1),
        8 => client.amount = random.signed(),
        9 => client.skip_if_done = true,
        10 => client.on_lock_lost = reaction,
        11 => client.on_resource_timeout = reaction,
        12 => (client.on_write_rejected, client.write_attempts) = (reaction, Some(random.number())),
        13 => {
            let deliveries: u32 = random.number();
            let timing = [RedeliveryTiming::AfterFailure, RedeliveryTiming::VisibilityTimeout][deliveries as usize % 2];
            client.redelivery = Some(Redelivery { timing, after: random.span(), deliveries });
        }
        14 => client.locks.push((LockId(random.pick(&[0, 1])), Mode::Shared)),
        15 => client.steps.clear(),
        16 => client.on_acquire_failure = reaction,
        _ => {
            let new = random_step(random);
            random.edit(&mut client.steps, &[new], |step, _| *step = new);
        }
    }
}

fn random_step(random: &mut Random) -> ClientStep {
    let (slot, cell) = (random.pick(&[0, 0, 0, 1]), random.pick(&[None, None, Some(CellId(1))]));
    let (span, amount) = (random.span(), Some(random.signed()));
    random.pick(&[
        ClientStep::Lock { slot, ttl: Some(span), cancel: None },
        ClientStep::Unlock { slot, cancel: Some(span), on: locklab_core::history::UnlockOn::Success },
        ClientStep::Call(span),
        ClientStep::Extend { slot, ttl: None },
        ClientStep::Check { slot },
        ClientStep::Read { cell, for_update: true },
        ClientStep::Write { cell, options: UpdateOptions::NONE },
        ClientStep::Atomic { cell, options: UpdateOptions { amount, ..UpdateOptions::NONE }, is_checked: true },
        ClientStep::Insert { cell, options: UpdateOptions::NONE, is_checked: false },
        ClientStep::Claim { cell },
        ClientStep::Work(span),
        ClientStep::CALL,
        ClientStep::Begin,
        ClientStep::Commit,
    ])
}

fn change_fault(fault: &mut Fault, random: &mut Random) {
    let (node, machine, duration) = (NodeId(random.pick(&[0, 0, 1, 5])), random.machine(), Some(random.span()));
    match random.below(11) {
        0 => fault.at.delay = random.span(),
        1 => fault.at.occurrence = random.number(),
        2 => fault.at.trigger = Trigger::Executed { node, command: random.name(), client: machine.client() },
        3 => fault.kind = FaultKind::Promote { to: node },
        4 => fault.kind = FaultKind::Partition { from: machine, to: random.machine(), duration },
        5 => fault.kind = FaultKind::ClockDrift { machine, ppm: random.signed(), duration },
        6 => fault.kind = FaultKind::ClockJump { machine, by: -(random.span().0 as i64) },
        7 => fault.kind = FaultKind::Slow { machine, by: random.span(), duration },
        8 => {
            let line = random.pick(&["DEL lock", "EXPIER lock 1", "DELETE FROM locks", "DELETE FROM"]);
            fault.kind = FaultKind::Operator { node, command: Arc::new(Command::parse(line).expect("a command")) };
        }
        _ => fault.kind.duration_mut().into_iter().for_each(|duration| *duration = random.span()),
    }
}

fn change_expectation(expectation: &mut Expectation, random: &mut Random) {
    match random.below(7) {
        0 => expectation.lock = random.pick(&["redlock", "etcd", "missing"]).into(),
        1 => expectation.is_plain = true,
        2 => expectation.violated.push(random.pick(&Property::ALL)),
        3 => (expectation.violated, expectation.events) = (Vec::new(), Vec::new()),
        4 => expectation.events.push(random.pick(&["A", "A.acquired", "any.finished", "A.slept"]).into()),
        5 => expectation.ineffective_faults.push(random.number()),
        _ => {
            let interval = (Time::START + random.span(), Time::START + random.span());
            let amounts = [Amount::Count(1), Amount::Span(random.span()), Amount::Intervals(vec![interval])];
            expectation.metrics.push((METRICS[random.below(METRICS.len())].name, random.pick(&amounts)));
        }
    }
}
