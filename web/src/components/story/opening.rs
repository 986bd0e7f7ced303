//! The first screen: one run, with a slider for the length of its pause. Each position of the slider is a frame.

use locklab_core::checker::Property;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::teach::lesson::Story;
use locklab_core::time::Span;
use locklab_core::tr;
use yew::{Html, classes, html};

use crate::components::figure::{Frame, Placement, figure, timeline_url};
use crate::components::outcome::verdict_class;
use crate::components::prose::{inline_about, prose_about};
use crate::state::{ShownRun, opening_axis_end, opening_slides, still_options};

const CLIENTS: [&str; 2] = ["A", "B"];

pub fn view(story: &Story, language: Language) -> Html {
    let slides = opening_slides(story);
    let frames = Vec::from_iter(slides.chunks(1).map(|slide| Frame {
        loaded: &slide[0].loaded,
        options: still_options(slide, &slide[0], language).expect("the run has ended"),
    }));
    let longest = slides.len() - 1;
    let placement = Placement { prefix: "opening".into(), until: opening_axis_end(&slides), language };
    html! {
        <>
            <div class="situation">
                <h1>{ &story.title }</h1>
                { prose_about(&story.introduction, &CLIENTS) }
                { prose_about(&story.situation, &CLIENTS) }
            </div>
            <story-opening>
                { figure(&frames, &placement) }
                <label class="pause">
                    <span>{ inline_about(&tr!("Drag **A**'s pause:").localize(language), &CLIENTS) }</span>
                    <output aria-hidden="true" />
                    <input type="range" max={longest.to_string()} value={longest.to_string()} autocomplete="off" />
                </label>
                <div class="outcomes" aria-live="polite">
                    for (seconds, slide) in slides.iter().enumerate() {
                        <p class={classes!("moral", verdict_class(&slide.loaded))} hidden={seconds < longest}
                            data-pause={Span::from_secs(seconds as u64).localize(language)}
                            data-timeline={timeline_url(&slide.loaded, language)}>
                            { inline_about(outcome(slide.loaded.shown()).in_language(language), &CLIENTS) }
                        </p>
                    }
                </div>
            </story-opening>
        </>
    }
}

fn outcome(run: &ShownRun) -> Text {
    if run.report.verdict(Property::NoOversell).is_violated() {
        tr!("**Sold twice.** The lock expires and **B** gets in. **A** wakes up, and sells the same item.")
    } else if run.headline.is_lucky {
        tr!("**Sold once, by luck.** The lock expires, but **A** sells before **B** reads the stock.")
    } else {
        tr!("**Sold once.** **A** sells in time. **B** waits for the lock, and finds nothing left.")
    }
}
