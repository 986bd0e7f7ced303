//! Draws a trial as a [`Scene`], with a lane for each request and each service, and the holds of the locks.
//!
//! A trace has no critical sections, grants or resource, so it is not turned into a history first.

use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_i18n::{Text, tr};
use locklab_view::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Lane, LaneId, LaneOwner, Mark, MarkKind, Point, Prominence, Scene,
    Tone,
};

use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::cause::name;
use crate::coverage::Service;
use crate::locks::{Hold, LockEvent, LockUse};
use crate::search::Window;
use crate::step::{Reply, Step, StepName};
use crate::trace::{Event, EventKind, Trace};
use crate::trial::Trial;

const FAULT_LANE: LaneId = LaneId(0);

/// The lane of the first service, which is Redis. It follows those of the faults and the requests.
const REDIS_LANE: u16 = 3;

/// A reply that takes longer is drawn apart from its request, which was probably waiting for a lock.
const SLOW_REPLY: Span = Span::from_millis(50);

/// Something that has a position in the timeline.
enum Item<'a> {
    Event(&'a Event),
    /// The step with this index is passed on, and then retried a number of times.
    Step {
        index: usize,
        retries: u64,
    },
    /// The slow reply to the step with this index arrives.
    Reply(usize),
    /// The step with this index starts to wait behind the paused one.
    Queued(usize),
}

struct Builder<'a> {
    trace: &'a Trace,
    locks: LockUse,
    /// The steps at the edges of the window, which a short timeline keeps for both requests.
    cited: Vec<&'a StepName>,
    /// The exact time of each item. Those of the scene are rounded to milliseconds.
    times: Vec<Time>,
    /// The exchange of each step that has one.
    exchanges: Vec<Option<usize>>,
    scene: Scene,
}

/// Draws a failed `trial` of `window`. `message` says what was wrong.
pub(crate) fn scene(
    baseline: &Baseline,
    window: &Window,
    trial: &Trial,
    services: &[Service],
    message: &Text,
) -> Scene {
    let steps = baseline.profiles[window.plan.actor].steps();
    let edges = [window.first.saturating_sub(1), trial.plan.step, window.last];
    let mut builder = Builder {
        trace: &trial.trace,
        locks: baseline.lock_use(&trial.trace),
        cited: edges.iter().map(|index| &steps[*index].name).collect(),
        times: Vec::new(),
        exchanges: vec![None; trial.trace.steps.len()],
        scene: empty_scene(message, services),
    };
    for (at, item) in items(baseline, &trial.trace) {
        builder.add(at, &item);
    }
    let end = builder.next_point(builder.times.last().copied().unwrap_or_default());
    let verdict =
        builder.mark(FAULT_LANE, end, MarkKind::Failed(None), Tone::Violation, message.clone(), message.clone());
    builder.scene.owners.push(verdict);
    builder.scene.end = end.time;
    builder.add_bars();
    builder.scene
}

/// Returns everything to draw, in order. The retries of a step are counted instead.
fn items<'a>(baseline: &Baseline, trace: &'a Trace) -> Vec<(Time, Item<'a>)> {
    let mut items: Vec<(Time, Item)> = trace.events.iter().map(|event| (event.at, Item::Event(event))).collect();
    for actor in Actor::BOTH {
        // The position in `items` of the request's last step, if the next one could be a retry of it.
        let mut retried: Option<(usize, &Step)> = None;
        for (index, step) in trace.steps.iter().enumerate().filter(|(_, step)| step.actor == actor) {
            let Some(delivered) = step.delivered else { continue };
            if let Some((position, earlier)) = retried
                && earlier.label == step.label
                && earlier.took_effect() == step.took_effect()
                && !baseline.profiles[actor].is_progress(step)
                && let Item::Step { retries, .. } = &mut items[position].1
            {
                *retries += 1;
                continue;
            }
            retried = Some((items.len(), step));
            items.push((delivered, Item::Step { index, retries: 0 }));
            items.extend(step.is_queued.then_some((step.sent, Item::Queued(index))));
            items
                .extend(step.answered.filter(|at| at.since(delivered) > SLOW_REPLY).map(|at| (at, Item::Reply(index))));
        }
    }
    items.sort_by_key(|(at, _)| *at);
    items
}

