//! Collapses repetitive client activity, such as polling and renewals.
//!
//! When a block of a client's actions repeats at least three times, the first occurrence is kept and the rest become
//! one [`Fold`]. A fold never includes an accepted write or crosses the start or end of a critical section.
//!
//! The actions are the timeline's exchanges (a request with its reply) and marks (instants). Two actions repeat each
//! other if they have the same [`Signature`], such as the same command with the same result.

use locklab_history::time::{Short, Time};
use locklab_history::{History, Phase};
use locklab_i18n::{Text, tr};

use super::messages;
use super::signature::{Signature, Signatures};
use super::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Fold, LaneId, LaneOwner, Mark, MarkKind, Point, Prominence, Scene,
};

/// The maximum number of items in a repeating block. Enough to acquire and release on five nodes.
const MAX_BLOCK_LEN: usize = 24;

/// A client action. An item without a signature cannot be folded and separates repetitions.
#[derive(Clone)]
struct Item {
    element: Element,
    event: u32,
    signature: Option<Signature>,
}

/// Folds each client's repetitions and renumbers the remaining elements.
pub(super) fn fold(scene: &mut Scene, history: &History) {
    // For each exchange and mark, the index of the fold that replaces it, if any.
    let mut folded_exchanges = vec![None; scene.exchanges.len()];
    let mut folded_marks = vec![None; scene.marks.len()];
    for items in items_by_client(scene, history) {
        for items in streams(&items, scene) {
            for (start, block_len, repeats) in repetitions(&items) {
                let folded = &items[start + block_len..start + block_len * repeats];
                let Some(summary) = summarize(scene, folded, block_len) else { continue };
                let index = scene.folds.len() as u32;
                scene.folds.push(summary);
                for item in folded {
                    match item.element {
                        Element::Exchange(exchange) => folded_exchanges[exchange as usize] = Some(index),
                        Element::Mark(mark) => folded_marks[mark as usize] = Some(index),
                        Element::Bar(_) | Element::Fold(_) => {}
                    }
                }
            }
        }
    }
    let exchanges = renumber(&folded_exchanges, Element::Exchange);
    let marks = renumber(&folded_marks, Element::Mark);
    // `owners` holds the element of each event.
    for owner in &mut scene.owners {
        *owner = match *owner {
            Element::Exchange(index) => exchanges[index as usize],
            Element::Mark(index) => marks[index as usize],
            other => other,
        };
    }
    remove_folded(&mut scene.exchanges, &folded_exchanges);
    remove_folded(&mut scene.marks, &folded_marks);
}

/// Returns each client's actions in event order, indexed by client id.
fn items_by_client(scene: &Scene, history: &History) -> Vec<Vec<Item>> {
    let signatures = Signatures::new(scene, history);
    let clients: Vec<LaneId> = (0..scene.lanes.len() as u16)
        .map(LaneId)
        .filter(|lane| matches!(scene.lanes[usize::from(lane.0)].owner, LaneOwner::Client(_)))
        .collect();
    let mut items: Vec<Vec<Item>> = clients.iter().map(|_| Vec::new()).collect();
    let mut push = |lane: LaneId, item: Item| {
        if let Some(position) = clients.iter().position(|client| *client == lane) {
            items[position].push(item);
        }
    };
    for (index, exchange) in scene.exchanges.iter().enumerate() {
        let element = Element::Exchange(index as u32);
        push(exchange.client, Item { element, event: exchange.sent.event, signature: signatures.exchange(index) });
    }
    for (index, mark) in scene.marks.iter().enumerate() {
        let element = Element::Mark(index as u32);
        push(mark.lane, Item { element, event: mark.at.event, signature: signatures.mark(index) });
    }
    for (index, bar) in scene.bars.iter().enumerate() {
        let element = Element::Bar(index as u32);
        for event in boundaries(bar) {
            push(bar.lane, Item { element, event, signature: None });
        }
    }
    for items in &mut items {
        items.sort_by_key(|item| item.event);
    }
    items
}

