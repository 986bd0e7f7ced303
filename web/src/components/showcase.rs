//! The top of the front page: one sentence, a choice of what goes wrong, and the ladder.

use locklab_core::i18n::{Language, Localize, Message};
use locklab_core::time::Span;
use locklab_core::view::{LadderRow, ResultMark};
use yew::{Callback, Html, InputEvent, Properties, classes, component, html};

use super::header::guide_url;
use super::prose::inline_about;
use crate::browser::input;
use crate::messages::messages;
use crate::state::{Action, Mishap, Showcase};

#[derive(PartialEq, Properties)]
pub struct ShowcaseProperties {
    pub language: Language,
    pub showcase: Showcase,
    pub dispatch: Callback<Action>,
}

#[component]
pub fn ShowcaseView(properties: &ShowcaseProperties) -> Html {
    let ShowcaseProperties { language, showcase, dispatch } = properties;
    let (language, messages) = (*language, messages(*language));
    let ladder = showcase.ladder();
    let mut strips: Vec<Html> =
        ladder.strips(language).into_iter().map(|svg| Html::from_html_unchecked(svg.into())).collect();
    let axis = strips.pop();
    html! {
        <section class="showcase">
            <h2>{ messages.headline }</h2>
            <div class="pills" role="group" aria-label={messages.mishaps}>
                for (mishap, name, label) in Mishap::ALL {
                    <button type="button" data-mishap={name} aria-pressed={(mishap == showcase.mishap).to_string()}
                        onclick={dispatch.reform(move |_| Action::Show(Showcase::new(mishap)))}>
                        { label.in_language(language) }
                    </button>
                }
            </div>
            <div class="card">
                <div class="story">
                    <p aria-live="polite">
                        { inline_about(showcase.story().in_language(language), &["A", "B", "C"]) }
                        { " " }<span class="muted">{ messages.showcase_lease }</span>
                    </p>
                    { length_slider(properties) }
                </div>
                for ((labels, run), strip) in Showcase::ROWS.into_iter().zip(&ladder.rows).zip(strips) {
                    { row(labels, run, strip, properties) }
                }
                <div class="ladder-axis">{ axis }</div>
                { legend(language) }
            </div>
        </section>
    }
}

/// Renders the links that lead on from the ladder.
pub fn doors(language: Language) -> Html {
    let messages = messages(language);
    html! {
        <p class="doors">
            <a href="#game">{ messages.to_game }</a>
            <a href="#design">{ messages.to_design }</a>
            <a href={guide_url("getting-started", language)}>{ messages.to_cli }</a>
        </p>
    }
}

fn length_slider(ShowcaseProperties { language, showcase, dispatch }: &ShowcaseProperties) -> Html {
    let Showcase { mishap, seconds: Some(seconds) } = *showcase else { return Html::default() };
    let oninput = dispatch.reform(move |event: InputEvent| {
        Action::Show(Showcase { mishap, seconds: input::value(&event).and_then(|value| value.parse().ok()) })
    });
    html! {
        <label>
            <span class="muted">{ messages(*language).mishap_length }</span>
            <input type="range" min="1" max={Showcase::MAX_SECONDS.to_string()} value={seconds.to_string()} {oninput} />
            <b>{ Span::from_secs(seconds).localize(*language) }</b>
        </label>
    }
}

fn row(
    (lock, name, commands): (&'static str, Message, Message),
    run: &LadderRow,
    strip: Html,
    properties: &ShowcaseProperties,
) -> Html {
    let language = properties.language;
    let tone = match run.mark {
        ResultMark::Passed => "verdict-ok",
        ResultMark::Risky | ResultMark::Unknown => "verdict-warning",
        ResultMark::Failed => "verdict-error",
    };
    html! {
        <a class={classes!("rung", tone)} data-lock={lock} href={format!("#{}/{lock}", properties.showcase.route())}>
            <b>{ name.in_language(language) }</b>
            <code>{ commands.in_language(language) }</code>
            { strip }
            <strong>{ format!("{} {}", run.mark.symbol(), run.outcome.in_language(language)) }</strong>
        </a>
    }
}

fn legend(language: Language) -> Html {
    let messages = messages(language);
    html! {
        <ul class="ladder-legend">
            <li class="is-working">{ messages.legend_working }</li>
            <li class="is-frozen">{ messages.legend_frozen }</li>
            <li class="is-waiting">{ messages.legend_waiting }</li>
            <li class="is-expiry">{ messages.legend_expiry }</li>
            <li class="is-conflict">{ messages.legend_conflict }</li>
            <li>{ messages.open_row }</li>
        </ul>
    }
}
