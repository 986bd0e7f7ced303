//! The level list.

use locklab_core::i18n::Language;
use locklab_core::teach::game::LEVELS;
use yew::{Html, html};

use crate::components::prose::inline;
use crate::messages::messages;
use crate::state::Game;

pub fn levels(language: Language, game: &Game) -> Html {
    let messages = messages(language);
    html! {
        <>
            <section class="intro">
                <h2>{ messages.game }</h2>
                <p class="question">{ messages.game_intro }</p>
            </section>
            <ol class="course">
                { for LEVELS.iter().enumerate().map(|(index, level)| {
                    let is_solved = game.solved.contains(level.name);
                    html! {
                        <li>
                            <a class="card" href={format!("#game/{}", level.name)}>
                                <span class="number" aria-hidden="true">{ index + 1 }</span>
                                <strong>
                                    { level.title.in_language(language) }
                                    if is_solved {
                                        <span class="solved">{ format!(" ✓ {}", messages.solved) }</span>
                                    }
                                </strong>
                                <span class="muted">{ inline(level.description.in_language(language)) }</span>
                            </a>
                        </li>
                    }
                }) }
            </ol>
        </>
    }
}
