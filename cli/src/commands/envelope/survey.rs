//! Deciding points, on every core, until all is known or the time is out.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use locklab_core::explore::Progress;
use locklab_core::explore::envelope::{Envelope, Outcome, critical};
use locklab_core::explore::{Answer, lengths_of};
use locklab_core::i18n::{Language, Text};
use locklab_core::time::Span;
use locklab_core::tr;

use super::inquiry::{Inquiry, Setting};
use crate::commands::explore::AT_ONCE;
use crate::commands::explore::found::{self, Break};
use crate::error::Failure;
use crate::jobs::interrupt::{Interrupt, Stop};
use crate::output::progress::ProgressLine;

/// What a survey may take.
#[derive(Clone, Debug)]
pub struct Limits {
    /// When the time is out.
    pub until: Instant,
    /// Whether the end was asked for.
    pub interrupt: Interrupt,
    /// How many bytes all searches take together.
    pub memory: usize,
    /// The language of the progress line.
    pub language: Language,
}

/// An envelope, at one value of the second figure.
#[derive(Debug)]
pub struct Line {
    /// The second figure; `None`: there is none.
    pub second: Option<Setting>,
    /// What is known along the first.
    pub envelope: Envelope,
    /// The answers at each value that breaks anything, property by property.
    broken: BTreeMap<u64, Vec<Answer>>,
    /// Why the last point that is not decided is not.
    stopped: Option<Stop>,
}

/// The answers at a point, property by property, and why its search ended before its end, if it did.
type Decided = (Vec<Answer>, Option<Stop>);

/// Everything that was decided.
#[derive(Debug)]
pub struct Survey<'a> {
    /// What was asked.
    pub inquiry: &'a Inquiry<'a>,
    /// The scenario's title.
    pub title: Text,
    /// Where the first figure was looked at.
    pub range: (u64, u64),
    /// One envelope, or one for each value of the second figure.
    pub lines: Vec<Line>,
    /// For each property that breaks, the simplest run at the least value that breaks it, on the line of the scenario's own second figure, else on the first.
    pub breaks: Vec<(u64, Break)>,
    /// What each point searched.
    pub bounds: Vec<Text>,
    /// Why it ended before its end, if somebody asked for it or the time ran out.
    pub stopped: Option<Stop>,
}

impl Limits {
    /// Why a search that takes so many bytes is not to go on, if that is so.
    fn stop(&self, bytes: usize) -> Option<Stop> {
        self.interrupt.stop(Instant::now() >= self.until, bytes >= self.memory)
    }

    fn left(&self) -> Duration {
        self.until.saturating_duration_since(Instant::now())
    }

    /// The same, but for the time: as much of it as each of so many others is to have.
    fn shared_with(&self, others: usize) -> Limits {
        Limits { until: Instant::now() + self.left() / (others + 1) as u32, ..self.clone() }
    }
}

impl<'a> Survey<'a> {
    /// Decides everything.
    pub fn make(inquiry: &'a Inquiry<'a>, limits: &Limits) -> Result<Survey<'a>, Failure> {
        let (from, to, step) = inquiry.range()?;
        let unit = inquiry.unit(inquiry.axis);
        let second = inquiry.second()?;
        let seconds: Vec<Option<Setting>> = match second.is_empty() {
            true => vec![None],
            false => second.into_iter().map(Some).collect(),
        };
        // Figures that the scenario cannot have are told before anything is searched.
        let bounds = inquiry.bounds(from)?;
        for second in &seconds {
            for end in [from, to] {
                inquiry.point(*second, end)?;
            }
        }
        let mut progress = ProgressLine::new(limits.language);
        let mut lines = Vec::new();
        let count = seconds.len();
        for (place, second) in seconds.into_iter().enumerate() {
            let (stage, search) = inquiry.search(second.as_slice())?;
            let critical = critical(search.plan(), lengths_of(&stage.scenario));
            let envelope = Envelope::new(from, to, step, unit, &critical);
            let mut line = Line { second, envelope, broken: BTreeMap::new(), stopped: None };
            line.decide(inquiry, &limits.shared_with(count - place - 1), &mut progress)?;
            lines.push(line);
        }
        let mut survey = Survey {
            inquiry,
            title: inquiry.stage.scenario.title.clone(),
            range: (from, to),
            lines,
            breaks: Vec::new(),
            bounds,
            stopped: None,
        };
        survey.stopped = survey.lines.iter().rev().find_map(|line| line.stopped);
        survey.breaks = survey.breaks()?;
        Ok(survey)
    }

    /// Whether nothing is left open.
    pub fn is_decided(&self) -> bool {
        let places = 0..self.inquiry.properties.len();
        let open = |line: &Line, place| {
            line.envelope.stretches(place).iter().any(|stretch| stretch.outcome == Outcome::Unknown)
        };
        !self.lines.iter().any(|line| places.clone().any(|place| open(line, place)))
    }

    /// How many points were decided.
    pub fn points(&self) -> usize {
        self.lines.iter().map(|line| line.envelope.decided()).sum()
    }

    /// The line of the scenario's own second figure, else the first.
    pub fn own_line(&self) -> Option<&Line> {
        let scenario = &self.inquiry.stage.scenario;
        let is_own = |line: &&Line| line.second.is_some_and(|(axis, value)| axis.own_value(scenario) == Some(value));
        self.lines.iter().find(is_own).or(self.lines.first())
    }

    /// The runs that were found at the first edges.
    fn breaks(&self) -> Result<Vec<(u64, Break)>, Failure> {
        let Some(line) = self.own_line() else { return Ok(Vec::new()) };
        let mut breaks = Vec::new();
        for place in 0..self.inquiry.properties.len() {
            let attack_at = |(value, answers): (&u64, &Vec<Answer>)| match &answers[place] {
                Answer::Broken(attack) => Some((*value, attack.clone())),
                Answer::Holds | Answer::NotApplicable | Answer::Unknown => None,
            };
            let Some((value, attack)) = line.broken.iter().find_map(attack_at) else { continue };
            let (stage, search) = self.inquiry.point(line.second, value)?;
            breaks.push((value, found::played(self.inquiry.source, &stage, &self.inquiry.lock, &search, *attack)?));
        }
        Ok(breaks)
    }
}

