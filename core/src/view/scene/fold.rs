//! Collapses repetitive client activity, such as polling and renewals.
//!
//! When a block of requests and marks repeats at least three times, the first occurrence is kept and the rest become
//! one [`Fold`]. A fold never includes an accepted write or crosses the start or end of a critical section.

use super::messages::{self, Names};
use super::signature::{Signature, Signatures};
use super::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Fold, LaneId, Mark, MarkKind, Point, Scene, Weight, Whose,
};
use crate::history::{History, Phase};
use crate::i18n::{Short, Text};
use crate::time::{Span, Time};
use crate::tr;

/// The maximum number of items in a repeating block. Enough to acquire and release on five nodes.
const LONGEST_BLOCK: usize = 24;

/// A client action. An item without a signature cannot be folded and separates repetitions.
#[derive(Clone)]
struct Item {
    element: Element,
    event: u32,
    signature: Option<Signature>,
}

/// Folds each client's repetitions and renumbers the remaining elements.
pub(super) fn fold(scene: &mut Scene, history: &History) {
    let names = Names(&history.header);
    let mut folded_exchanges = vec![None; scene.exchanges.len()];
    let mut folded_marks = vec![None; scene.marks.len()];
    for (client, items) in items_by_client(scene, history).into_iter().enumerate() {
        for items in streams(&items, scene) {
            for (start, block, repeats) in repetitions(&items) {
                let folded = &items[start + block..start + block * repeats];
                let Some(told) = tell(scene, names, client, folded, block) else { continue };
                let index = scene.folds.len() as u32;
                scene.folds.push(told);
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
    let exchanges = renumber(&folded_exchanges);
    let marks = renumber(&folded_marks);
    let new = |index: u32, kept: &[Option<u32>], folded: &[Option<u32>], make: fn(u32) -> Element| match kept
        [index as usize]
    {
        Some(index) => make(index),
        None => Element::Fold(folded[index as usize].unwrap_or_default()),
    };
    for owner in &mut scene.owners {
        *owner = match *owner {
            Element::Exchange(index) => new(index, &exchanges, &folded_exchanges, Element::Exchange),
            Element::Mark(index) => new(index, &marks, &folded_marks, Element::Mark),
            other => other,
        };
    }
    keep(&mut scene.exchanges, &folded_exchanges);
    keep(&mut scene.marks, &folded_marks);
}

/// Returns each client's actions in event order, indexed by client id.
fn items_by_client(scene: &Scene, history: &History) -> Vec<Vec<Item>> {
    let signatures = Signatures::new(scene, history);
    let clients: Vec<LaneId> = (0..scene.lanes.len() as u16)
        .map(LaneId)
        .filter(|lane| matches!(scene.lanes[usize::from(lane.0)].whose, Whose::Client(_)))
        .collect();
    let mut items: Vec<Vec<Item>> = clients.iter().map(|_| Vec::new()).collect();
    let mut push = |lane: LaneId, item: Item| {
        if let Some(place) = clients.iter().position(|client| *client == lane) {
            items[place].push(item);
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
        for event in turns(bar) {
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
    let mut streams = [Vec::new(), Vec::new()];
    let mut last = 0;
    for item in items {
        let stream = match item.element {
            Element::Exchange(index) => {
                last = usize::from(scene.exchanges[index as usize].target == ExchangeTarget::Service(Phase::Renew));
                last
            }
            Element::Mark(index) if is_outcome(&scene.marks[index as usize]) => last,
            _ => 0,
        };
        match item.signature {
            Some(_) => streams[stream].push(item.clone()),
            None => streams.iter_mut().for_each(|stream| stream.push(item.clone())),
        }
    }
    streams
}

/// Returns whether a mark reports the result of a renewal or release.
fn is_outcome(mark: &Mark) -> bool {
    mark.kind == MarkKind::Renewed || (mark.kind == MarkKind::Refused && mark.weight < Weight::Loud)
}

/// Returns the events of `bar` that a fold must not cross.
fn turns(bar: &Bar) -> impl Iterator<Item = u32> {
    let turn = matches!(bar.kind, BarKind::Section | BarKind::Paused | BarKind::Dead);
    [bar.from.event, bar.until.event].into_iter().filter(move |_| turn)
}

/// Returns `(start, length, count)` for each non-overlapping block that occurs at least three times in a row.
fn repetitions(items: &[Item]) -> Vec<(usize, usize, usize)> {
    let mut found = Vec::new();
    let mut start = 0;
    while start < items.len() {
        let best = (1..=LONGEST_BLOCK).find_map(|block| {
            let repeats = repeats_at(items, start, block);
            (repeats >= 3).then_some((block, repeats))
        });
        match best {
            Some((block, repeats)) => {
                found.push((start, block, repeats));
                start += block * repeats;
            }
            None => start += 1,
        }
    }
    found
}

/// Returns the number of consecutive occurrences of the `block` items at `start`.
fn repeats_at(items: &[Item], start: usize, block: usize) -> usize {
    let same = |index: usize| match (items.get(index), items.get(index + block)) {
        (Some(one), Some(next)) => one.signature.is_some() && one.signature == next.signature,
        _ => false,
    };
    let matching = (start..).take_while(|index| same(*index)).count();
    1 + matching / block
}

/// Builds the fold for `folded`, or returns `None` if there is nothing to display.
fn tell(scene: &Scene, names: Names<'_>, client: usize, folded: &[Item], block: usize) -> Option<Fold> {
    let requests: Vec<&Exchange> = folded
        .iter()
        .filter_map(|item| match item.element {
            Element::Exchange(index) => Some(&scene.exchanges[index as usize]),
            _ => None,
        })
        .collect();
    let (Some(first), Some(last)) = (requests.first().copied(), requests.last().copied()) else {
        return tell_notes(scene, folded, block);
    };
    let count = (folded.len() / block) as u32;
    let a_block = requests.len() / count as usize;
    let name = names.client(crate::wire::ClientId(client as u16));
    let every = interval(requests.iter().step_by(a_block.max(1)).map(|request| request.sent.at))
        .map_or_else(Text::default, |span| tr!(", every {span}", "，每 {span}一次", span = Short(span)));
    let until = requests.iter().map(|request| request.last()).fold(last.last(), Point::max);
    let each = match a_block {
        1 => answered(first, &first.asked),
        2..=4 => {
            let all = requests[..a_block].iter().map(|request| answered(request, &request.label));
            all.reduce(|left, right| tr!("{left}, {right}", "{left}、{right}", left, right))?
        }
        _ => tr!("{count} requests each", "每次 {count} 个请求", count = a_block.to_string()),
    };
    let effect = requests
        .iter()
        .rev()
        .find_map(|request| request.effects.last())
        .map_or_else(Text::default, |effect| tr!("; finally, {effect}", "；最后，{effect}", effect));
    let (verb, label) = match first.target {
        ExchangeTarget::Service(Phase::Renew) => {
            (tr!("renews", "续期"), tr!("{count} renewals", "续期 {count} 次", count))
        }
        ExchangeTarget::Service(Phase::Check) => {
            (tr!("checks", "检查"), tr!("{count} checks", "检查 {count} 次", count))
        }
        _ => (tr!("tries", "尝试"), tr!("{count} retries", "重试 {count} 次", count)),
    };
    Some(Fold {
        client: first.client,
        server: first.server,
        from: first.sent,
        until,
        count,
        label,
        words: tr!(
            "{name} {verb} {count} more times{every}, until {at}: {each}{effect}",
            "{name} 又{verb} {count} 次{every}，直到 {at}：{each}{effect}",
            name,
            verb,
            count,
            every,
            at = until.at,
            each,
            effect
        ),
    })
}

/// Formats a request with its result.
fn answered(request: &Exchange, asked: &Text) -> Text {
    match (request.target, &request.answer, request.missed) {
        (ExchangeTarget::Reading, ..) => request.label.clone(),
        (ExchangeTarget::Changing(_), Some(answer), _) => answer.clone(),
        (_, Some(answer), _) => tr!("{asked} → {answer}", "{asked} → {answer}", asked, answer),
        (_, None, Some((_, why))) => {
            tr!("{asked} ({why})", "{asked}（{why}）", asked, why = messages::loss(why))
        }
        (_, None, None) => asked.clone(),
    }
}

/// Builds a fold of marks without requests, such as acquires that fail locally.
fn tell_notes(scene: &Scene, folded: &[Item], block: usize) -> Option<Fold> {
    let marks = folded.iter().filter_map(|item| match item.element {
        Element::Mark(index) => Some(&scene.marks[index as usize]).filter(|mark| mark.weight > Weight::Quiet),
        _ => None,
    });
    let (first, last) = (marks.clone().next()?, marks.clone().next_back()?);
    if first.at.at == last.at.at {
        return None;
    }
    let count = (folded.len() / block) as u32;
    let marks_per_block = (marks.clone().count() / count as usize).max(1);
    let every = interval(marks.step_by(marks_per_block).map(|mark| mark.at.at))
        .map_or_else(Text::default, |span| tr!(", every {span}", "，每 {span}一次", span = Short(span)));
    Some(Fold {
        client: first.lane,
        server: first.lane,
        from: first.at,
        until: last.at,
        count,
        label: tr!("{count} times", "{count} 次", count = count.to_string()),
        words: tr!(
            "{count} more times{every}, until {until}: {words}",
            "又 {count} 次{every}，直到 {until}：{words}",
            count = count.to_string(),
            every,
            until = last.at.at,
            words = first.words
        ),
    })
}

/// Returns the interval between repetitions, if it is constant.
fn interval(starts: impl Iterator<Item = Time>) -> Option<Span> {
    let starts: Vec<Time> = starts.collect();
    let mut gaps = starts.windows(2).map(|pair| pair[1].since(pair[0]));
    let gap = gaps.next()?;
    gaps.all(|other| other == gap).then_some(gap)
}

/// Returns the new index of each element that was not folded.
fn renumber(folded: &[Option<u32>]) -> Vec<Option<u32>> {
    let mut next = 0;
    let mut number = |fold: &Option<u32>| {
        let stays = fold.is_none();
        let index = next;
        next += u32::from(stays);
        stays.then_some(index)
    };
    folded.iter().map(&mut number).collect()
}

fn keep<T>(elements: &mut Vec<T>, folded: &[Option<u32>]) {
    let mut folded = folded.iter();
    elements.retain(|_| folded.next().is_some_and(Option::is_none));
}
//@ LONGEST_BLOCK MAX_BLOCK_LEN, told summary, tell summarize, tell_notes summarize_marks, place position, turns boundaries, turn is_boundary, a_block requests_per_block, each block_text, answered with_result, asked request_text, answer reply, why reason, keep remove_folded, new remap, one item
//@ words description
