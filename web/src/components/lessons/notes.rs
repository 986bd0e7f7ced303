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
            <section class="card">
                <h3>{ messages.for_the_teacher }</h3>
                { prose(&document.teacher_notes) }
            </section>
            <section class="card" aria-current={current(Stage::Reveal)}>
                <h3>{ messages.reveal }</h3>
                { prose(&document.reveal.conclusion) }
            </section>
            <section class="card" aria-current={current(Stage::Variation)}>
                <h3>{ messages.change_one_thing }</h3>
                { for document.variations.iter().map(|variation| prose(&variation.conclusion)) }
            </section>
            <p><a href={format!("#lessons/{}", chapter.stem)}>{ messages.to_the_lesson }</a></p>
        </>
    }
}