/// Splits a client's actions into `[everything else, renewals]`, because polling and a watchdog repeat independently. A
/// result goes with its request, and unfoldable items go in both streams.
fn streams(items: &[Item], scene: &Scene) -> [Vec<Item>; 2] {
    const OTHER: usize = 0;
    const RENEWALS: usize = 1;
    let mut streams = [Vec::new(), Vec::new()];
    let mut last_request_stream = OTHER;
    for item in items {
        let stream = match item.element {
            Element::Exchange(index) => {
                let is_renewal = scene.exchanges[index as usize].target == ExchangeTarget::Service(Phase::Renew);
                last_request_stream = if is_renewal { RENEWALS } else { OTHER };
                last_request_stream
            }
            Element::Mark(index) if is_outcome(&scene.marks[index as usize]) => last_request_stream,
            _ => OTHER,
        };
        match item.signature {
            Some(_) => streams[stream].push(item.clone()),
            None => streams.iter_mut().for_each(|stream| stream.push(item.clone())),
        }
    }
    streams
}

/// Returns whether a mark reports a renewal, a failed renewal or release, or that the client gives up.
fn is_outcome(mark: &Mark) -> bool {
    matches!(mark.kind, MarkKind::Renewed | MarkKind::Failed(None | Some(Phase::Renew | Phase::Release)))
}

/// Returns the events of `bar` that a fold must not cross.
fn boundaries(bar: &Bar) -> Vec<u32> {
    let is_boundary = matches!(bar.kind, BarKind::Section | BarKind::Paused | BarKind::Crashed);
    if is_boundary { vec![bar.from.event, bar.until.event] } else { Vec::new() }
}

/// Returns `(start, length, count)` for each non-overlapping block that occurs at least three times in a row.
fn repetitions(items: &[Item]) -> Vec<(usize, usize, usize)> {
    let mut found = Vec::new();
    let mut start = 0;
    while start < items.len() {
        let best = (1..=MAX_BLOCK_LEN).find_map(|block_len| {
            let repeats = repeats_at(items, start, block_len);
            (repeats >= 3).then_some((block_len, repeats))
        });
        match best {
            Some((block_len, repeats)) => {
                found.push((start, block_len, repeats));
                start += block_len * repeats;
            }
            None => start += 1,
        }
    }
    found
}

/// Returns the number of consecutive occurrences of the `block_len` items at `start`.
fn repeats_at(items: &[Item], start: usize, block_len: usize) -> usize {
    let same = |index: usize| match (items.get(index), items.get(index + block_len)) {
        (Some(item), Some(next)) => item.signature.is_some() && item.signature == next.signature,
        _ => false,
    };
    let matching = (start..).take_while(|index| same(*index)).count();
    1 + matching / block_len
}

/// Builds the fold for `folded`, which repeats every `block_len` items. Returns `None` if there is nothing to display.
fn summarize(scene: &Scene, folded: &[Item], block_len: usize) -> Option<Fold> {
    let requests: Vec<&Exchange> = folded
        .iter()
        .filter_map(|item| match item.element {
            Element::Exchange(index) => Some(&scene.exchanges[index as usize]),
            _ => None,
        })
        .collect();
    let (Some(first), Some(last)) = (requests.first().copied(), requests.last().copied()) else {
        return summarize_marks(scene, folded, block_len);
    };
    let count = (folded.len() / block_len) as u32;
    let requests_per_block = requests.len() / count as usize;
    let name = &scene.lanes[usize::from(first.client.0)].name;
    let every = interval_text(requests.iter().step_by(requests_per_block.max(1)).map(|request| request.sent.time));
    let until = requests.iter().map(|request| request.last()).fold(last.last(), Point::max);
    let block_text = match requests_per_block {
        1 => with_result(first, &first.request),
        2..=4 => {
            let all = requests[..requests_per_block].iter().map(|request| with_result(request, &request.label));
            all.reduce(|left, right| tr!("{left}, {right}", left, right))?
        }
        _ => tr!("{count} request each" | "{count} requests each", count = requests_per_block as u64),
    };
    let effect = requests
        .iter()
        .rev()
        .find_map(|request| request.effects.last())
        .map_or_else(Text::default, |effect| tr!("; finally, {effect}", effect));
    let (verb, label) = match first.target {
        ExchangeTarget::Service(Phase::Renew) if first.is_lost() => {
            (tr!("renews"), tr!("{count} failed renewal" | "{count} failed renewals", count))
        }
        ExchangeTarget::Service(Phase::Renew) => {
            (tr!("renews"), tr!("{count} more renewal" | "{count} more renewals", count))
        }
        ExchangeTarget::Service(Phase::Check) => (tr!("checks"), tr!("{count} check" | "{count} checks", count)),
        _ => (tr!("tries"), tr!("{count} retry" | "{count} retries", count)),
    };
    Some(Fold {
        client: first.client,
        server: first.server,
        from: first.sent,
        until,
        count,
        label,
        description: tr!(
            "{name} {verb} {count} more time{every}, until {at}: {block_text}{effect}"
                | "{name} {verb} {count} more times{every}, until {at}: {block_text}{effect}",
            count,
            name,
            verb,
            every,
            at = until.time,
            block_text,
            effect
        ),
    })
}

