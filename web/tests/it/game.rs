use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::simulator::FaultClass;
use locklab_core::teach::game::{LEVELS, Level};
use locklab_web::worker::{JobRequest, Solution};
use locklab_web::{Action, GameAction, Move, State, View};

use crate::render;
use crate::worker::run_job;

fn level(name: &str) -> (usize, &'static Level, State) {
    let index = LEVELS.iter().position(|level| level.name == name).expect("a level");
    let state = State::new(Language::English).apply(Action::Navigate(format!("game/{name}")));
    assert_eq!((state.view, state.error.clone()), (View::Game, None));
    (index, &LEVELS[index], state)
}

/// Runs the level's search and applies the result.
fn with_solution(index: usize, state: &State) -> State {
    let messages = run_job(&JobRequest::SolveLevel(index));
    messages.into_iter().fold(state.clone(), |state, message| state.apply(Action::Game(GameAction::Worker(message))))
}

/// Moves the cursor to the first step whose description contains `text`.
fn at_step(state: &State, text: &str) -> State {
    let run = state.loaded.run().expect("the lock is applicable");
    let step = run
        .steps
        .iter()
        .position(|step| step.description.english().contains(text))
        .unwrap_or_else(|| panic!("no step contains {text}"));
    state.apply(Action::MoveCursor(Move::To(step)))
}

#[test]
fn a_well_timed_fault_solves_a_level() {
    let (_, level, state) = level("setnx");
    assert!(render(state.clone()).contains("still holds"));
    let state = at_step(&state, "SETNX").apply(Action::Game(GameAction::Inject(FaultClass::Crash, "A".into())));
    assert_eq!(state.loaded.scenario.faults.len(), 1);
    assert!(render(state.clone()).contains("You broke it"));
    assert_eq!(state.game.solved.get(level.name), Some(&1));
    // Removing the fault keeps the score.
    let removed = state.apply(Action::RemoveFault(1));
    assert!(render(removed.clone()).contains("still holds"));
    assert_eq!(removed.game.solved, [("setnx".to_owned(), 1)].into());
}

#[test]
fn no_level_is_won_without_choosing_a_moment() {
    for name in LEVELS.iter().map(|level| level.name) {
        let (_, level, state) = level(name);
        assert!(!render(state.clone()).contains("class=\"muted small summary"), "{name} gives its answer away");
        for (class, _) in state.budget_left(level) {
            for target in state.fault_targets(class) {
                let state = state.apply(Action::Game(GameAction::Inject(class, target)));
                assert_eq!((&state.error, state.game.solved.len()), (&None, 0), "{name}");
            }
        }
    }
}

#[test]
fn attempts_over_budget_do_not_count() {
    let (_, level, state) = level("token");
    let twice = [FaultClass::Pause, FaultClass::Pause]
        .into_iter()
        .fold(state, |state, class| state.apply(Action::Game(GameAction::Inject(class, "B".into()))));
    assert!(render(twice.clone()).contains("Fault budget exceeded"));
    assert!(!twice.game.solved.contains_key(level.name));
}

#[test]
fn the_search_provides_the_minimum_and_hints() {
    let (index, _, state) = level("token");
    let state = with_solution(index, &state);
    let Some(Solution::Breakable { faults: 1, hints }) = state.game.solution().map(|solution| (**solution).clone())
    else {
        panic!("{:?}", state.game.solution())
    };
    assert!(!render(state.clone()).contains(hints[0].english()));
    assert!(render(state.apply(Action::Game(GameAction::Hint))).contains(hints[0].english()));
    let html = render(state.apply(Action::Game(GameAction::DeclareUnbreakable)));
    assert!(html.contains("keep trying"));
}

#[test]
fn an_unbreakable_level_is_solved_by_declaring_it() {
    let (index, level, state) = level("fenced");
    let state = with_solution(index, &state);
    assert!(!render(state.clone()).contains("states explored"));
    let state = state.apply(Action::Game(GameAction::DeclareUnbreakable));
    assert!(render(state.clone()).contains("no attack exists within this budget"));
    assert_eq!(state.game.solved.get(level.name), Some(&0));
}

#[test]
fn restoring_scores_ignores_unknown_levels() {
    let mut state = State::new(Language::English);
    state.game.restore_scores([("token".into(), 1), ("nonsense".into(), 3), ("watchdog".into(), 2)].into());
    assert_eq!(state.game.solved, [("token".into(), 1), ("watchdog".into(), 2)].into());
    let html = render(state.apply(Action::Navigate("game".to_owned())));
    assert_eq!(html.matches("class=\"solved\"").count(), 2);
}

#[test]
fn every_level_opens_in_both_languages() {
    for level in LEVELS {
        for language in Language::ALL {
            let state = State::new(language).apply(Action::Navigate(format!("game/{}", level.name)));
            assert_eq!(state.route(), Some(format!("game/{}", level.name)));
            assert!(render(state).contains(level.title().in_language(language)));
        }
    }
}

#[test]
fn the_route_keeps_the_injected_faults() {
    let (_, _, state) = level("setnx");
    let state = at_step(&state, "enters").apply(Action::Game(GameAction::Inject(FaultClass::Crash, "A".into())));
    let open = |route: String| State::new(Language::English).apply(Action::Navigate(route));
    let reloaded = open(state.route().expect("a level has a route"));
    assert!(!state.loaded.scenario.faults.is_empty() && reloaded.loaded.scenario == state.loaded.scenario);
    let broken = open("game/setnx/nonsense".into());
    assert!(broken.error.is_some() && broken.game.level().is_some() && broken.loaded.scenario.faults.is_empty());
}

/// Moves the cursor to the step that three hints name, and returns the result of each button for their target.
fn follow(state: &State, level: &Level, hints: &[Text]) -> Vec<State> {
    let steps = &state.loaded.run().expect("the lock is applicable").steps;
    let step = steps.iter().position(|step| {
        let time = step.at.time.localize(Language::English);
        hints[2].english().ends_with(&format!(" {time}: {}", step.description.english()))
    });
    let Some(state) = step.map(|step| state.apply(Action::MoveCursor(Move::To(step)))) else { return Vec::new() };
    let mut results = Vec::new();
    for (class, _) in state.budget_left(level) {
        let targets = state.fault_targets(class).into_iter().filter(|name| hints[0].english().contains(&**name));
        results.extend(targets.map(|target| state.apply(Action::Game(GameAction::Inject(class, target)))));
    }
    results
}

#[test]
fn following_the_hints_with_the_buttons_solves_every_breakable_level() {
    let mut unsolved = Vec::new();
    for name in LEVELS.iter().map(|level| level.name) {
        let (index, level, state) = level(name);
        let state = with_solution(index, &state);
        let Some(Solution::Breakable { hints, .. }) = state.game.solution().map(|solution| &**solution) else {
            continue;
        };
        let results = hints.chunks(3).fold(vec![state.clone()], |states, hints| {
            states.iter().flat_map(|state| follow(state, level, hints)).collect()
        });
        if results.iter().all(|state| state.game.solved.is_empty()) {
            unsolved.push((name, hints.iter().map(|hint| hint.english().to_owned()).collect::<Vec<_>>()));
        }
    }
    assert!(unsolved.is_empty(), "{unsolved:#?}");
}
