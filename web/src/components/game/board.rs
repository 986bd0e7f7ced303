//! The boxes of a level's clients, servers and data, with the moves.

use std::rc::Rc;

use locklab_core::history::Machine;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::teach::game::{ListedLine, Move, Play};
use locklab_core::tr;
use locklab_core::view::svg::tone_class;
use locklab_core::view::{self, BarKind, Card, CardRow, Diagram, Element, Scene, Tone};
use yew::{Callback, Html, Properties, classes, component, html, use_effect_with, use_memo};

use crate::browser::dom;
use crate::state::{Action, GameAction};

/// The number of recent events that the board describes.
const NEWS: usize = 3;

#[derive(PartialEq, Properties)]
pub struct BoardProperties {
    pub language: Language,
    pub play: Rc<Play>,
    pub dispatch: Callback<Action>,
    /// The buttons beside the clock.
    pub children: Html,
}

/// What takes simulations to compute.
struct Position {
    scene: Scene,
    cards: [Vec<Card>; 3],
    /// Each move, and whether it can act.
    moves: Vec<(Move, bool)>,
}

impl Position {
    fn new(play: &Rc<Play>) -> Position {
        // The finished run uses every machine, so each has a card from the start.
        let finished = play.finished_history();
        let (scene, snapshot) = (&view::scene(&finished, Vec::new()), &play.snapshot());
        let max_records = view::Snapshots::new(&finished).max_records();
        Position {
            cards: Diagram { header: &finished.header, scene, snapshot, step: None, focus: &[], max_records }.tiers(),
            scene: view::scene(&play.history(), Vec::new()),
            moves: play.controls().into_iter().map(|next| (next, play.after(next).is_some())).collect(),
        }
    }
}

#[component]
pub fn Board(properties: &BoardProperties) -> Html {
    let BoardProperties { language, play, children, .. } = properties;
    let position = use_memo(play.clone(), Position::new);
    use_effect_with(play.is_won(), |_| dom::reveal(".level-result"));
    let [servers, clients, data] = &position.cards;
    let rule = tr!("Once started, a client runs whenever time passes, unless you pause it.");
    let card = |card| machine(card, &position, properties);
    html! {
        <>
            <div class="board">
                { for clients.iter().map(card) }
                <div class="shared">
                    <div>{ for servers.iter().map(card) }</div>
                    <div>{ for data.iter().map(card) }</div>
                </div>
            </div>
            <div class="level-clock">
                <div class="clock-controls">
                    <b class="now">{ position.scene.end.localize(*language) }</b>
                    { buttons(None, &position, properties) }
                    { children.clone() }
                    <small>{ rule.in_language(*language).to_owned() }</small>
                </div>
                <ul class="news" aria-live="polite">
                    for sentence in news(play, &position) { <li>{ sentence.in_language(*language).to_owned() }</li> }
                </ul>
            </div>
        </>
    }
}

fn machine(card: &Card, position: &Position, properties: &BoardProperties) -> Html {
    let (language, client) = (properties.language, card.machine.client());
    let name = card.name.in_language(language).to_owned();
    html! {
        <div class={classes!("box", tone_class(client.map_or(Tone::Plain, Tone::Client)), card.condition)}
            role="group" aria-label={name.clone()}>
            <div class="box-state"><b>{ name }</b>{ for card.rows.iter().map(|row| state(row, language)) }</div>
            if let Some(client) = client {
                <ol>{ for properties.play.listing(client).iter().map(|each| line(each, &position.scene, language)) }</ol>
            }
            <div class="moves">{ buttons(Some(card.machine), position, properties) }</div>
        </div>
    }
}

fn state(row: &CardRow, language: Language) -> Html {
    let longest = |texts: &[Text]| texts.first().map(|text| text.in_language(language).to_owned());
    match row {
        CardRow::Blank => html! { <span /> },
        CardRow::Note(tone, texts) => html! { <span class={tone_class(*tone)}>{ longest(texts) }</span> },
        CardRow::Value(texts) => html! { <strong>{ longest(texts) }</strong> },
        CardRow::Key { tone, names, ttl, percent_left } => html! {
            <span class={classes!("lease-meter", tone_class(*tone))}>
                <progress max="100" value={percent_left.to_string()} aria-hidden="true" />
                <code>{ longest(names) }</code><b>{ ttl.in_language(language).to_owned() }</b>
            </span>
        },
    }
}

fn line(line: &ListedLine, scene: &Scene, language: Language) -> Html {
    let reply = line.sent.and_then(|event| {
        let Element::Exchange(index) = scene.owners[event] else { return None };
        let exchange = &scene.exchanges[index as usize];
        Some(match (exchange.fan, &exchange.reply) {
            (Some(fan), _) => &scene.fans[fan as usize].count,
            (None, Some(reply)) if exchange.is_command() => reply,
            (None, _) => &exchange.label,
        })
    });
    html! {
        <li aria-current={line.is_next.then_some("step")}>
            <code>{ &line.code }</code>
            if let Some(reply) = reply {
                <span>{ format!("→ {}", reply.in_language(language)) }</span>
            }
        </li>
    }
}

fn buttons(machine: Option<Machine>, position: &Position, properties: &BoardProperties) -> Html {
    html! {
        for (next, can_act) in position.moves.iter().copied().filter(|(next, _)| next.machine() == machine) {
            <button type="button" data-move={next.to_string()} disabled={!can_act}
                onclick={properties.dispatch.reform(move |_| Action::Game(GameAction::Move(next)))}>
                { next.label().in_language(properties.language) }
            </button>
        }
    }
}

/// Describes the latest events, or else says what to do.
fn news(play: &Play, position: &Position) -> Vec<Text> {
    if play.moves().is_empty() {
        return vec![tr!("Press Step to run a client's marked line.")];
    }
    let steps = view::steps(&position.scene).into_iter();
    let steps = steps.filter(|step| step.at.event as usize + 1 < position.scene.times.len());
    let is_work =
        |element| matches!(element, Element::Bar(bar) if position.scene.bars[bar as usize].kind == BarKind::Work);
    let steps = steps.filter(|step| !step.element.is_some_and(is_work));
    let mut news: Vec<Text> =
        steps.map(|step| tr!("{time}: {event}", time = step.at.time, event = step.description)).collect();
    if !play.is_won() && position.moves.iter().all(|(_, can_act)| !can_act) {
        news.push(tr!("The run is over, and the goal was not reached. Undo a move, or start again."));
    }
    news.split_off(news.len().saturating_sub(NEWS))
}
