//! The top of the front page: one sentence, a choice of what goes wrong, and the ladder.

use locklab_core::i18n::{Language, Localize};
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_core::view::{Ladder, LadderRow};
use yew::{Callback, Html, InputEvent, Properties, classes, component, html};

use super::header::{guide_url, story_url};
use super::prose::inline_about;
use crate::browser::input;
use crate::messages::messages;
use crate::state::{Action, Grade, Mishap, Rung, Showcase};

/// The widths in pixels for which the strips are laid out. The style sheet shows one of the two.
const WIDE: i64 = 700;
const NARROW: i64 = 350;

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
    let mut strips = strips(&ladder, language);
    let axis = strips.pop();
    html! {
        <section class="showcase">
            <div class="showcase-top">
                <h2>{ showcase.mishap.headline().in_language(language) }</h2>
                <a class="primary" href={story_url(language)}>{ messages.to_story }</a>
            </div>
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
                <div class="ladder-repair">
                    <p>{ inline_about(showcase.conclusion(&ladder).in_language(language), &[]) }</p>
                    <span aria-hidden="true">{ messages.record_heading }</span>
                </div>
                for ((rung, run), strip) in Rung::ALL.iter().zip(&ladder.rows).zip(strips) {
                    { row(rung, run, strip, properties) }
                }
                <div class="ladder-axis">{ axis }<small class="muted">{ messages.open_row }</small></div>
                { legend(&ladder, language) }
                <p class="ladder-answer">{ inline_about(messages.showcase_answer, &[]) }</p>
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

/// Renders the strip of each row, and last the axis.
fn strips(ladder: &Ladder, language: Language) -> Vec<Html> {
    let pairs = ladder.strips(language, WIDE).into_iter().zip(ladder.strips(language, NARROW));
    pairs.map(|(wide, narrow)| Html::from_html_unchecked((wide + &narrow).into())).collect()
}

fn row(rung: &Rung, run: &LadderRow, strip: Html, properties: &ShowcaseProperties) -> Html {
    let ShowcaseProperties { language, showcase, .. } = *properties;
    let (symbol, tone) = showcase.grade(run).style();
    let repair = (rung.lock == showcase.mishap.repaired_by()).then_some("is-repair");
    let href = format!("#{}/{}", showcase.route(), rung.lock);
    html! {
        <a class={classes!("rung", tone, repair)} data-lock={rung.lock} {href}>
            <span class="rung-name">
                <b>{ rung.name.in_language(language) }</b>
                <code>{ rung.commands.in_language(language) }</code>
            </span>
            { strip }
            <strong>{ format!("{symbol} {}", run.outcome.in_language(language)) }</strong>
            { record(rung, showcase.mishap, language) }
        </a>
    }
}

/// Renders how a row does under every mishap, so that nobody judges it by the one that is `shown`.
fn record(rung: &Rung, shown: Mishap, language: Language) -> Html {
    let count = rung.record.iter().filter(|grade| **grade == Grade::Survives).count() as u64;
    let summary = tr!("Survives {count} of the six faults", count).localize(language);
    html! {
        <span class="rung-record" role="img" aria-label={summary}>
            for ((mishap, _, label), (symbol, tone)) in Mishap::ALL.into_iter().zip(rung.record.map(Grade::style)) {
                <i class={classes!(tone, (mishap == shown).then_some("is-shown"))} title={label.in_language(language)}>
                    { symbol }
                </i>
            }
            <span>{ format!("{count}/{}", rung.record.len()) }</span>
        </span>
    }
}

fn legend(ladder: &Ladder, language: Language) -> Html {
    html! {
        <ul class="ladder-legend">
            for (image, name) in ladder.symbols() {
                <li>{ Html::from_html_unchecked(image.into()) }{ name.localize(language) }</li>
            }
        </ul>
    }
}
