use locklab_core::checker::Property;
use locklab_core::i18n::Language;
use locklab_core::time::Time;
use locklab_web::{Action, RunComparison, State};

use crate::{render, with_run};

/// Compares `token-lua` with other locks.
fn compare_with(locks: &[&str]) -> State {
    let compare_with = |state: State, lock: &&str| state.apply(Action::ToggleComparison((*lock).to_owned()));
    locks.iter().fold(with_run("expiry/gc-pause", "token-lua"), compare_with)
}

fn comparison_of(state: &State) -> RunComparison {
    RunComparison::new(&[&state.loaded].into_iter().chain(&state.compared).cloned().collect::<Vec<_>>())
}

#[test]
fn fencing_differences_are_marked_on_both_timelines() {
    let state = compare_with(&["fenced"]);
    let comparison = comparison_of(&state);
    let [first, fenced] = &comparison.runs[..] else { panic!("two runs are compared") };
    // The runs are identical until the stale write.
    assert_eq!(fenced.times, [Time(17_000_000)]);
    assert_eq!(first.differing.len(), 1, "the stale write is accepted");
    assert!(
        !fenced.differing.is_empty() && fenced.differing.iter().all(|difference| difference.at == Time(17_000_000))
    );
    assert_eq!(
        (&fenced.fixed[..], &fenced.newly_violated[..]),
        (&[Property::NoStaleWrite, Property::NoLostUpdate][..], &[][..])
    );
    let html = render(state);
    assert!(html.contains("prevented, unlike token-lua: stale write · lost update"), "{html}");
    assert_eq!(html.matches("class=\"diff-time\"").count(), 1);
}

#[test]
fn compared_timelines_share_one_legend() {
    let html = render(compare_with(&["fenced", "watchdog"]));
    assert_eq!(html.matches(">critical section</text>").count(), 1);
    // Only the fenced run has a rejected write, and the legend is on a different timeline.
    let (_, legend) = html.rsplit_once("class=\"legend\"").expect("there is a legend");
    assert_eq!(legend.matches(">rejected</text>").count(), 1);
    assert_eq!(html.matches(">differs from the other run (1% time tolerance)</text>").count(), 1);
}

#[test]
fn equivalent_runs_have_no_differences() {
    let state = compare_with(&["get-then-del"]).apply(Action::SetLanguage(Language::Chinese));
    assert_eq!(comparison_of(&state).runs[1].times, []);
    assert!(render(state).contains("时间线与 token-lua 相同"));
}
