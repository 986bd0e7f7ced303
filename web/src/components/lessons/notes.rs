//! The teacher's notes: answer key, commentary and advice. They have a separate URL for use on a second screen.

use locklab_core::i18n::Language;
use locklab_core::teach::lesson::COURSE;
use yew::{Html, html};

use crate::components::prose::{inline, prose};
use crate::messages::messages;
use crate::state::{LessonContent, Stage};

/// Renders the notes and highlights the section for `stage`.
pub fn notes(language: Language, lesson: usize, content: &LessonContent, stage: Stage) -> Html {
    let messages = messages(language);
    let LessonContent { lesson: document, correct } = content;
    let current = |stages: [Stage; 2]| stages.contains(&stage).then_some("step");
    html! {
        <>
            <section class="intro">
                <p class="muted">{ messages.teacher_only }</p>
                <h2>{ format!("{}. {}", lesson + 1, document.title) }</h2>
                <p class="question">{ inline(&document.question) }</p>
            </section>
            <section class="card answer-key" aria-current={current([Stage::Question, Stage::Answer])}>
                <h3>{ messages.answers }</h3>
                <ol>
                    { for document.answers.iter().zip(correct).map(|(answer, is_correct)| html! {
                        <li class={if *is_correct { "is-correct" } else { "is-incorrect" }}>
                            <span aria-hidden="true">{ if *is_correct { "✓ " } else { "✕ " } }</span>
                            { inline(&answer.text) }
                            <span class="visually-hidden">
                                { if *is_correct { messages.correct } else { messages.incorrect } }
                            </span>
                        </li>
                    }) }
                </ol>
            </section>
            <section class="card">
                <h3>{ messages.for_the_teacher }</h3>
                { prose(&document.teacher_notes) }
            </section>
            <section class="card" aria-current={current([Stage::Run, Stage::Explanation])}>
                <h3>{ messages.reveal }</h3>
                { prose(&document.reveal.text) }
            </section>
            <section class="card" aria-current={current([Stage::Variation, Stage::KeyPoints])}>
                <h3>{ messages.change_one_thing }</h3>
                { prose(&document.variation.text) }
            </section>
            <p><a href={format!("#lessons/{}", COURSE[lesson])}>{ messages.to_the_lesson }</a></p>
        </>
    }
}
