use locklab_core::i18n::Localize;
use locklab_core::replay::Override;
use locklab_core::time::{Span, Time};
use locklab_core::view::{BarKind, Element, LaneOwner};
use locklab_core::wire::{ClientId, NodeId};
use locklab_web::{Action, FaultEdit, FaultTiming, LaneFault, PointerTarget, Selection, State, TRACK_LENGTH};

use crate::{render, with_run};

const A: LaneOwner = LaneOwner::Client(ClientId(0));

fn violation_count(state: &State) -> usize {
    state.loaded.run().expect("the lock is applicable").report.violated().count()
}

/// Returns the fault represented by the first bar of this kind.
fn fault_timing(state: &State, kind: BarKind) -> FaultTiming {
    let scene = &state.loaded.run().expect("the lock is applicable").scene;
    let index = scene.bars.iter().position(|bar| bar.kind == kind).expect("there is such a bar");
    state.loaded.fault_of(Element::Bar(index as u32)).expect("the bar represents a fault")
}

#[test]
fn a_pause_bar_maps_to_its_fault() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let pause = fault_timing(&state, BarKind::Paused);
    assert_eq!(pause, FaultTiming { number: 1, at: Time(2_000_000), triggered: true, until: Some(Time(17_000_000)) });
    let scene = &state.loaded.run().expect("the lock is applicable").scene;
    let sections = (0..).zip(&scene.bars).filter(|(_, bar)| bar.kind == BarKind::Section);
    assert!(sections.into_iter().all(|(index, _)| state.loaded.fault_of(Element::Bar(index)).is_none()));
}

#[test]
fn moving_a_fault_keeps_its_trigger() {
    let state =
        with_run("expiry/gc-pause", "token-lua").apply(Action::EditFault(1, FaultEdit::MoveTo(Time(1_000_000))));
    assert_eq!((state.error.clone(), fault_timing(&state, BarKind::Paused).at), (None, Time(1_000_000)));
    assert!(state.loaded.text.contains("at    = \"A.acquired + 1s\""), "{}", state.loaded.text);
    assert_eq!(state.loaded.source.spec().map(|spec| spec.overrides.len()), Some(1), "a drag is a single override");
    // A continuous drag creates one undo entry.
    let state = (2..9)
        .fold(state, |state, second| state.apply(Action::EditFault(1, FaultEdit::MoveTo(Time(second * 300_000)))));
    assert_eq!(fault_timing(&state, BarKind::Paused).at, Time(2_400_000));
    let undone = state.apply(Action::Undo);
    assert_eq!(fault_timing(&undone, BarKind::Paused).at, Time(2_000_000));
    // The only other entry is the choice of the scenario.
    assert_eq!(undone.apply(Action::Undo).undo_history.undo_options(), (false, true));
}

#[test]
fn shortening_a_pause_removes_the_violations() {
    let state =
        with_run("expiry/gc-pause", "token-lua").apply(Action::EditFault(1, FaultEdit::ResizeTo(Time(5_000_000))));
    assert_eq!((violation_count(&state), fault_timing(&state, BarKind::Paused).until), (0, Some(Time(5_000_000))));
    // Dragging the end before the start gives the minimum duration.
    let state = state.apply(Action::EditFault(1, FaultEdit::ResizeTo(Time(0))));
    assert_eq!(fault_timing(&state, BarKind::Paused).until, Some(Time(2_001_000)));
}

#[test]
fn a_fault_past_the_end_can_be_moved_back() {
    for at in ["30s", "A.acquired + 30s", "A.renewed #3 + 1s"] {
        let state = with_run("expiry/gc-pause", "token-lua");
        let change = Override { key: "fault.1.at".into(), value: format!("\"{at}\"") };
        let state = state.apply(Action::Override(change));
        let run = state.loaded.run().expect("the lock is applicable");
        let marks = (0..run.scene.marks.len() as u32).map(Element::Mark);
        let found: Vec<(usize, Time)> =
            marks.filter_map(|mark| state.loaded.fault_of(mark)).map(|fault| (fault.number, fault.at)).collect();
        assert_eq!(found, [(1, run.scene.end)], "{at}");
        assert!(render(state.clone()).contains("data-fault=\"1\""), "the fault still has keyboard controls");
        let back = state.apply(Action::EditFault(1, FaultEdit::MoveTo(Time(2_000_000))));
        assert_eq!(fault_timing(&back, BarKind::Paused).at, Time(2_000_000), "{at}");
    }
}

