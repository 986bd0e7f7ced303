//! A game level: its goal, timeline, fault buttons and score.
//!
//! The player wins by injecting faults that violate the level's goal property, or by correctly declaring the level
//! unbreakable. A worker finds the level's [`Solution`] in the background.

use locklab_core::i18n::Localize;
use locklab_core::simulator::FaultClass;
use locklab_core::teach::game::{Attempt, AttemptError, LEVELS, Level};
use yew::{Callback, Html, Properties, classes, component, html, use_effect_with, use_memo};

use crate::browser;
use crate::components::machine_state::MachineState;
use crate::components::playback::Playback;
use crate::components::prose::typeset;
use crate::components::run::{Code, Explanation, fault_description};
use crate::messages::{fault_name, messages};
use crate::state::{Action, GameAction, State};
use crate::worker::Solution;

#[derive(PartialEq, Properties)]
pub struct LevelProperties {
    pub state: State,
    pub level: &'static Level,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn LevelView(properties: &LevelProperties) -> Html {
    let LevelProperties { state, level, dispatch } = properties;
    let language = state.language;
    let messages = messages(language);
    let (loaded, cursor) = (state.loaded.clone(), state.cursor.clone());
    // Scoring runs the scenario, so avoid repeating it on every render.
    let attempt = use_memo((level.name, loaded.clone()), |(_, loaded)| level.attempt(&loaded.scenario));
    // On a small screen the result may be out of view, so scroll to it when the player wins.
    use_effect_with(matches!(&*attempt, Ok(attempt) if attempt.violates_goal), |violates_goal| {
        if *violates_goal {
            browser::dom::reveal_bottom(".fault-panel .verdict");
        }
    });
    let (faults, is_solved) = (loaded.scenario.faults.len(), state.game.solved.contains_key(level.name));
    let step = loaded.run().ok().and_then(|run| run.steps.get(cursor.step));
    html! {
        <>
            <nav class="lesson-nav" aria-label={messages.game}><a href="#game">{ messages.all_levels }</a></nav>
            <section class="intro">
                <h2>
                    { level.title().in_language(language) }{ " " }<span class="muted mono">{ &*level.lock().name }</span>
                </h2>
                <p class="question">{ typeset(level.description().in_language(language)) }</p>
                <p>
                    <span class="muted">{ messages.goal }{ " " }</span>
                    <strong>{ level.goal().title().in_language(language) }</strong>
                    <span class="muted">{ " · " }{ level.goal().description().in_language(language) }</span>
                </p>
            </section>
            <section class="card timeline-card" aria-label={messages.timeline}>
                <div><Playback state={state.clone()} dispatch={dispatch.clone()} /></div>
                <MachineState {language} loaded={loaded.clone()} cursor={cursor.clone()} />
            </section>
            <div class="state-panels">
                <section class="card fault-panel">
                    <h3>{ messages.inject_fault }</h3>
                    <p class="muted">{ messages.inject_hint }</p>
                    <p class="trigger">
                        <strong>{ cursor.at.localize(language) }</strong>
                        { " " }{ step.map(|step| step.description.in_language(language).to_owned()) }
                        { " " }<code class="muted">{ state.trigger_at_cursor() }</code>
                    </p>
                    <div class="inject-buttons">
                        { for state.budget_left(level).into_iter()
                            .map(|(class, remaining)| fault_buttons(properties, class, remaining)) }
                    </div>
                    { score(properties, &attempt) }
                    if faults > 0 {
                        <ol class="fault-list">
                            { for (1..=faults).map(|number| html! {
                                <li>
                                    { fault_description(number, &loaded, language) }
                                    <button type="button" onclick={dispatch.reform(move |_| Action::RemoveFault(number))}
                                        aria-label={format!("{} {number}", messages.delete)}>
                                        { "×" }
                                    </button>
                                </li>
                            }) }
                        </ol>
                    }
                    <p class="level-actions">
                        <button type="button" class="restart"
                            onclick={dispatch.reform(|_| Action::Game(GameAction::Restart))}>
                            { messages.start_again }
                        </button>
                        { hint_button(properties) }
                        <button type="button" class="declare-unbreakable" disabled={state.game.declared_unbreakable}
                            onclick={dispatch.reform(|_| Action::Game(GameAction::DeclareUnbreakable))}>
                            { messages.cannot_be_broken }
                        </button>
                    </p>
                    { hints(properties) }
                </section>
                // Hide the lock's summary until the level is solved, because it would give away the weakness.
                <Code {language} loaded={loaded.clone()} {cursor} hides_summary={!is_solved} />
            </div>
            <Explanation {language} {loaded} dispatch={dispatch.clone()} />
        </>
    }
}

