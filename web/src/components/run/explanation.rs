//! Why it broke, or what it withstood, as a chain of sentences; and what to take home.

use std::rc::Rc;

use locklab_core::i18n::Language;
use yew::{Html, Properties, component, html};

use crate::components::prose::typeset;
use crate::state::Played;
use crate::messages::words;

#[derive(PartialEq, Properties)]
pub struct StoryProperties {
    pub language: Language,
    pub played: Rc<Played>,
    /// Whether it says what to take home; a lesson of the course says that itself, and later.
    #[prop_or(true)]
    pub with_lesson: bool,
}

#[component]
pub fn Story(properties: &StoryProperties) -> Html {
    let StoryProperties { language, played, with_lesson } = properties;
    let Ok(run) = played.run() else { return Html::default() };
    let words = words(*language);
    let lesson =
        Some(played.scenario.lesson.in_language(*language)).filter(|lesson| *with_lesson && !lesson.is_empty());
    if locklab_core::explain::explain(&run.history, &run.report).is_empty() && lesson.is_none() {
        return Html::default();
    }
    html! {
        <section class="card story">
            if !locklab_core::explain::explain(&run.history, &run.report).is_empty() {
                <h3>{ words.why }</h3>
                <ol class="cause">
                    { for locklab_core::explain::explain(&run.history, &run.report).iter().map(|said| html! { <li>{ typeset(said.in_language(*language)) }</li> }) }
                </ol>
            }
            if let Some(lesson) = lesson {
                <h3>{ words.take_home }</h3>
                <p class="lesson">{ typeset(lesson) }</p>
            }
        </section>
    }
}
