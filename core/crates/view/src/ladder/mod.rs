//! The ladder, which compares the runs of several locks under the same faults, on one time axis.
//!
//! ```text
//!                   0s                 17s
//! v1 SETNX          AAaaaaaaaaaaaaaaaaaBBB  ✓ No damage: B waited 16 s for the lock
//! v4 Lua release    AAaaaaaaaaa###aaaaA     ✗ Data corrupted: B's deposit was lost
//! ```

mod mark;
pub use mark::ResultMark;

mod plot;
mod sketch;
mod strip;
mod svg;
mod text;

use locklab_checker::{Property, Report};
use locklab_history::History;
use locklab_history::time::{Span, Time};

use locklab_i18n::Text;

use self::sketch::Item;
use self::strip::Segment;
use crate::Highlight;

/// Two times look the same if the axis is at least this many times as long as their distance.
const RESOLUTION: u64 = 200;

/// The runs of one scenario with several locks.
#[derive(Clone, Debug, Default)]
pub struct Ladder {
    /// The runs, from top to bottom.
    pub rows: Vec<LadderRow>,
}

/// The run of one lock.
#[derive(Clone, Debug)]
pub struct LadderRow {
    /// The lock, such as "v4 Lua release".
    pub name: Text,
    /// How the run ended.
    pub mark: ResultMark,
    /// The first line of its report.
    pub outcome: Text,
    /// The length of the longest wait for the lock.
    pub longest_wait: Span,
    clients: Vec<String>,
    strip: Vec<Segment>,
    end: Time,
    /// What an image shows. Text has room only for the `strip`.
    items: Vec<Item>,
    /// Readers, and the holders of different keys, may be in their critical sections together.
    is_overlap_a_violation: bool,
}

impl LadderRow {
    /// Creates the row of a checked run.
    pub fn new(name: Text, history: &History, report: &Report) -> LadderRow {
        let scene = crate::scene(history, Highlight::from_report(report, &history.header));
        let headline = report.headline(history);
        LadderRow {
            name,
            mark: ResultMark::from(&headline),
            outcome: headline.text(),
            longest_wait: report.metrics.longest_wait,
            clients: history.header.clients.iter().map(|client| client.name.clone()).collect(),
            strip: strip::segments(&scene),
            items: sketch::sketch(&scene, history, report),
            end: scene.times.last().copied().unwrap_or(Time::START),
            is_overlap_a_violation: report.verdict(Property::MutualExclusion).is_violated(),
        }
    }

    /// Creates the row of a lock that could not run.
    pub fn without_run(name: Text, reason: Text) -> LadderRow {
        LadderRow {
            name,
            mark: ResultMark::Unknown,
            outcome: reason,
            longest_wait: Span::ZERO,
            clients: Vec::new(),
            strip: Vec::new(),
            items: Vec::new(),
            end: Time::START,
            is_overlap_a_violation: false,
        }
    }

    fn looks_like(&self, other: &LadderRow, tolerance: Span) -> bool {
        let is_close = |left: Time, right: Time| left.0.abs_diff(right.0) <= tolerance.0;
        let is_alike = |(left, right): (&Item, &Item)| {
            (left.symbol, left.track, left.tone, &left.labels) == (right.symbol, right.track, right.tone, &right.labels)
                && is_close(left.from, right.from)
                && is_close(left.until, right.until)
        };
        (self.mark, &self.outcome) == (other.mark, &other.outcome)
            && self.items.len() == other.items.len()
            && self.items.iter().zip(&other.items).all(is_alike)
    }
}

impl Ladder {
    /// Groups the indices of the rows that have the same picture and outcome, in the order of each group's first row.
    ///
    /// `SETNX` with `EXPIRE` takes a round trip more than `SET NX EX`, which nobody can see on an axis of 20 s.
    /// A renewal or another label does set a row apart.
    pub fn equal_runs(&self) -> Vec<Vec<usize>> {
        let tolerance = Span(self.end().0 / RESOLUTION);
        let mut groups: Vec<Vec<usize>> = Vec::new();
        for (index, row) in self.rows.iter().enumerate() {
            match groups.iter_mut().find(|group| self.rows[group[0]].looks_like(row, tolerance)) {
                Some(group) => group.push(index),
                None => groups.push(vec![index]),
            }
        }
        groups
    }

    /// Returns the end of the axis: the last change in any row, and a quarter more if some state outlasts its run.
    fn end(&self) -> Time {
        let last_change = |segment: &Segment| if segment.is_open() { segment.from } else { segment.until };
        let last = self.segments().map(last_change).max().unwrap_or(Time::START).0;
        if last == 0 {
            return self.rows.iter().map(|row| row.end).fold(Time(1), Time::max);
        }
        let margin = if self.segments().any(Segment::is_open) { last / 4 } else { 0 };
        Time(last + margin)
    }

    fn items(&self) -> impl Iterator<Item = &Item> {
        self.rows.iter().flat_map(|row| &row.items)
    }

    fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.rows.iter().flat_map(|row| &row.strip)
    }
}

/// Returns the position of `time` on an axis from zero to `end` that is `length` units long.
fn position(time: Time, end: Time, length: usize) -> usize {
    (u128::from(time.min(end).0) * length as u128 / u128::from(end.0)) as usize
}

/// Returns at most `count` round times after zero, up to `end`, and zero itself.
fn ticks(end: Time, count: usize) -> impl Iterator<Item = Time> {
    // Each unit in microseconds, with the number of powers of ten for which it is used.
    let units = [(1, 8), (60_000_000, 2), (3_600_000_000, 9)];
    let decades = units.into_iter().flat_map(|(unit, powers)| (0..powers).map(move |power| unit * 10_u64.pow(power)));
    let mut steps = decades.flat_map(|decade| [decade, 2 * decade, 5 * decade]);
    let step = steps.find(|step| end.0 / step <= count as u64).unwrap_or(end.0);
    (0..=end.0 / step).map(move |index| Time(index * step))
}
