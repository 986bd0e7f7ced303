//! The lesson list, below the ways into the tour, the game and a class.

use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::components::header::guide_url;
use crate::components::prose::inline;
use crate::components::run::open_file;
use crate::messages::messages;
use crate::state::{Action, COURSE};

pub fn list(language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    html! {
        <>
            <div class="entrances">
                <section class="card">
                    <h2>{ messages.tour }</h2>
                    <p class="muted">{ messages.tour_intro }</p>
                    <p class="buttons"><a class="primary" href="#tour">{ messages.start_tour }</a></p>
                </section>
                <section class="card">
                    <h2>{ messages.game }</h2>
                    <p class="muted">{ messages.game_intro }</p>
                    <p class="buttons"><a class="primary" href="#game">{ messages.choose_level }</a></p>
                </section>
                <section class="card">
                    <h2>{ messages.teach }</h2>
                    <p><a href={guide_url("teaching", language)}>{ messages.teaching_guide }</a></p>
                    <p><a class="single-file" href="./locklab.html" download="locklab.html">{ messages.single_file }</a></p>
                    <p class="buttons">{ open_file(language, None, dispatch) }</p>
                </section>
            </div>
            <section>
                <h2>{ messages.course }</h2>
                <p class="question">{ messages.course_intro }</p>
            </section>
            <ol class="course">
                { for COURSE.iter().enumerate().map(|(number, chapter)| html! {
                    <li>
                        <a class="card" href={format!("#lessons/{}", chapter.stem)}>
                            <span class="number" aria-hidden="true">{ number }</span>
                            <strong>{ &chapter.lesson(language).title }</strong>
                            <span class="muted">{ inline(&chapter.lesson(language).summary) }</span>
                        </a>
                    </li>
                }) }
            </ol>
        </>
    }
}
