//! Holds whose lease ended before their release, and the statistics of the holders that came back afterwards.

use std::collections::BTreeMap;

use locklab_history::Phase;
use locklab_history::time::Time;

use super::durations::Durations;
use super::hold::{Change, Hold, Step};

/// A hold whose lease ended before its release.
#[derive(Clone, Debug)]
pub(super) struct Lapse {
    /// The hold, with its requests after the end.
    pub hold: Hold,
    /// When the lease ended.
    pub ended: Time,
    pub ending: Ending,
    /// Why the holder is thought to have come back, if it is.
    pub basis: Option<Basis>,
    /// At most two other holds: the next one, then the one whose lease a late request changed.
    pub rivals: Vec<Hold>,
}

/// How a lease ended without a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    Expired,
    /// Another client deleted or overwrote the key.
    Removed,
}

/// The evidence that a request came from a former holder, strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Basis {
    /// It has that holder's token.
    Token,
    /// Both `Connection` and `Elimination` apply.
    ConnectionAndElimination,
    /// It came on that holder's connection.
    Connection,
    /// It changes a key that nobody else holds.
    Elimination,
    /// It is an owner check that no change followed.
    Read,
}

/// The holders that came back after their lease had ended.
#[derive(Clone, Debug, Default)]
pub(super) struct Returns {
    pub hold_times: Durations,
    /// The time from each expiry to the holder's last request.
    pub overruns: Durations,
    /// How often another client had got the lock meanwhile.
    pub overlaps: u64,
    pub failed_renewals: u64,
    /// How often the holder changed or removed the lease of another client.
    pub foreign_changes: u64,
    /// The first example of each kind.
    pub examples: BTreeMap<ExampleKind, Lapse>,
}

/// What distinguishes two examples that may lead to different findings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ExampleKind {
    has_rival: bool,
    /// The operation with which the late holder changed another client's lease.
    foreign_change: Option<Phase>,
}

impl Lapse {
    /// Returns whether the holder is thought to have sent a request after its lease had ended.
    pub fn has_come_back(&self) -> bool {
        self.basis.is_some()
    }

    /// Returns whether another client is noted as a holder after the end of this lease.
    pub fn has_rival(&self) -> bool {
        !self.rivals.is_empty()
    }

    /// Notes `hold` as the next holder, unless there already is one.
    pub fn offer_successor(&mut self, hold: &Hold) {
        if !self.has_rival() {
            self.rivals.push(hold.clone());
        }
    }

    /// Notes the hold whose lease a late request has changed. The next holder is kept too, if it is another one.
    pub fn set_victim(&mut self, victim: Hold) {
        self.rivals.retain(|rival| rival.acquire().line != victim.acquire().line);
        // Only the first rival is the next holder. A second one is an earlier victim.
        self.rivals.truncate(1);
        self.rivals.push(victim);
    }

    /// Returns the holder's requests from the end of its lease on.
    fn late_steps(&self) -> impl Iterator<Item = &Step> {
        self.hold.steps.iter().filter(|step| step.request.at >= self.ended)
    }
}

impl Returns {
    /// Records a holder that came back. A client that got the lock after its last request is no rival.
    pub fn add(&mut self, mut lapse: Lapse) {
        let last = lapse.hold.last();
        lapse.rivals.retain(|rival| rival.acquire().line < last.line);
        let foreign_change = lapse.late_steps().find(|step| step.change != Change::None).map(|step| step.phase);
        self.hold_times.add(last.at.since(lapse.hold.acquire().at));
        self.foreign_changes += u64::from(foreign_change.is_some());
        self.failed_renewals += lapse.late_steps().filter(|step| step.phase == Phase::Renew).count() as u64;
        // The history of a removed lease would also need the client that removed it, which has its own example.
        if lapse.ending == Ending::Expired {
            let has_rival = lapse.has_rival();
            self.overruns.add(last.at.since(lapse.ended));
            self.overlaps += u64::from(has_rival);
            self.examples.entry(ExampleKind { has_rival, foreign_change }).or_insert(lapse);
        }
    }

    pub fn merge(&mut self, other: &Returns) {
        self.hold_times.merge(&other.hold_times);
        self.overruns.merge(&other.overruns);
        self.overlaps += other.overlaps;
        self.failed_renewals += other.failed_renewals;
        self.foreign_changes += other.foreign_changes;
        for (kind, lapse) in &other.examples {
            self.examples.entry(*kind).or_insert_with(|| lapse.clone());
        }
    }
}