/// Formats a request with its result.
fn with_result(request: &Exchange, request_text: &Text) -> Text {
    match (request.target, &request.reply, request.failure) {
        (ExchangeTarget::Read, ..) => request.label.clone(),
        (ExchangeTarget::Write(_), Some(reply), _) => reply.clone(),
        (_, Some(reply), _) => tr!("{request_text} → {reply}", request_text, reply),
        (_, None, Some((_, reason))) => {
            tr!("{request_text} ({reason})", request_text, reason = messages::loss(reason))
        }
        (_, None, None) => request_text.clone(),
    }
}

/// Builds a fold of marks without requests, such as acquires that fail locally.
fn summarize_marks(scene: &Scene, folded: &[Item], block_len: usize) -> Option<Fold> {
    let marks = folded.iter().filter_map(|item| match item.element {
        Element::Mark(index) => Some(&scene.marks[index as usize]).filter(|mark| mark.prominence > Prominence::Low),
        _ => None,
    });
    let (first, last) = (marks.clone().next()?, marks.clone().next_back()?);
    if first.at.time == last.at.time {
        return None;
    }
    let count = (folded.len() / block_len) as u32;
    let marks_per_block = (marks.clone().count() / count as usize).max(1);
    let every = interval_text(marks.step_by(marks_per_block).map(|mark| mark.at.time));
    Some(Fold {
        client: first.lane,
        server: first.lane,
        from: first.at,
        until: last.at,
        count,
        label: tr!("once" | "{count} times", count = count as u64),
        description: tr!(
            "{count} more time{every}, until {until}: {description}"
                | "{count} more times{every}, until {until}: {description}",
            count = count as u64,
            every,
            until = last.at.time,
            description = first.description
        ),
    })
}

/// Returns a text such as ", every 2s" if the repetitions are evenly spaced, and an empty text otherwise.
fn interval_text(starts: impl Iterator<Item = Time>) -> Text {
    let starts: Vec<Time> = starts.collect();
    let mut gaps = starts.windows(2).map(|pair| pair[1].since(pair[0]));
    match gaps.next() {
        Some(span) if gaps.all(|other| other == span) => tr!(", every {span}", span = Short(span)),
        _ => Text::default(),
    }
}

/// Maps each old index to its new element: its fold, or else `kept(index among the unfolded elements)`.
fn renumber(folded: &[Option<u32>], kept: fn(u32) -> Element) -> Vec<Element> {
    let mut kept = (0..).map(kept);
    folded.iter().filter_map(|fold| fold.map(Element::Fold).or_else(|| kept.next())).collect()
}

fn remove_folded<T>(elements: &mut Vec<T>, folded: &[Option<u32>]) {
    let mut folded = folded.iter();
    elements.retain(|_| folded.next().is_some_and(Option::is_none));
}
