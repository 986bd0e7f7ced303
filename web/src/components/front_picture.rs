//! The top of the front page: one large picture that plays, and the scoreboard that chooses it.
//!
//! `cargo xtask web` also renders it for each cell, so that choosing works while the module loads.

use std::rc::Rc;

use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::time::Span;
use yew::{Callback, Html, InputEvent, Properties, classes, component, html};

use super::figure::{Frame, Placement, linked_figure};
use super::header::story_url;
use super::prose::inline_about;
use super::scoreboard::{scoreboard, show};
use super::select::Select;
use crate::browser::input;
use crate::messages::messages;
use crate::state::{Action, FaultPreset, LockPreset, Showcase, Slide, mark_style, still_options};

/// Properties of [`FrontPicture`].
#[derive(PartialEq, Properties)]
pub struct FrontPictureProperties {
    /// The language.
    pub language: Language,
    /// The lock and the fault.
    pub showcase: Showcase,
    /// Receives the visitor's choices.
    pub dispatch: Callback<Action>,
}

/// Renders the headline, the picture and the scoreboard.
#[component]
pub fn FrontPicture(FrontPictureProperties { language, showcase, dispatch }: &FrontPictureProperties) -> Html {
    let (language, messages, showcase) = (*language, messages(*language), *showcase);
    let (lock_preset, row) = (showcase.lock_preset(), showcase.row());
    let (symbol, tone) = mark_style(row.mark);
    html! {
        <section class="front-top">
            <div class="showcase-top">
                <div>
                    <p class="about">{ messages.about }</p>
                    <h2>{ showcase.fault_preset.headline().in_language(language) }</h2>
                </div>
                <a class="primary" href={story_url(language)}>{ messages.to_story }</a>
            </div>
            <div class="card front-picture">
                { menus(showcase, language, dispatch) }
                <p>
                    <b>{ lock_preset.name.in_language(language) }</b>{ " " }
                    <code>{ lock_preset.commands.in_language(language) }</code><br />
                    { inline_about(showcase.story().in_language(language), &["A", "B", "C"]) }
                </p>
                // A list has keys, and a new key makes a new element, which plays from the start.
                <div>{ for [picture(showcase, language)] }</div>
                <div class="story">
                    <strong class={classes!("moral", tone)} aria-live="polite">
                        { format!("{symbol} {}", row.outcome.localize(language)) }
                    </strong>
                    { showcase.has_length().then(|| length_slider(showcase, language, dispatch)) }
                </div>
            </div>
            { scoreboard(showcase, language, dispatch) }
        </section>
    }
}

/// Renders the menus that choose the picture on a phone.
fn menus(shown: Showcase, language: Language, dispatch: &Callback<Action>) -> Html {
    let messages = messages(language);
    let on_select =
        dispatch.reform(move |name: String| show(Showcase::cells().find(|it| it.cell() == name).unwrap_or(shown)));
    html! {
        <p class="front-menus">
            <Select name="front-lock" label={messages.lock} value={shown.cell()} on_select={on_select.clone()}>
                for lock_preset in LockPreset::ALL {
                    <option value={Showcase { lock: lock_preset.lock, ..shown }.cell()} selected={lock_preset.lock == shown.lock}>
                        { lock_preset.name.in_language(language) }{ " " }{ lock_preset.commands.in_language(language) }
                    </option>
                }
            </Select>
            <Select name="front-fault" label={messages.fault_presets} value={shown.cell()} {on_select}>
                for (fault_preset, _, label) in FaultPreset::ALL {
                    <option value={Showcase { fault_preset, ..shown }.cell()} selected={fault_preset == shown.fault_preset}>
                        { label.in_language(language) }
                    </option>
                }
            </Select>
        </p>
    }
}

fn picture(showcase: Showcase, language: Language) -> Html {
    let loaded = Rc::new(showcase.run());
    let slides = [Slide::verdict(&loaded, loaded.shown(), Text::default())];
    let options = still_options(&slides, &slides[0], language).expect("the run has ended");
    let until = loaded.shown().scene.axis_end().max(loaded.shown().scene.end + Span::from_secs(2));
    let placement = Placement { prefix: "front".into(), until, language };
    let link = format!("#{}/{}", showcase.route(), showcase.lock);
    // While the slider moves, the visitor wants the result at once.
    let plays = showcase.length == Showcase::new(showcase.fault_preset).length;
    html! {
        <front-picture key={format!("{} {}", showcase.route(), language.tag())} data-plays={plays.to_string()}>
            { linked_figure(&[Frame { loaded: &loaded, options }], &placement, link) }
        </front-picture>
    }
}

/// Renders the slider for the length of the fault, if it has one.
pub fn length_slider(showcase: Showcase, language: Language, dispatch: &Callback<Action>) -> Html {
    let Some(length) = showcase.length else { return Html::default() };
    let [min, step, max, value] =
        [showcase.min_length(), Showcase::STEP, Showcase::MAX_LENGTH, length].map(Showcase::seconds);
    let oninput = dispatch.reform(move |event: InputEvent| {
        Action::Show(showcase.with_seconds(&input::value(&event).unwrap_or_default()))
    });
    html! {
        <label>
            <span class="muted">{ messages(language).fault_length }</span>
            <input type="range" {min} {step} {max} {value} {oninput} />
            <b>{ length.localize(language) }</b>
        </label>
    }
}
