//! The lesson list, below the ways into the story, the game and a class.

use locklab_core::i18n::Language;
use yew::{Callback, Html, html};

use crate::components::header::{guide_url, story_url};
use crate::components::prose::inline;
use crate::components::run::open_file;
use crate::messages::messages;
use crate::state::{Action, COURSE, STORY};

pub fn list(language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    html! {
        <>
            <div class="entrances">
                <section class="card">
                    <h2>{ messages.story }</h2>
                    <p class="muted">{ messages.story_intro }</p>
                    <p class="buttons">
                        <a class="primary" href={story_url(language)}>{ messages.read_story }</a>
                        <a href={format!("#lessons/{}", STORY[0].stem)}>{ messages.to_slides }</a>
                    </p>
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
                { for (1..).zip(COURSE.iter()).map(|(number, chapter)| html! {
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
