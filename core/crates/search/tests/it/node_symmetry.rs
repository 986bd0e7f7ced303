//! Node symmetry loses no run: every outcome of the unreduced model is also an outcome of the reduced one.
//!
//! A verdict usually has many counterexamples, so it can survive a reduction that loses some. These tests compare all
//! outcomes instead, using a plain traversal that is independent of the real search.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::{ClientEvent, Event, EventKind, GrantEvent};
use locklab_i18n::Language;
use locklab_scenario::Scenario;
use locklab_simulator::{FaultDurations, Model, Plan, Sink, StepStatus, TimingProfile, World, parse_budget};

/// Hashes of what a run has shown, without node numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Outcome {
    /// The sequence of entries into and exits from the critical section.
    sections: u64,
    /// The sequence of starts and ends of grants.
    grants: u64,
    /// The changes to keys, in any order.
    keys: u64,
}

impl Sink for Outcome {
    fn on_event(&mut self, Event { at, kind }: Event) {
        match kind {
            EventKind::Client { client, event: ClientEvent::Entered { .. } | ClientEvent::Left { .. } } => {
                self.sections = hash((self.sections, at, client));
            }
            EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } => {
                self.grants = hash((self.grants, at, holder));
            }
            EventKind::Grant { event: GrantEvent::Ended { by, .. }, .. } => {
                self.grants = hash((self.grants, at, by, 0))
            }
            EventKind::Key { record, by, .. } => self.keys = self.keys.wrapping_add(hash((at, by, record.is_some()))),
            _ => {}
        }
    }
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn fingerprint(world: &World<Model, Outcome>) -> u64 {
    fn finish(mut hasher: impl Hasher, world: &World<Model, Outcome>) -> u64 {
        world.hash_state(&mut hasher);
        hash((hasher.finish(), world.now(), world.sink()))
    }
    world.symmetric_hasher().map_or_else(|| finish(DefaultHasher::new(), world), |hasher| finish(hasher, world))
}

/// Returns the outcomes of all runs from `start`, and the number of states.
fn outcomes(start: World<Model, Outcome>) -> (BTreeSet<Outcome>, usize) {
    let (mut outcomes, mut visited) = (BTreeSet::new(), BTreeSet::new());
    let mut stack = vec![(start, Vec::new())];
    while let Some((before, prefix)) = stack.pop() {
        let mut world = before.clone();
        world.choices_mut().prepare(&prefix);
        let progress = world.search_step().expect("supported commands");
        for (position, choice) in world.choices().choice_points().iter().enumerate().skip(prefix.len()) {
            let defaults = std::iter::repeat_n(0, position - prefix.len());
            let branch = |index| prefix.iter().copied().chain(defaults.clone()).chain([index]).collect();
            stack.extend(choice.alternatives().map(|index| (before.clone(), branch(index))));
        }
        if progress != StepStatus::Running {
            outcomes.insert(*world.sink());
        } else if !world.last_step_was_redundant() && visited.insert(fingerprint(&world)) {
            stack.push((world, Vec::new()));
        }
    }
    (outcomes, visited.len())
}

fn plan(nodes: u8, lock: &str, rest: &str, starts: &[&str]) -> Plan {
    let client = |(name, start)| format!("[[client]]\nname = '{name}'\nstarts = '{start}'\nwork = '1s'\nwait = '0s'\n");
    let clients: String = ('A'..).zip(starts).map(client).collect();
    let text = format!(
        "title = 'race'\n[servers]\nredis = 'independent'\nnodes = {nodes}\n[lock]\nkind = '{lock}'\nttl = '2s'\n{rest}\n{clients}"
    );
    let scenario =
        Scenario::parse("race", &text).unwrap_or_else(|errors| panic!("{}", errors.render(Language::English)));
    Plan {
        reorders_events: true,
        ..Plan::new(&scenario, locklab_locks::find(lock).expect("built-in lock")).expect("a valid plan")
    }
}

/// Returns the number of states with and without the reduction.
fn assert_no_outcome_is_lost(plan: Plan, faults: &str) -> (usize, usize) {
    let plan = Arc::new(plan);
    assert!(plan.has_symmetric_nodes());
    let Ok(mut ordered) = World::new(plan.clone(), Model::new(plan.clone()), Outcome::default(), Choices::enumerated());
    let profile = TimingProfile::measure(&plan).expect("supported commands").with_polling_reduction(false);
    ordered.set_adversary(parse_budget(faults).expect("valid budget"), FaultDurations::default(), profile);
    let mut symmetric = ordered.clone();
    symmetric.allow_node_symmetry();
    let ((all, states), (kept, fewer_states)) = (outcomes(ordered), outcomes(symmetric));
    let case = format!("{faults}, {:?}: {} outcomes, {fewer_states} of {states} states", plan.params[0], all.len());
    assert_eq!(all.difference(&kept).count(), 0, "{case}");
    assert!(all.len() > 1, "{case}");
    (fewer_states, states)
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_release_that_races_with_two_attempts_keeps_every_outcome() {
    for plan in [plan(3, "redlock", "", &["0s", "1s", "1s"]), plan(4, "redlock", "", &["0s", "0s"])] {
        let (reduced, full) = assert_no_outcome_is_lost(plan, "none");
        assert!(reduced < full, "{reduced} of {full} states");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_outcome_is_kept_after_a_fault() {
    let variants = [
        ("redlock", ""),
        ("redlock", "rollback = 'granted-nodes'"),
        ("redlock", "rollback = 'never'\ntoken = 'per-client'"),
        ("redlock", "[network]\nlatency = '1ms'"),
        ("redlock", "[clocks]\nnode-2 = '+300us'"),
        ("redsync", "jitter = '0s'"),
    ];
    for (lock, rest) in variants {
        for faults in ["pause=1", "crash=1", "drop-reply=1", "duplicate=1", "reset=1", "crash-data-loss=1", "evict=1"] {
            assert_no_outcome_is_lost(plan(3, lock, rest, &["0s", "0s"]), faults);
        }
    }
}

#[test]
fn nodes_are_not_symmetric_if_their_order_or_their_links_matter() {
    let slow_link = "[[network.link]]\nbetween = ['A', 'node-1']\nlatency = '1ms'";
    for rest in ["dispatch = 'sequential'", "wait_for = 'quorum'", "token = 'fixed'", slow_link] {
        assert!(!plan(3, "redlock", rest, &["0s", "0s"]).has_symmetric_nodes(), "{rest}");
    }
}
