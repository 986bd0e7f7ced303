//! What only the teacher sees: the right answer, both runs, and advice. It has an address of its own, for a screen of its own.

use locklab_core::i18n::Language;
use locklab_core::lesson::COURSE;
use yew::{Html, html};

use crate::components::prose::{inline, prose};
use crate::state::{Loaded, Stage};
use crate::messages::words;

/// `stage`: how far the class has come.
pub fn notes(language: Language, lesson: usize, loaded: &Loaded, stage: Stage) -> Html {
    let words = words(language);
    let Loaded { lesson: told, right } = loaded;
    let current = |stages: [Stage; 2]| stages.contains(&stage).then_some("step");
    html! {
        <>
            <section class="opening">
                <p class="quiet">{ words.teacher_only }</p>
                <h2>{ format!("{}. {}", lesson + 1, told.title) }</h2>
                <p class="question">{ inline(&told.question) }</p>
            </section>
            <section class="card answer-key" aria-current={current([Stage::Asked, Stage::Marked])}>
                <h3>{ words.answers }</h3>
                <ol>
                    { for told.answers.iter().zip(right).map(|(answer, is_right)| html! {
                        <li class={if *is_right { "is-right" } else { "is-wrong" }}>
                            <span aria-hidden="true">{ if *is_right { "✓ " } else { "✕ " } }</span>
                            { inline(&answer.text) }
                            <span class="visually-hidden">
                                { if *is_right { words.right } else { words.wrong } }
                            </span>
                        </li>
                    }) }
                </ol>
            </section>
            <section class="card">
                <h3>{ words.for_the_teacher }</h3>
                { prose(&told.teacher) }
            </section>
            <section class="card" aria-current={current([Stage::Revealed, Stage::Explained])}>
                <h3>{ words.reveal }</h3>
                { prose(&told.reveal.text) }
            </section>
            <section class="card" aria-current={current([Stage::Changed, Stage::Concluded])}>
                <h3>{ words.change_one_thing }</h3>
                { prose(&told.change.text) }
            </section>
            <p><a href={format!("#lessons/{}", COURSE[lesson])}>{ words.to_the_lesson }</a></p>
        </>
    }
}
