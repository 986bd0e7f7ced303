//! A lesson: the question, the run, a variation of the run and the key points.

use std::rc::Rc;

use locklab_core::teach::lesson::COURSE;
use yew::{Callback, Html, Properties, classes, component, html};

use crate::components::playback::Playback;
use crate::components::prose::{inline, prose};
use crate::components::run::{Explanation, Outcome};
use crate::messages::messages;
use crate::state::{Action, LessonAction, LessonContent, Stage, State};

#[derive(PartialEq, Properties)]
pub struct LessonViewProperties {
    pub state: State,
    pub lesson: usize,
    pub content: Rc<LessonContent>,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn LessonView(properties: &LessonViewProperties) -> Html {
    let LessonViewProperties { state, lesson, content, dispatch } = properties;
    let messages = messages(state.language);
    let stem = COURSE[*lesson];
    let document = &content.lesson;
    let progress = &state.lessons;
    let on_click = |action: LessonAction| dispatch.reform(move |_| Action::Lesson(action.clone()));
    html! {
        <>
            <nav class="lesson-nav" aria-label={messages.course}>
                <a href="#lessons">{ messages.all_lessons }</a>
                <span class="muted keys">{ messages.lesson_keys }</span>
                <button type="button" class="enlarge" aria-pressed={progress.uses_large_text.to_string()}
                    onclick={on_click(LessonAction::ToggleLargeText)}>
                    { messages.enlarge }
                </button>
                <a class="notes-link" href={format!("#lessons/{stem}/notes")} target="_blank" rel="noopener">
                    { messages.teachers_notes }
                </a>
            </nav>
            <section class="intro">
                <h2>{ format!("{}. {}", lesson + 1, document.title) }</h2>
                { prose(&document.introduction) }
            </section>
            { quiz(properties) }
            if progress.stage > Stage::Question {
                { lesson_run(properties) }
            }
            if progress.stage >= Stage::Variation {
                <section class="card key-points">
                    <h3>{ messages.key_point }</h3>
                    <ul>{ for document.key_points.iter().map(|sentence| html! { <li>{ inline(sentence) }</li> }) }</ul>
                </section>
                if let Some(next) = COURSE.get(lesson + 1) {
                    <p><a class="primary next-lesson" href={format!("#lessons/{next}")}>{ messages.next_lesson }</a></p>
                }
            }
        </>
    }
}

/// Renders the multiple-choice question. After the reveal, each answer is marked.
fn quiz(properties: &LessonViewProperties) -> Html {
    let LessonViewProperties { state, content, dispatch, .. } = properties;
    let messages = messages(state.language);
    let progress = &state.lessons;
    let is_open = progress.stage == Stage::Question;
    html! {
        <section class="card quiz">
            <h3>{ messages.question }</h3>
            <p class="prompt">{ inline(&content.lesson.question) }</p>
            <fieldset disabled={!is_open}>
                <legend class="muted">{ messages.predict }</legend>
                { for content.lesson.answers.iter().zip(&content.correct).enumerate().map(|(index, (answer, correct))| {
                    let verdict = (!is_open).then_some(*correct);
                    let is_selected = progress.selected_answer == Some(index);
                    let class = match verdict {
                        None => None,
                        Some(true) => Some("is-correct"),
                        Some(false) => Some("is-incorrect"),
                    };
                    html! {
                        <label class={classes!("answer", class, is_selected.then_some("is-selected"))}>
                            <input type="radio" name="answer" checked={is_selected}
                                onchange={dispatch.reform(move |_| Action::Lesson(LessonAction::SelectAnswer(index)))} />
                            <span>{ inline(&answer.text) }</span>
                            if let Some(correct) = verdict {
                                <span class="mark">
                                    { if correct { format!("✓ {}", messages.correct) }
                                        else { format!("✕ {}", messages.incorrect) } }
                                </span>
                            }
                        </label>
                    }
                }) }
            </fieldset>
            if is_open {
                <button type="button" class="primary reveal" disabled={progress.selected_answer.is_none()}
                    onclick={dispatch.reform(|_| Action::Lesson(LessonAction::Next))}>
                    { messages.reveal }
                </button>
            }
        </section>
    }
}

/// Renders the run for the current stage, with its commentary.
fn lesson_run(properties: &LessonViewProperties) -> Html {
    let LessonViewProperties { state, content, dispatch, .. } = properties;
    let messages = messages(state.language);
    let language = state.language;
    let loaded = state.loaded.clone();
    let is_variation = state.lessons.stage >= Stage::Variation;
    let section = if is_variation { &content.lesson.variation } else { &content.lesson.reveal };
    let stage_button = |stage: Stage, label: &'static str| {
        let is_shown = is_variation == (stage == Stage::Variation);
        html! {
            <button type="button" aria-pressed={is_shown.to_string()} disabled={is_shown}
                onclick={dispatch.reform(move |_| Action::Lesson(LessonAction::GoTo(stage)))}>
                { label }
            </button>
        }
    };
    html! {
        <>
            <div class="stages" role="group" aria-label={messages.timeline}>
                { stage_button(Stage::Run, messages.original_run) }
                { stage_button(Stage::Variation, messages.change_one_thing) }
            </div>
            <section class="card timeline-card" aria-label={messages.timeline}>
                <Outcome {language} loaded={loaded.clone()} dispatch={dispatch.clone()} />
                <Playback state={state.clone()} dispatch={dispatch.clone()} />
            </section>
            <section class="commentary">
                { prose(&section.text) }
                <p><a href={format!("#{}", state.permalink().unwrap_or_default())}>{ messages.open_timeline }</a></p>
            </section>
            <Explanation {language} {loaded} dispatch={dispatch.clone()} show_key_point=false />
            // Repeated here so that the user need not scroll back up.
            if !is_variation {
                <p>
                    <button type="button" class="primary continue"
                        onclick={dispatch.reform(|_| Action::Lesson(LessonAction::GoTo(Stage::Variation)))}>
                        { messages.change_one_thing }
                    </button>
                </p>
            }
        </>
    }
}
