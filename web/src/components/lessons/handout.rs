//! What printing a lesson gives: its questions with their pictures, and the answers on a new page.

use std::rc::Rc;
use std::sync::Arc;

use locklab_core::i18n::Language;
use locklab_core::view::AxisMode;
use locklab_core::view::svg::{Options, Theme, svg};
use yew::{Html, Properties, component, html};

use crate::components::outcome::headline;
use crate::components::prose::{inline, listing, prose};
use crate::messages::messages;
use crate::state::{Chapter, Deck, Position, Slide, SlideKind, still_options};

/// The width of a picture in pixels, which is about that of a printed page.
const WIDTH: u32 = 760;

#[derive(PartialEq, Properties)]
pub struct HandoutProperties {
    pub language: Language,
    pub chapter: Arc<Chapter>,
    pub deck: Rc<Deck>,
}

#[component]
pub fn Handout(HandoutProperties { language, chapter, deck }: &HandoutProperties) -> Html {
    let (language, messages) = (*language, messages(*language));
    let lesson = chapter.lesson(language);
    let runs = || (1..).zip(deck.runs());
    html! {
        <article class="handout locklab light">
            <h2>{ &lesson.title }</h2>
            { for runs().map(|(number, slides)| question(number, slides, deck, language)) }
            <div class="handout-answers">
                <h2>{ messages.answers }{ " · " }{ &lesson.title }</h2>
                <p>{ inline(&lesson.summary) }</p>
                { for runs().map(|(number, slides)| answer(number, slides, deck, language)) }
                if !lesson.key_points.is_empty() {
                    <section><h3>{ messages.key_points }</h3>{ prose(&lesson.key_points) }</section>
                }
            </div>
        </article>
    }
}

/// Tells a run up to its question. A run without one gets its introduction, its faults, and room for a prediction.
fn question(number: usize, slides: &[Slide], deck: &Deck, language: Language) -> Html {
    let text = |slide: &Slide| prose(slide.text.in_language(language));
    let code = slides[0].listing.as_ref().map(|code| listing(code.in_language(language)));
    let heading = slides[0].action.as_ref().map(|name| inline(name.in_language(language)));
    let Some(asked) = slides.iter().position(|slide| slide.kind == SlideKind::Question) else {
        let lead_up = slides[0].lead_up();
        return html! {
            <section>
                if heading.is_some() { <h3>{ heading }</h3> }
                { for slides.iter().take_while(|slide| slide.position == Position::Start).map(text) }
                { code }
                { for lead_up.iter().map(text) }
                { picture(&lead_up, format!("question-{number}-"), language) }
                <p class="prediction">{ format!("{number}. ") }{ messages(language).predict_run }</p>
            </section>
        };
    };
    html! {
        <>
            if heading.is_some() { <h3>{ heading }</h3> }
            { for slides[..asked].iter().map(text) }
            { code }
            { picture(&slides[..=asked], "question-".to_owned(), language) }
            <section>
                <div class="asked">{ format!("{number}.") }{ text(&slides[asked]) }</div>
                <ol type="a">
                    for (answer, _) in &deck.answers { <li>{ inline(answer.in_language(language)) }</li> }
                </ol>
            </section>
        </>
    }
}

fn answer(number: usize, slides: &[Slide], deck: &Deck, language: Language) -> Html {
    let Some(end) = slides.iter().position(|slide| slide.kind == SlideKind::Verdict) else { return Html::default() };
    let correct = ('a'..).zip(&deck.answers).filter(|(_, (_, is_correct))| *is_correct);
    html! {
        <section>
            <h3>
                { format!("{number}. ") }
                if slides.iter().any(|slide| slide.kind == SlideKind::Question) {
                    { for correct.map(|(letter, (text, _))| inline(&format!("({letter}) {}", text.in_language(language)))) }
                } else {
                    { headline(&slides[end].loaded, language) }
                }
            </h3>
            { prose(slides[end].text.in_language(language)) }
            { picture(&slides[..=end], format!("answer-{number}-"), language) }
        </section>
    }
}

fn picture(slides: &[Slide], prefix: String, language: Language) -> Option<Html> {
    let scene = &slides.last()?.loaded.run().ok()?.scene;
    let options = Options {
        prefix,
        width: WIDTH,
        axis: AxisMode::suited_to(scene),
        theme: Theme::Light,
        focus: Vec::new(),
        ..still_options(slides, slides.last()?, language)?
    };
    Some(Html::from_html_unchecked(svg(scene, &options).into()))
}
