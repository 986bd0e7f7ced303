//! The levels, played by their solutions and by random moves.

use std::fmt::Write;

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::history::{EventKind, History};
use locklab_core::scenario::Scenario;
use locklab_core::search::{Search, SearchAnswer, SearchProgress};
use locklab_core::teach::game::{LEVELS, Level, Move, Play, RepairResult};
use locklab_core::{ClientId, simulator};
use proptest::prelude::*;
use proptest::sample::Index;

fn play(level: &str, moves: &str) -> Play {
    Play::replay(Level::find(level).expect("a level"), &Move::parse_all(moves).expect("moves")).expect("legal moves")
}

fn offered(play: &Play) -> Vec<Move> {
    play.controls().into_iter().filter(|next| play.after(*next).is_some()).collect()
}

/// Runs the scenario from its text, as the command line would.
fn run_file(play: &Play) -> History {
    let scenario = Scenario::parse("moves", &play.scenario().to_toml()).expect("a valid file");
    let lock = scenario.lock.spec().expect("a built-in lock");
    simulator::run(&scenario, &lock, Choices::defaults()).expect("the lock applies").history
}

/// Returns what the servers and the data have done.
fn effects(history: &History) -> Vec<String> {
    let events = history.events.iter();
    let effects = events.filter(|event| matches!(event.kind, EventKind::Executed { .. } | EventKind::Effect(_)));
    effects.map(|event| format!("{event:?}")).collect()
}

#[test]
fn each_solution_wins_and_some_repairs_stop_it() {
    let mut table = String::new();
    for level in &LEVELS {
        let Some(moves) = level.solution() else { continue };
        let won = Play::replay(level, &moves).filter(Play::is_won).unwrap_or_else(|| panic!("{}", level.name));
        for repair in level.repairs {
            let run = repair.run(&won);
            writeln!(table, "{}: {}: {:?}", level.name, run.scenario.title.english(), run.result).unwrap();
        }
    }
    expect_test::expect![[r#"
        v1: Retry more often: StillBroken
        v1: Let the key expire (EXPIRE): Stopped
        v1: Add a replica: StillBroken
        v2: Use a shorter TTL: StillBroken
        v2: Retry more often: StillBroken
        v2: Use one command (SET NX EX): Stopped
        v3: Check the owner in a Lua script: Stopped
        v3: Add a replica: StillBroken
        v4: Lock three servers (Redlock): StillBroken
        v4: Renew the lease with a watchdog: Stopped
        v4: Add a replica: StillBroken
        v5: Lock three servers (Redlock): StillBroken
        v5: Add a replica: StillBroken
        v5: Check a fencing token at the data: Stopped
        failover: Use a longer TTL: StillBroken
        failover: Wait for one of two replicas (WAIT): Stopped
        failover: Check a version at the data: Stopped
        redlock: Save every write to disk: Stopped
        redlock: Retry more often: StillBroken
        redlock: Check a version at the data: Stopped
        double-charge: Check a fencing token at the data: StillBroken
        double-charge: Send an idempotency key with the charge: Stopped
        double-charge: Renew the lease with a watchdog: StillBroken
    "#]]
    .assert_eq(&table);
}

#[test]
fn an_idempotency_key_also_stops_a_double_charge_by_a_pause() {
    let won = play("double-charge", "s0s0p0wwws1s1s1r0s0");
    assert!(won.is_won());
    assert_eq!(won.level.repairs[1].run(&won).result, RepairResult::Stopped);
}

#[test]
fn only_moves_that_can_act_are_offered() {
    for (level, moves, expected) in [
        ("v1", "", "s0s1"),
        ("v1", "s0c0", "s1"),
        ("v1", "s0c0s1", ""),
        ("v1", "s0s0s0s0", "s1"),
        ("v2", "s0", "ws0p0c0s1"),
        ("v3", "s0p0", "wr0c0s1"),
        ("v3", "s0p0wwwr0", "ws0p0c0s1"),
        ("failover", "s0", "ws0p0c0s1f0"),
        ("failover", "s0f0", "ws0p0c0s1"),
        ("redlock", "s0b0j1", "ws0p0c0s1b2j2"),
    ] {
        let offered: String = offered(&play(level, moves)).iter().map(Move::to_string).collect();
        assert_eq!(offered, expected, "{level} after {moves}");
    }
}

#[test]
fn near_misses_do_not_win() {
    for (level, moves) in [("v1", "s0p0s1s1"), ("v2", "s0s0c0s1s1"), ("fencing", "s0s0p0wwws1s1s1r0s0")] {
        assert!(!play(level, moves).is_won(), "{level}");
    }
}

#[test]
fn the_next_line_follows_retries_pauses_and_crashes() {
    let next = |moves, client| play("v2", moves).listing(ClientId(client)).iter().position(|line| line.is_next);
    assert_eq!([next("", 0), next("s0", 0), next("s0p0", 0), next("s0c0", 0)], [Some(0), Some(1), Some(1), None]);
    assert_eq!(next("s0s1", 1), Some(0));
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn a_search_breaks_the_unbreakable_level_only_without_its_guard() {
    let answer = |scenario: &Scenario, level: &Level| {
        let budget = simulator::parse_budget("pause=2,crash=1").unwrap();
        let mut search = Search::new(scenario, &scenario.lock.spec().unwrap(), budget, &[level.goal]).unwrap();
        while search.advance(1_000) == SearchProgress::Running {}
        search.answers().next().unwrap().1
    };
    for level in LEVELS.iter().filter(|level| level.solution().is_none()) {
        let mut scenario = level.scenario();
        assert_eq!(answer(&scenario, level), SearchAnswer::Holds);
        scenario.resources[0].guard = Some(locklab_core::history::Guard::None);
        assert!(matches!(answer(&scenario, level), SearchAnswer::Violated(_)));
    }
}

proptest! {
    #[test]
    #[ignore = "slow; run by cargo xtask test --all"]
    fn random_moves_keep_the_past_and_give_an_ordinary_scenario(level: Index, picks in any::<[Index; 24]>()) {
        let level = level.get(&LEVELS);
        let mut play = Play::new(level);
        for pick in picks {
            let offered = offered(&play);
            if offered.is_empty() {
                break;
            }
            let next = play.after(*pick.get(&offered)).unwrap();
            let moves: String = next.moves().iter().map(Move::to_string).collect();
            let (seen, file) = (effects(&next.history()), run_file(&next));
            prop_assert!(seen.starts_with(&effects(&play.history())), "{} {moves}", level.name);
            prop_assert!(effects(&file).starts_with(&seen), "{} {moves}", level.name);
            let has_missed = file.events.iter().any(|event| matches!(event.kind, EventKind::IneffectiveFault { .. }));
            prop_assert!(!has_missed, "{} {moves}", level.name);
            let is_violated = check(&file).verdict(level.goal).is_violated();
            prop_assert!(if is_violated { level.solution().is_some() } else { !next.is_won() }, "{moves}");
            play = next;
        }
        level.repairs.iter().for_each(|repair| drop(repair.run(&play)));
    }
}
