//! The course: its list, a lesson as a class sees it, and the notes that only its teacher sees.

mod lesson;
mod list;
mod notes;

use yew::{Callback, Html, classes, html};

use self::lesson::LessonView;
use self::list::list;
use self::notes::notes;
use crate::state::{Action, State};
use crate::messages::words;

pub fn view(state: &State, dispatch: &Callback<Action>) -> Html {
    let class = &state.class;
    let words = words(state.language);
    let Some(lesson) = class.lesson else {
        return html! { <main key="lessons" class="lessons">{ list(state.language, class) }</main> };
    };
    html! {
        <main key="lesson" class={classes!("lessons", class.large.then_some("large"))}>
            { match class.open(state.language) {
                None => html! { <p class="quiet" role="status">{ words.loading }</p> },
                Some(loaded) if class.notes => notes(state.language, lesson, loaded, class.stage),
                Some(loaded) => html! {
                    <LessonView state={state.clone()} {lesson} loaded={loaded.clone()} dispatch={dispatch.clone()} />
                },
            } }
        </main>
    }
}