impl Builder<'_> {
    fn add(&mut self, at: Time, item: &Item) {
        let point = self.next_point(at);
        let owner = match *item {
            Item::Event(event) => self.event(event, point),
            Item::Step { index, retries } => self.step(index, retries, point),
            Item::Reply(index) => {
                let exchange = self.exchanges[index].expect("a step is passed on before it is answered");
                self.scene.exchanges[exchange].received = Some(point);
                Element::Exchange(exchange as u32)
            }
            Item::Queued(index) => {
                let Step { actor, label, .. } = &self.trace.steps[index];
                let text =
                    tr!("{actor}'s {step} waits behind it on the same connection", actor, step = label.to_string());
                self.mark(lane(*actor), point, MarkKind::Note, tone(*actor), tr!("queued"), text)
            }
        };
        self.scene.owners.push(owner);
    }

    fn next_point(&mut self, at: Time) -> Point {
        let time = Time::START + Span::from_millis(at.since(Time::START).as_millis());
        self.times.push(at);
        self.scene.times.push(time);
        Point { time, event: self.times.len() as u32 - 1 }
    }

    fn event(&mut self, event: &Event, at: Point) -> Element {
        let actor = event.actor;
        match &event.kind {
            EventKind::Started => self.mark(
                lane(actor),
                at,
                MarkKind::Entered,
                tone(actor),
                Text::default(),
                tr!("{actor} starts", actor),
            ),
            EventKind::Paused(index) => {
                let text =
                    tr!("{actor} is paused before {step}", actor, step = self.trace.steps[*index].label.to_string());
                self.mark(FAULT_LANE, at, MarkKind::Fault, Tone::Fault, tr!("pause {actor}", actor), text)
            }
            EventKind::Resumed => {
                let text = tr!("{actor} resumes", actor);
                self.mark(FAULT_LANE, at, MarkKind::Recovery, Tone::Fault, text.clone(), text)
            }
            EventKind::Failed(index) => {
                let text = tr!("{actor}'s {step} fails", actor, step = self.trace.steps[*index].label.to_string());
                self.mark(FAULT_LANE, at, MarkKind::Fault, Tone::Fault, text.clone(), text)
            }
            EventKind::Expired(key) => {
                let text = tr!("{actor}'s lease on {key} expires", actor, key = name(key));
                self.mark(LaneId(REDIS_LANE), at, MarkKind::Expired, Tone::Fault, tr!("expired"), text)
            }
            EventKind::Ended(answer) => {
                let text = tr!("{actor} ends: {answer}", actor, answer = answer.describe());
                self.mark(lane(actor), at, MarkKind::Note, tone(actor), Text::default(), text)
            }
        }
    }

    fn mark(&mut self, lane: LaneId, at: Point, kind: MarkKind, tone: Tone, label: Text, description: Text) -> Element {
        let prominence = if kind == MarkKind::Entered { Prominence::Normal } else { Prominence::High };
        self.scene.marks.push(Mark { lane, row: 0, at, kind, tone, prominence, label, description });
        let element = Element::Mark(self.scene.marks.len() as u32 - 1);
        if tone == Tone::Fault {
            self.scene.cited.push(element);
        }
        element
    }

    fn step(&mut self, index: usize, retries: u64, at: Point) -> Element {
        let step = &self.trace.steps[index];
        let event = self.locks.events[index].as_ref();
        let is_random = step.name.label.object.contains('*') && event.is_none();
        let request = Text::same(if is_random { step.name.label.to_string() } else { step.label.to_string() });
        let sent = tr!("{actor}: {request}", actor = step.actor, request);
        let reply = describe_reply(step, event);
        let mut description = reply.as_ref().map_or(sent.clone(), |reply| tr!("{sent} → {reply}", sent, reply));
        if retries > 0 {
            description = tr!("{description} ({count} times)", description, count = retries + 1);
        }
        let changed_holder = matches!(event, Some(LockEvent::Acquired(_) | LockEvent::Released(_)));
        let element = Element::Exchange(self.scene.exchanges.len() as u32);
        if self.cited.contains(&&step.name)
            || (matches!(event, Some(LockEvent::Refused(_))) && step.name.occurrence == 1)
        {
            self.scene.cited.push(element);
        }
        self.exchanges[index] = Some(self.scene.exchanges.len());
        self.scene.exchanges.push(Exchange {
            reply_due: None,
            client: lane(step.actor),
            server: LaneId(REDIS_LANE + step.label.service as u16),
            sent: at,
            executed: Some(at),
            received: Some(at),
            failure: None,
            target: ExchangeTarget::Service(Phase::Resource),
            operation: None,
            outcome: None,
            tone: tone(step.actor),
            label: request.clone(),
            request,
            reply: reply
                .or_else(|| step.answered.filter(|answered| answered.since(at.time) > SLOW_REPLY).map(|_| tr!("done"))),
            blocked_description: Some(sent),
            effects: Vec::new(),
            changed_holder,
            changed_key: step.took_effect(),
            fan: None,
            description,
        });
        element
    }

    fn add_bars(&mut self) {
        for event in self.trace.events.iter().filter(|event| matches!(event.kind, EventKind::Paused(_))) {
            let resumed = self.trace.time_of(event.actor, &EventKind::Resumed);
            let description = tr!("{actor} is paused", actor = event.actor);
            let bar = self.bar(event.actor, event.at, resumed, description);
            self.scene.bars.push(Bar { kind: BarKind::Paused, label: tr!("paused"), ..bar });
        }
        for (index, Hold { actor, key, from, until, .. }) in self.locks.holds.iter().enumerate() {
            let bar = self.bar(*actor, *from, *until, tr!("{actor} holds {key}", actor, key = name(key)));
            let earlier = self.locks.holds[..index].iter();
            let row = earlier.filter(|hold| hold.until.is_none_or(|until| until > *from)).count() as u8;
            let redis = &mut self.scene.lanes[usize::from(REDIS_LANE)];
            redis.rows = redis.rows.max(row.saturating_add(1));
            let label = Text::same(actor.to_string());
            let note = Text::same(name(key));
            self.scene.bars.push(Bar {
                lane: LaneId(REDIS_LANE),
                row,
                kind: BarKind::Lease,
                label,
                note,
                ..bar.clone()
            });
            self.scene.bars.push(bar);
        }
    }

    /// Returns a bar on the lane of `actor`. Without an end, it lasts to the end of the scene.
    fn bar(&self, actor: Actor, from: Time, until: Option<Time>, description: Text) -> Bar {
        Bar {
            lane: lane(actor),
            row: 0,
            kind: BarKind::Section,
            tone: tone(actor),
            from: self.point_at(from),
            until: self.point_at(until.unwrap_or(Time::NEVER)),
            open: until.is_none(),
            label: Text::default(),
            note: Text::default(),
            description,
        }
    }

    /// Returns the position of the last item up to the time `at`.
    fn point_at(&self, at: Time) -> Point {
        let event = self.times.partition_point(|time| *time <= at).saturating_sub(1);
        Point { time: self.scene.times[event], event: event as u32 }
    }
}