impl Line {
    /// Decides every point.
    fn decide(&mut self, inquiry: &Inquiry<'_>, limits: &Limits, progress: &mut ProgressLine) -> Result<(), Failure> {
        let second = self.second;
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        loop {
            let pending = self.envelope.pending();
            if pending.is_empty() {
                return Ok(());
            }
            let count = pending.len();
            let waiting = Mutex::new(VecDeque::from(pending));
            let limits = Limits { memory: limits.memory / threads, ..limits.clone() };
            let take = |mut from_least: bool, tell: &mut dyn FnMut(usize)| {
                let mut decided = Vec::new();
                loop {
                    let (value, others) = {
                        let mut waiting = waiting.lock().expect("no thread panics");
                        let value = if from_least { waiting.pop_front() } else { waiting.pop_back() };
                        (value, waiting.len())
                    };
                    let Some(value) = value else { return decided };
                    tell(others);
                    let found = point(inquiry, second, value, &limits.shared_with(1));
                    // Beside a hard point are others: those at the other end may be easier.
                    from_least ^= matches!(found, Ok((_, Some(_))));
                    decided.push((value, found));
                }
            };
            let decided: Vec<_> = std::thread::scope(|scope| {
                let workers: Vec<_> =
                    (1..threads.min(count)).map(|_| scope.spawn(|| take(false, &mut |_| {}))).collect();
                let mut decided = take(true, &mut |others| {
                    progress.show(|| {
                        tr!(
                            "{decided} points decided, {pending} more at least, at most {left} left",
                            "已判定 {decided} 个点，至少还有 {pending} 个，最多还需 {left}",
                            decided = self.envelope.decided() as u64,
                            pending = others as u64,
                            left = Span::from_secs(limits.left().as_secs())
                        )
                    });
                });
                workers.into_iter().for_each(|worker| decided.extend(worker.join().expect("a search does not panic")));
                decided
            });
            for (value, decided) in decided {
                let (answers, stopped) = decided?;
                self.stopped = stopped.or(self.stopped);
                let outcomes: Vec<Outcome> = answers.iter().map(Outcome::from).collect();
                if outcomes.contains(&Outcome::Broken) {
                    self.broken.insert(value, answers);
                }
                self.envelope.settle(value, outcomes);
            }
        }
    }
}

/// Decides one point.
fn point(inquiry: &Inquiry<'_>, second: Option<Setting>, value: u64, limits: &Limits) -> Result<Decided, Failure> {
    if let Some(stop) = limits.stop(0) {
        return Ok((vec![Answer::Unknown; inquiry.properties.len()], Some(stop)));
    }
    let (_, mut search) = inquiry.point(second, value)?;
    let stopped = loop {
        if search.advance(AT_ONCE) == Progress::Over {
            break None;
        }
        if let Some(stop) = limits.stop(search.bytes()) {
            search.give_up();
            break Some(stop);
        }
    };
    Ok((search.answers().map(|(_, answer)| answer).collect(), stopped))
}
