//! A picture of the article, with a frame for each slide of its run.

use locklab_core::checker::Property;
use locklab_core::i18n::Language;
use locklab_core::time::Time;
use locklab_core::view::svg::{Options, Spacing};
use serde_json::{Value, json};
use similar::{Algorithm, DiffTag, capture_diff_slices};
use yew::{Html, html};

use crate::messages::messages;
use crate::state::{Slide, Viewport, still_options};

/// The class and the width in pixels of each drawing. The style sheet shows the one that suits the screen.
const WIDTHS: [(&str, u32); 2] = [("laptop", 600), ("phone", 390)];

/// What a picture must know about the rest of the article.
pub struct Placement {
    /// Makes its ids unique.
    pub prefix: String,
    /// The end of its time axis.
    pub until: Time,
    pub language: Language,
}

pub fn figure(slides: &[Slide], placement: &Placement) -> Html {
    let messages = messages(placement.language);
    html! {
        <figure>
            { for WIDTHS.map(|size| drawing(slides, size, placement)) }
            if slides.len() > 1 {
                <figcaption>
                    <button type="button" data-step="-1" aria-label={messages.previous_slide}>{ "‹" }</button>
                    <button type="button" data-step="1" aria-label={messages.next_slide}>{ "›" }</button>
                    <output></output>
                </figcaption>
            }
        </figure>
    }
}

/// Renders the last frame, followed by the others as JSON, from last to first.
fn drawing(slides: &[Slide], (class, width): (&'static str, u32), placement: &Placement) -> Html {
    let run = slides[0].loaded.run().expect("the deck has checked it");
    // What happens to the data has a badge, and the text explains an overlap. That leaves only these to a caption.
    let captions =
        run.report.violated().any(|property| matches!(property, Property::NoDeadlock | Property::NoWastedWork));
    let frame = |count: usize| {
        let options = still_options(&slides[..count], placement.language).expect("the run has started");
        let options = Options {
            width,
            captions,
            spacing: Spacing::Roomy,
            prefix: format!("{}-{width}-", placement.prefix),
            ..options
        };
        run.timeline(&options, Some(placement.until), Viewport::default())
    };
    let frames: Vec<String> = (1..=slides.len()).rev().map(frame).collect();
    let deltas = Value::from_iter(frames.windows(2).map(|pair| delta(&pair[0], &pair[1])));
    let markup =
        format!("<div class=\"{class}\">{}</div><script type=\"application/json\">{deltas}</script>\n", frames[0]);
    Html::from_html_unchecked(markup.into())
}

/// Lists the lines of `new`. A stretch that `old` has too is only its range there: `[[0, 12], "<rect/>", [13, 40]]`.
fn delta(old: &str, new: &str) -> Value {
    let [old, new] = [old, new].map(|text| Vec::from_iter(text.lines()));
    let mut pieces = Vec::new();
    for operation in capture_diff_slices(Algorithm::Myers, &old, &new) {
        match operation.as_tag_tuple() {
            (DiffTag::Equal, kept, _) => pieces.push(json!([kept.start, kept.end])),
            (_, _, added) => pieces.extend(new[added].iter().map(|line| json!(line))),
        }
    }
    pieces.into()
}