/// Returns what a reply means, unless it is an ordinary success.
fn describe_reply(step: &Step, event: Option<&LockEvent>) -> Option<Text> {
    Some(match (event, step.reply?) {
        (Some(LockEvent::Acquired(_)), _) => tr!("locked"),
        (Some(LockEvent::Released(_)), _) => tr!("unlocked"),
        (Some(LockEvent::Refused(_)), _) => tr!("lock busy"),
        (_, Reply::Confirmed | Reply::Data) => return None,
        (_, Reply::Nil) => Text::same("nil"),
        (_, Reply::Rows(count)) => tr!("{count} row" | "{count} rows", count),
        (_, Reply::Status(status)) => Text::same(status.to_string()),
        (_, Reply::Error) => tr!("trial" => "error"),
        (_, Reply::Deadlock) => tr!("deadlock"),
    })
}

fn empty_scene(title: &Text, services: &[Service]) -> Scene {
    let faults = (LaneOwner::Faults, tr!("faults"));
    let requests = Actor::BOTH.map(|actor| (LaneOwner::Client(ClientId(actor as u16)), Text::same(actor.to_string())));
    let servers = (0..).zip(services).map(|(id, service)| (LaneOwner::Node(NodeId(id)), Text::same(service.name())));
    let lanes = [faults].into_iter().chain(requests).chain(servers);
    Scene {
        title: title.clone(),
        lock: String::new(),
        end: Time::START,
        lanes: lanes.map(|(owner, name)| Lane { owner, description: name.clone(), name, rows: 1 }).collect(),
        bars: Vec::new(),
        marks: Vec::new(),
        exchanges: Vec::new(),
        fans: Vec::new(),
        replications: Vec::new(),
        folds: Vec::new(),
        highlights: Vec::new(),
        times: Vec::new(),
        owners: Vec::new(),
        cited: Vec::new(),
        outline: locklab_view::Outline::default(),
        has_round_times: false,
        is_about_order: true,
    }
}

fn lane(actor: Actor) -> LaneId {
    LaneId(FAULT_LANE.0 + 1 + actor as u16)
}

fn tone(actor: Actor) -> Tone {
    Tone::Client(ClientId(actor as u16))
}
