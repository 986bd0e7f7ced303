//! The lesson list.

use locklab_core::i18n::Language;
use yew::{Html, html};

use crate::components::prose::inline;
use crate::messages::messages;
use crate::state::COURSE;

pub fn list(language: Language) -> Html {
    let messages = messages(language);
    html! {
        <>
            <section class="intro">
                <h2>{ messages.course }</h2>
                <p class="question">{ messages.course_intro }</p>
                <p><a class="primary" href="#tour">{ messages.start_tour }</a></p>
            </section>
            <ol class="course">
                { for COURSE.iter().enumerate().map(|(number, chapter)| html! {
                    <li>
                        <a class="card" href={format!("#lessons/{}", chapter.stem)}>
                            <span class="number" aria-hidden="true">{ number }</span>
                            <strong>{ &chapter.lesson(language).title }</strong>
                            <span class="muted">{ inline(&chapter.lesson(language).question) }</span>
                        </a>
                    </li>
                }) }
            </ol>
        </>
    }
}
