//! The lesson list.

use locklab_core::i18n::Language;
use locklab_core::teach::lesson::COURSE;
use yew::{Html, html};

use crate::components::prose::inline;
use crate::messages::messages;
use crate::state::LessonsState;

pub fn list(language: Language, lessons: &LessonsState) -> Html {
    let messages = messages(language);
    html! {
        <>
            <section class="intro">
                <h2>{ messages.course }</h2>
                <p class="question">{ messages.course_intro }</p>
            </section>
            <ol class="course">
                { for COURSE.iter().enumerate().map(|(index, stem)| {
                    let content = lessons.content(index, language);
                    let (title, question) = match content {
                        Some(content) => (content.lesson.title.clone(), content.lesson.question.clone()),
                        None => (format!("{} {}", messages.lesson, index + 1), String::new()),
                    };
                    html! {
                        <li>
                            <a class="card" href={format!("#lessons/{stem}")}>
                                <span class="number" aria-hidden="true">{ index + 1 }</span>
                                <strong>{ title }</strong>
                                <span class="muted">{ inline(&question) }</span>
                            </a>
                        </li>
                    }
                }) }
            </ol>
        </>
    }
}
