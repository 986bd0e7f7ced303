//! The boxes of a level's clients, servers and data, with the moves.

use std::rc::Rc;

use locklab_core::history::Machine;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::teach::game::{ListedLine, Listing, Move, Play, Verb, Watchdog};
use locklab_core::view::svg::tone_class;
use locklab_core::view::{self, BarKind, Card, CardRow, Diagram, Element, PlaybackStep, Scene, Tone};
use locklab_core::{ClientId, tr};
use yew::{Callback, Html, Properties, classes, component, hook, html, use_effect_with, use_memo, use_mut_ref};

use crate::browser::dom;
use crate::state::{Action, GameAction};

/// The number of recent events that the board describes.
const NEWS: usize = 3;
/// The id of the card that ends a level.
pub const RESULT_ID: &str = "level-result";

#[derive(PartialEq, Properties)]
pub struct BoardProperties {
    pub language: Language,
    pub play: Rc<Play>,
    pub is_finished: bool,
    pub dispatch: Callback<Action>,
    /// The buttons beside the clock.
    pub children: Html,
}

/// What takes simulations to compute.
struct Position {
    scene: Scene,
    cards: [Vec<Card>; 3],
    /// The code of each client.
    listings: Vec<Listing>,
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
            listings: (0..snapshot.clients.len() as u16).map(|client| play.listing(ClientId(client))).collect(),
            moves: play.controls().into_iter().map(|next| (next, play.allows(next))).collect(),
        }
    }
}

#[component]
pub fn Board(properties: &BoardProperties) -> Html {
    let BoardProperties { language, play, children, .. } = properties;
    let position = use_memo(play.clone(), Position::new);
    use_focus(properties.is_finished);
    let [servers, clients, data] = &position.cards;
    let rule = tr!("A client moves only when you step it. A step takes up to a second.");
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

/// Moves the focus to the result when that replaces the moves, and back when it goes. In between, the focus stays on
/// the last button, which is why a level's buttons are `aria-disabled` and never `disabled`.
#[hook]
fn use_focus(is_finished: bool) {
    let previous = use_mut_ref(|| is_finished);
    use_effect_with(is_finished, move |_| {
        let was_finished = previous.replace(is_finished);
        if is_finished {
            dom::reveal(".level-result");
        }
        if is_finished && !was_finished {
            dom::focus(RESULT_ID);
        } else if was_finished && !dom::has_focus() {
            dom::focus(&button_id(Move::On(Verb::Step, 0)));
        }
    });
}

fn button_id(next: Move) -> String {
    format!("move-{next}")
}

fn machine(card: &Card, position: &Position, properties: &BoardProperties) -> Html {
    let (language, client) = (properties.language, card.machine.client());
    let name = card.name.in_language(language).to_owned();
    html! {
        <div class={classes!("box", tone_class(client.map_or(Tone::Plain, Tone::Client)), card.condition)}
            role="group" aria-label={name.clone()}>
            <div class="box-state"><b>{ name }</b>{ for card.rows.iter().map(|row| state(row, language)) }</div>
            if let Some(client) = client {
                { code(&properties.play, client, position, language) }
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

fn code(play: &Play, client: ClientId, position: &Position, language: Language) -> Html {
    let (listing, scene) = (&position.listings[usize::from(client.0)], &position.scene);
    let is_frozen = play.snapshot().paused_since(client).is_some();
    html! {
        <>
            <ol>{ for listing.lines.iter().map(|each| line(each, scene, language)) }</ol>
            { listing.watchdog.as_ref().map(|timer| watchdog(timer, is_frozen, scene, language)) }
        </>
    }
}

fn watchdog(timer: &Watchdog, is_frozen: bool, scene: &Scene, language: Language) -> Html {
    let label =
        if is_frozen { tr!("Watchdog: frozen too") } else { tr!("Watchdog: every {interval}", interval = timer.every) };
    html! {
        <div class={classes!("watchdog", is_frozen.then_some("frozen"))}>
            <small>{ label.in_language(language).to_owned() }</small>
            <ol>{ line(&timer.line, scene, language) }</ol>
        </div>
    }
}

fn line(line: &ListedLine, scene: &Scene, language: Language) -> Html {
    // The scene folds repetitions, which have the same reply as the exchange before them.
    let reply = line.sent.iter().rev().find_map(|&event| reply(scene.owners[event], scene));
    html! {
        <li aria-current={line.is_next.then_some("step")}>
            <code>{ line.code }</code>
            if let Some(reply) = reply {
                <span>{ format!("→ {}", reply.in_language(language)) }</span>
            }
        </li>
    }
}

fn reply(request: Element, scene: &Scene) -> Option<&Text> {
    let exchange = match request {
        Element::Exchange(index) => &scene.exchanges[index as usize],
        Element::Mark(index) => return Some(&scene.marks[index as usize].label),
        _ => return None,
    };
    Some(match (exchange.fan, &exchange.reply) {
        (Some(fan), _) => &scene.fans[fan as usize].count,
        (None, Some(reply)) if exchange.is_command() => reply,
        (None, _) => &exchange.label,
    })
}

fn buttons(machine: Option<Machine>, position: &Position, properties: &BoardProperties) -> Html {
    html! {
        for (next, can_act) in position.moves.iter().copied().filter(|(next, _)| next.machine() == machine) {
            <button type="button" id={button_id(next)} data-move={next.to_string()} aria-disabled={(!can_act).to_string()}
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
    let sentence =
        |step: PlaybackStep| Some(tr!("{time}: {event}", time = step.at.time, event = describe(&step, position)?));
    let mut news: Vec<Text> = steps.filter_map(sentence).collect();
    if !play.is_won() && position.moves.iter().all(|(_, can_act)| !can_act) {
        news.push(tr!("The run is over, and the goal was not reached. Undo a move, or start again."));
    }
    news.split_off(news.len().saturating_sub(NEWS))
}

/// Describes a command by its line on the board. Work, repetitions and commands without a line are no news.
fn describe(step: &PlaybackStep, Position { scene, listings, .. }: &Position) -> Option<Text> {
    match step.element {
        Some(Element::Bar(bar)) if scene.bars[bar as usize].kind == BarKind::Work => None,
        Some(Element::Fold(_)) => None,
        Some(request @ Element::Exchange(index)) if scene.exchanges[index as usize].is_command() => {
            let renewals = listings.iter().flat_map(|listing| &listing.watchdog).map(|timer| &timer.line);
            let mut lines = listings.iter().flat_map(|listing| &listing.lines).chain(renewals);
            let code = lines.find(|line| line.sent.iter().any(|&event| scene.owners[event] == request))?.code;
            let client = scene.lanes[usize::from(scene.exchanges[index as usize].client.0)].name.clone();
            Some(tr!("{client}: {code} → {reply}", client, code, reply = reply(request, scene)?.clone()))
        }
        _ => Some(step.description.clone()),
    }
}