/// Renders the result of the attempt and the minimum number of faults needed.
fn score(properties: &LevelProperties, attempt: &Result<Attempt, AttemptError>) -> Html {
    let LevelProperties { state, level, .. } = properties;
    let messages = messages(state.language);
    let violates_goal = attempt.as_ref().is_ok_and(|attempt| attempt.violates_goal);
    // `None` while the worker is still searching the level.
    let solution = state.game.solution().map(|solution| &**solution);
    let declared_unbreakable = state.game.declared_unbreakable;
    let status = match (attempt, solution, declared_unbreakable) {
        (Err(_), ..) => messages.over_budget,
        (Ok(_), Some(Solution::Unbreakable { .. }), true) => messages.unbreakable_correct,
        (Ok(_), Some(Solution::Breakable { .. }), true) if !violates_goal => messages.unbreakable_incorrect,
        (Ok(_), None, true) if !violates_goal => messages.still_searching,
        (Ok(attempt), ..) if attempt.violates_goal => messages.you_broke_it,
        _ => messages.not_broken_yet,
    };
    let is_unbreakable = matches!(solution, Some(Solution::Unbreakable { .. }));
    let is_won = violates_goal || (is_unbreakable && declared_unbreakable);
    let minimum = match solution {
        None => messages.still_searching.to_owned(),
        Some(Solution::Breakable { faults, .. }) => format!("{}: {faults}", messages.minimum_faults),
        Some(Solution::Unbreakable { states }) if declared_unbreakable => {
            format!("{}: {states}", messages.states_searched)
        }
        // Do not reveal that the level is unbreakable before the player has said so.
        Some(Solution::Unbreakable { .. }) => format!("{}: ?", messages.minimum_faults),
    };
    let next = LEVELS.iter().position(|other| other.name == level.name).and_then(|index| LEVELS.get(index + 1));
    let next = if state.game.solved.contains_key(level.name) { next } else { None };
    html! {
        <div class={classes!("verdict", is_won.then_some("is-solved verdict-ok"))}>
            <p class="outcome" role="status">{ status }</p>
            <p class="score">
                <span class="muted">
                    { format!("{}: {}", messages.faults_used, state.loaded.scenario.faults.len()) }
                </span>
                <span class="muted">{ " · " }{ minimum }</span>
                if let Some(next) = next {
                    { " " }
                    <a class="next-level" href={format!("#game/{}", next.name)}>{ messages.next_level }</a>
                }
            </p>
        </div>
    }
}

fn fault_buttons(properties: &LevelProperties, class: FaultClass, remaining: u8) -> Html {
    let LevelProperties { state, dispatch, .. } = properties;
    html! {
        <fieldset disabled={remaining == 0}>
            <legend>
                { fault_name(class, state.language) }{ " " }<span class="muted">{ format!("× {remaining}") }</span>
            </legend>
            { for state.fault_targets(class).into_iter().map(|target| {
                let name = target.clone();
                html! {
                    <button type="button" class="inject"
                        onclick={dispatch.reform(move |_| Action::Game(GameAction::Inject(class, name.clone())))}>
                        { target }
                    </button>
                }
            }) }
        </fieldset>
    }
}

fn hint_button(properties: &LevelProperties) -> Html {
    let LevelProperties { state, dispatch, .. } = properties;
    let messages = messages(state.language);
    let has_more = match state.game.solution().map(|solution| &**solution) {
        Some(Solution::Breakable { hints, .. }) => state.game.hints_shown < hints.len(),
        _ => false,
    };
    html! {
        <button type="button" class="hint" disabled={!has_more}
            onclick={dispatch.reform(|_| Action::Game(GameAction::Hint))}>
            { messages.hint }
        </button>
    }
}

fn hints(properties: &LevelProperties) -> Html {
    let state = &properties.state;
    let Some(Solution::Breakable { hints, .. }) = state.game.solution().map(|solution| &**solution) else {
        return Html::default();
    };
    html! {
        <ul class="hints" aria-live="polite">
            { for hints.iter().take(state.game.hints_shown).map(|hint| html! {
                <li>{ hint.in_language(state.language) }</li>
            }) }
        </ul>
    }
}