#[test]
fn faults_can_be_added_and_removed() {
    let state = with_run("basics/contended", "token-lua");
    assert_eq!(violation_count(&state), 0);
    let crashed = state.apply(Action::AddFault(LaneFault::Crash, A, Time(1_000_000)));
    assert_eq!(crashed.error, None);
    let crash = fault_timing(&crashed, BarKind::Crashed);
    assert_eq!((crash.number, crash.at), (1, Time(1_000_000)));
    let removed = crashed.apply(Action::RemoveFault(1));
    assert_eq!(removed.loaded.scenario.faults, state.loaded.scenario.faults);
    for (kind, owner) in
        [(LaneFault::Pause, A), (LaneFault::ClockJump, A), (LaneFault::Crash, LaneOwner::Node(NodeId(0)))]
    {
        let injected = state.apply(Action::AddFault(kind, owner, Time(1_000_000)));
        assert_eq!((injected.error.clone(), injected.loaded.scenario.faults.len()), (None, 1), "{kind:?}");
        let faults = injected.loaded.fault_timings();
        assert_eq!(faults.first().map(|(_, injected)| injected.at), Some(Time(1_000_000)), "{kind:?}");
    }
}

#[test]
fn pinned_tooltips_have_fault_buttons() {
    let state = with_run("expiry/gc-pause", "token-lua");
    let scene = &state.loaded.run().expect("the lock is applicable").scene;
    let index = scene.bars.iter().position(|bar| bar.kind == BarKind::Paused).expect("a pause");
    let selection = Selection {
        timeline_index: 0,
        target: PointerTarget::Element(Element::Bar(index as u32)),
        x: 5_000_000,
        y: 80,
    };
    let html = render(state.apply(Action::Pin(Some(selection))));
    assert!(html.contains("data-fault=\"1\"") && html.contains("aria-label=\"Longer\"") && html.contains("Delete"));
    let html = render(state.apply(Action::Pin(Some(Selection { target: PointerTarget::Lane(A), ..selection }))));
    assert!(html.contains("data-add-fault=\"pause\"") && html.contains("data-add-fault=\"jump\""));
    let html = render(
        state.apply(Action::Pin(Some(Selection { target: PointerTarget::Lane(LaneOwner::Resource(0)), ..selection }))),
    );
    assert!(!html.contains("data-add-fault"), "faults cannot target the resource");
}

#[test]
fn times_snap_to_round_values() {
    let state = with_run("expiry/gc-pause", "token-lua");
    assert_eq!(state.loaded.snap(Time(5_234_567)), Time(5_200_000));
    assert_eq!(state.loaded.snap_interval(), Span::from_millis(100));
}

#[test]
fn editing_after_undo_replaces_what_was_undone() {
    let start = with_run("expiry/gc-pause", "token-lua");
    let longer = start.apply(Action::EditFault(1, FaultEdit::ResizeTo(Time(20_000_000))));
    let fenced = longer.apply(Action::SelectLock("fenced".into()));
    let back = fenced.apply(Action::Undo);
    assert_eq!(back.loaded, longer.loaded);
    assert_eq!(back.apply(Action::Redo).loaded, fenced.loaded);
    let other = back.apply(Action::SelectLock("watchdog".into()));
    assert_eq!(other.undo_history.undo_options(), (true, false));
    let first = (0..9).fold(other, |state, _| state.apply(Action::Undo));
    assert_eq!(first.undo_history.undo_options(), (false, true), "undo stops at the root");
}

#[test]
fn the_lane_menu_uses_the_linear_axis_of_a_comparison() {
    let state = with_run("expiry/gc-pause", "token-lua").apply(Action::ToggleComparison("fenced".into()));
    let end = state.common_end().expect("two runs are compared");
    let middle = state.loaded.snap(Time(end.0 / 2)).localize(state.language);
    let selection =
        Selection { timeline_index: 0, target: PointerTarget::Lane(A), x: i64::from(TRACK_LENGTH / 2), y: 0 };
    assert!(render(state.apply(Action::Pin(Some(selection)))).contains(&format!("class=\"timestamp\">{middle}<")));
}
