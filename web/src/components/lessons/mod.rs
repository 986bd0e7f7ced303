//! The lessons view: the list, a lesson or the teacher's notes.

mod lesson;
mod list;
mod notes;

use yew::{Callback, Html, classes, html};

use self::lesson::LessonView;
use self::list::list;
use self::notes::notes;
use super::run::error_message;
use crate::messages::messages;
use crate::state::{Action, State};

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let lessons = &state.lessons;
    let messages = messages(state.language);
    let Some(lesson) = lessons.lesson else {
        return html! { <main key="lessons" class="lessons">{ list(state.language, lessons) }</main> };
    };
    html! {
        <main key="lesson" class={classes!("lessons", lessons.uses_large_text.then_some("large"))}>
            { match lessons.current(state.language) {
                None => match lessons.error(state.language) {
                    Some(error) => html! { <div role="alert">{ error_message(error, state.language) }</div> },
                    None => html! { <p class="muted" role="status">{ messages.loading }</p> },
                },
                Some(content) if lessons.shows_notes => notes(state.language, lesson, content, lessons.stage),
                Some(content) => html! {
                    <LessonView state={state.clone()} {lesson} content={content.clone()} dispatch={dispatch.clone()} />
                },
            } }
        </main>
    }
}
