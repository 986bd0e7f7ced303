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
        let mut lanes = search.start_round();
        is_divided |= lanes.len() > 1;
        let share = lanes.len().div_ceil(threads);
        std::thread::scope(|scope| {
            for lanes in lanes.chunks_mut(share).rev() {
                scope.spawn(|| lanes.iter_mut().for_each(|lane| search.run_lane(lane)));
            }
        });
        lanes.into_iter().for_each(|lane| search.merge_lane(lane));
    }
    assert!(is_divided, "the search is too small for this test");
    search
}

fn costs(summary: Summary) -> Vec<(Property, SearchAnswer<Cost>)> {
    summary.map(|counterexample| counterexample.cost).answers
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn lanes_visit_the_states_of_the_undivided_search_with_little_extra_work() {
    let search = search("token-lua", &[Property::NoForeignRelease], Reductions::Off);
    let (whole, divided) = (undivided(search.clone()), on_threads(search, 2));
    assert_eq!((whole.states(), costs(whole.summary())), (divided.states(), costs(divided.summary())));
    assert!(divided.steps() * 2 < whole.steps() * 3, "{} steps instead of {}", divided.steps(), whole.steps());
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn counterexamples_and_counts_are_independent_of_the_thread_count() {
    let search = search("get-then-del", &Property::ALL, Reductions::Off);
    let summary = on_threads(search.clone(), 1).summary();
    assert_eq!(summary, on_threads(search.clone(), 5).summary());
    assert_eq!(costs(summary), costs(undivided(search).summary()));
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn shards_together_find_the_minimal_counterexamples() {
    let common = search("get-then-del", &[Property::NoForeignRelease, Property::NoLostUpdate], Reductions::On);
    let shards = [0, 1, 2].map(|index| {
        let mut shard = common.clone();
        shard.keep_shard(index, 3);
        undivided(shard).summary()
    });
    assert_eq!(costs(common.summary().merge(&shards)), costs(undivided(common).summary()));
}
