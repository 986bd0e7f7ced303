//! The teacher's notes: answer key, commentary and advice. They have a separate URL for use on a second screen.

use locklab_core::i18n::Language;
use yew::{Html, html};

use crate::components::prose::{inline, prose};
use crate::messages::messages;
use crate::state::{Chapter, Deck, Stage};

/// Renders the notes, and highlights the section for `stage`, the part of the lesson that is being presented.
pub fn notes(language: Language, chapter: &Chapter, deck: &Deck, stage: Stage) -> Html {
    let messages = messages(language);
    let document = chapter.lesson(language);
    let current = |section: Stage| (section == stage).then_some("step");
    let variations: Vec<&str> = document.variations.iter().map(|variation| variation.conclusion.as_str()).collect();
    html! {
        <>
            <section class="intro">
                <p class="muted">{ messages.teacher_only }</p>
                <h2>{ &document.title }</h2>
                <p class="question">{ inline(&document.question) }</p>
            </section>
            <section class="card answer-key" aria-current={current(Stage::Question)}>
                <h3>{ messages.answers }</h3>
                <ol>
                    { for deck.answers.iter().map(|(answer, is_correct)| html! {
                        <li class={if *is_correct { "is-correct" } else { "is-incorrect" }}>
                            <span aria-hidden="true">{ if *is_correct { "✓ " } else { "✕ " } }</span>
                            { inline(answer.in_language(language)) }
                            <span class="visually-hidden">
                                { if *is_correct { messages.correct } else { messages.incorrect } }
                            </span>
                        </li>
                    }) }
                </ol>
            </section>
            { section(messages.for_the_teacher, &document.teacher_notes, None) }
            { section(messages.reveal, &document.reveal.conclusion, current(Stage::Reveal)) }
            { section(messages.change_one_thing, &variations.join("\n\n"), current(Stage::Variation)) }
            <p><a href={format!("#lessons/{}", chapter.stem)}>{ messages.to_the_lesson }</a></p>
        </>
    }
}

fn section(heading: &'static str, markdown: &str, current: Option<&'static str>) -> Html {
    html! {
        if !markdown.is_empty() {
            <section class="card" aria-current={current}><h3>{ heading }</h3>{ prose(markdown) }</section>
        }
    }
}
