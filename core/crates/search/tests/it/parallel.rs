//! A search in lanes or shards must agree with the undivided search, whatever the schedule of its threads.

use locklab_checker::Property;
use locklab_scenario::Scenario;
use locklab_search::{Arrivals, Cost, Reductions, Search, SearchAnswer, SearchOptions, SearchProgress, Summary};
use locklab_simulator::parse_budget;

fn search(lock: &str, properties: &[Property], reductions: Reductions) -> Search {
    let options =
        SearchOptions::with_budget(parse_budget("pause=1,crash=1").expect("valid budget"), Arrivals::Scripted);
    let scenario = Scenario::parse("small", super::SMALL).expect("a valid scenario");
    let lock = locklab_locks::find(lock).expect("built-in lock");
    Search::with_options(&scenario, lock, SearchOptions { reductions, ..options }, properties).expect("compatible lock")
}

fn undivided(mut search: Search) -> Search {
    while search.advance(10_000) == SearchProgress::Running {}
    search
}

fn on_threads(mut search: Search, threads: usize) -> Search {
    let mut is_divided = false;
    while search.frontier_len() > 0 {
        let mut lanes = search.start_round(threads);
        is_divided |= lanes.len() > 1;
        assert!(lanes.len() <= threads);
        std::thread::scope(|scope| {
            for lane in lanes.iter_mut().rev() {
                scope.spawn(|| search.run_lane(lane));
            }
        });
        lanes.into_iter().for_each(|lane| search.merge_lane(lane));
    }
    assert!(is_divided || threads == 1, "the search is too small for this test");
    search
}

fn costs(summary: Summary) -> Vec<(Property, SearchAnswer<Cost>)> {
    summary.map(|counterexample| counterexample.cost).answers
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn lanes_visit_the_states_of_the_undivided_search_with_little_extra_work() {
    let search = search("token-lua", &[Property::NoForeignRelease], Reductions::Off);
    let (whole, divided) = (undivided(search.clone()), on_threads(search, 2));
    assert_eq!((whole.states(), costs(whole.summary())), (divided.states(), costs(divided.summary())));
    assert!(divided.steps() * 4 < whole.steps() * 5, "{} steps instead of {}", divided.steps(), whole.steps());
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn counterexamples_are_independent_of_the_thread_count() {
    let search = search("get-then-del", &Property::ALL, Reductions::On);
    let answers = on_threads(search.clone(), 1).summary().answers;
    for threads in [2, 5] {
        assert_eq!(on_threads(search.clone(), threads).summary().answers, answers, "{threads} threads");
    }
}

/// The lanes come across this violation first, because it takes three faults.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_late_counterexample_is_that_of_a_search_that_never_scouts() {
    let text = "title = 'T'\nservers = { redis = 'independent', nodes = 5 }
        lock = { kind = 'redlock', ttl = '3s', retry = '1s' }
        client = [{ name = 'A', work = '1s' }, { name = 'B', starts = '500ms', work = '1s' }]";
    let scenario = Scenario::parse("late", text).expect("a valid scenario");
    let (lock, budget) = (scenario.lock.spec().unwrap(), parse_budget("evict=3").unwrap());
    let search = Search::new(&scenario, &lock, budget, &[Property::NoLostUpdate]).expect("compatible lock");
    let mut minimizing = search.clone();
    minimizing.await_shards();
    let answers = undivided(minimizing).summary().answers;
    assert!(matches!(answers[0].1, SearchAnswer::Violated(_)));
    for threads in [1, 2, 5] {
        assert_eq!(on_threads(search.clone(), threads).summary().answers, answers, "{threads} threads");
    }
}

#[test]
fn a_search_that_is_stopped_before_it_minimizes_reports_what_it_has_scouted() {
    let mut search = search("token-lua", &[Property::MutualExclusion], Reductions::On);
    let mut most_states = 0;
    while search.states() >= most_states {
        most_states = search.states();
        assert_eq!(search.advance(1), SearchProgress::Running);
    }
    search.accept_best();
    assert!(matches!(search.answers().next(), Some((_, SearchAnswer::Violated(_)))));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn shards_together_find_the_minimal_counterexamples() {
    let common = search("get-then-del", &[Property::NoForeignRelease, Property::NoLostUpdate], Reductions::On);
    let shards = [0, 1, 2].map(|index| {
        let mut shard = common.clone();
        shard.keep_shard(index, 3);
        undivided(shard).summary()
    });
    assert_eq!(costs(common.summary().merge(&shards)), costs(undivided(common).summary()));
}
