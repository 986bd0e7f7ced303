//! The main story: the path of stops, and what the current stop shows.

use locklab_core::i18n::Language;
use locklab_core::teach::story::{STORY, Stop};
use yew::{Callback, Html, classes, html};

use super::changes_banner;
use crate::components::prose::typeset;
use crate::messages::messages;
use crate::state::{Action, LoadedRun};

pub fn path(loaded: &LoadedRun, language: Language, dispatch: &Callback<Action>) -> Html {
    html! {
        <nav class="story" aria-label={messages(language).story}>
            { for STORY.iter().map(|stop| html! {
                <button type="button" data-stop={stop.name.english()} title={stop.problem.in_language(language)}
                    aria-current={(loaded.stop() == Some(stop)).then_some("step")}
                    onclick={dispatch.reform(move |_| Action::SelectStop(stop))}>
                    <b>{ stop.name.in_language(language) }</b>
                    <span class="idea">{ " " }{ stop.idea.in_language(language) }</span>
                </button>
            }) }
        </nav>
    }
}

/// Renders what goes wrong or what the fix achieves. Outside the story, renders the scenario's question.
pub fn narration(loaded: &LoadedRun, language: Language, dispatch: &Callback<Action>) -> Html {
    let stop = loaded.stop();
    let text = match stop {
        Some(Stop { lock, problem, .. }) if *lock == loaded.lock => problem,
        Some(Stop { fix: Some(fix), .. }) if fix.lock == loaded.lock => &fix.result,
        _ => &loaded.scenario.question,
    };
    html! {
        <div class="narration">
            // The text may be false after a change. It then stays as a hidden spacer, so that no slider moves.
            <div class="sentence-box">
                <p class={classes!("question", loaded.is_changed().then_some("is-stale"))}>
                    { typeset(text.in_language(language)) }
                    if let Some(stop) = stop {
                        { " " }<a href={format!("#lessons/{}", stop.lesson)}>{ messages(language).lesson }</a>
                    }
                </p>
                { changes_banner(loaded, language, dispatch) }
            </div>
            { stop.map(|stop| onward_button(stop, loaded, language, dispatch)) }
        </div>
    }
}

/// Renders the button that applies the fix, then leads to the next stop, and finally to the comparison.
fn onward_button(stop: &'static Stop, loaded: &LoadedRun, language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    let next = STORY.iter().skip_while(|other| *other != stop).nth(1);
    let (class, label, action) = match (stop.fix.as_ref().filter(|fix| fix.lock != loaded.lock), next) {
        (Some(fix), _) => ("primary apply-fix", fix.action.in_language(language).to_owned(), Action::ApplyFix(fix)),
        (None, Some(next)) => (
            "primary next-stop",
            format!("{} {} →", messages.next_stop, next.name.in_language(language)),
            Action::SelectStop(next),
        ),
        (None, None) => return html! { <a class="primary" href="#matrix">{ messages.matrix_title }{ " →" }</a> },
    };
    html! { <button type="button" {class} onclick={dispatch.reform(move |_| action.clone())}>{ label }</button> }
}
