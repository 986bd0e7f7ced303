//! User-visible text for properties, verdicts and reports.

use locklab_history::{Access, EventKind, Guard, History, Outcome};
use locklab_i18n::{Language, Text, tr};

use super::{CoveragePoint, Property, Report, Verdict, Violation};

impl Report {
    /// Lists the kinds of violation in this run, such as "lease overrun, stale write". Empty if there are none.
    pub fn violation_names(&self) -> Text {
        Text::join_clauses(self.violated().map(|property| self.violation_name(property)))
    }

    /// Returns the [name](Violation::name) of the first violation of `property`.
    pub fn violation_name(&self, property: Property) -> Text {
        self.verdict(property).violations().first().map_or_else(|| property.violation(), Violation::name)
    }

    /// Says what the guard rejected, and why the stale writes that got through were harmless.
    ///
    /// Call this only if the data is intact, because it assumes that no accepted write did harm.
    pub fn protection(&self, history: &History) -> Vec<Text> {
        let mut guards = history.header.resources.iter().map(|resource| resource.guard);
        let only_fences = guards.all(|guard| guard == Guard::None || guard.checks_tokens());
        let rejected = match (self.metrics.rejected_writes, only_fences) {
            (0, _) => None,
            (n, true) => Some(tr!("{n} stale write rejected" | "{n} stale writes rejected", n)),
            (n, _) => Some(tr!("{n} write rejected" | "{n} writes rejected", n)),
        };
        let stale = self.verdict(Property::NoStaleWrite).violations();
        let mut reasons: Vec<Harmless> = stale.iter().map(|violation| Harmless::new(violation, history)).collect();
        reasons.sort();
        let accepted = reasons.chunk_by(Harmless::eq).map(|group| group[0].describe(group.len() as u64));
        rejected.into_iter().chain(refusals(history)).chain(self.conditional_updates()).chain(accepted).collect()
    }

    /// Says why the data did not need the lock, if it got only conditional updates.
    pub(crate) fn conditional_updates(&self) -> Option<Text> {
        self.only_conditional_updates.then(|| tr!("each update checked and changed the value in one step"))
    }
}

fn refusals(history: &History) -> Option<Text> {
    let events = history.events.iter();
    let refused =
        events.filter(|it| matches!(&it.kind, EventKind::Effect(effect) if effect.outcome == Outcome::Refused));
    let n = refused.count() as u64;
    (n > 0).then(|| tr!("{n} update refused" | "{n} updates refused", n))
}

/// The reason that a stale write left the data intact.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Harmless {
    LatestValue,
    NothingLost,
    ThirdParty,
}

impl Harmless {
    fn new(stale_write: &Violation, history: &History) -> Harmless {
        let EventKind::Effect(effect) = &history.events[stale_write.event].kind else { return Harmless::NothingLost };
        match &effect.outcome {
            _ if effect.access == Access::Call => Harmless::ThirdParty,
            Outcome::Accepted(result) if result.follows_latest() => Harmless::LatestValue,
            _ => Harmless::NothingLost,
        }
    }

    fn describe(self, n: u64) -> Text {
        match self {
            Harmless::LatestValue => tr!(
                "{n} stale write accepted but based on the latest value"
                    | "{n} stale writes accepted but based on the latest value",
                n
            ),
            Harmless::NothingLost => tr!(
                "{n} stale write accepted but no update missing from the final value"
                    | "{n} stale writes accepted but no update missing from the final value",
                n
            ),
            Harmless::ThirdParty => tr!(
                "{n} stale call reached the third party but not the data"
                    | "{n} stale calls reached the third party but not the data",
                n
            ),
        }
    }
}

impl Violation {
    /// Like [`Property::violation`], but calls a lock that is stuck in a cycle of waits a deadlock.
    pub fn name(&self) -> Text {
        match (self.property, self.grant) {
            (Property::NoDeadlock, None) => tr!("deadlock"),
            _ if self.is_lost_message() => tr!("violation" => "lost message"),
            (property, _) => property.violation(),
        }
    }
}

impl Verdict {
    /// Returns the display name.
    pub fn title(&self) -> Text {
        match self {
            Verdict::Holds => tr!("holds"),
            Verdict::Violated { .. } => tr!("violated"),
            Verdict::Unknown => tr!("unknown"),
            Verdict::NotTested => tr!("not tested"),
            Verdict::NotApplicable => tr!("not applicable"),
        }
    }
}

impl CoveragePoint {
    /// Returns the display name.
    pub fn title(self) -> Text {
        match self {
            CoveragePoint::Acquisition => tr!("acquisition"),
            CoveragePoint::Contention => tr!("competing clients"),
            CoveragePoint::Takeover => tr!("taking over an unreleased lock"),
            CoveragePoint::Renewal => tr!("lease renewal"),
            CoveragePoint::BareQuorum => tr!("holding only the smallest majority of nodes"),
            CoveragePoint::StoreError => tr!("an error from the store"),
            CoveragePoint::DataAtRisk => tr!("a write that the lock did not protect"),
        }
    }
}

impl Property {
    /// Returns the display name, such as "no stale write". To report a violation, use [`Property::violation`].
    pub fn title(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("mutual exclusion"),
            Property::NoOverrun => tr!("no lease overrun"),
            Property::NoStaleWrite => tr!("no stale write"),
            Property::NoLostUpdate => tr!("no lost update"),
            Property::NoForeignRelease => tr!("no foreign release"),
            Property::NoFalseSuccess => tr!("no false success"),
            Property::Continuity => tr!("lease continuity"),
            Property::NoDeadlock => tr!("no deadlock"),
            Property::NoLeak => tr!("no leaked lock"),
            Property::Progress => tr!("progress"),
            Property::Available => tr!("availability"),
            Property::FencingMonotonic => tr!("monotonic fencing tokens"),
            Property::NoOversell => tr!("no overselling"),
            Property::NoOverdraft => tr!("no overdraft"),
            Property::RowLimit => tr!("rows within their limit"),
            Property::OneWinner => tr!("one winner"),
            Property::ExactlyOnce => tr!("exactly once"),
            Property::AllOrNothing => tr!("all or nothing"),
            Property::NoMissedRun => tr!("no missed run"),
            Property::NoWastedWork => tr!("no wasted work"),
            Property::Fairness => tr!("fairness"),
            Property::NoOverlap => tr!("no overlapping work"),
            Property::NoOutdatedRead => tr!("no outdated read"),
            Property::NoCallIfRefused => tr!("no call if refused"),
            Property::NoLockLeftBehind => tr!("no lock left behind"),
            Property::NoFailedRequest => tr!("no failed request"),
        }
    }

    /// Returns the name of a violation of this property, such as "stale write".
    pub fn violation(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("concurrent holders"),
            Property::NoOverrun => tr!("lease overrun"),
            Property::NoStaleWrite => tr!("stale write"),
            Property::NoLostUpdate => tr!("lost update"),
            Property::NoForeignRelease => tr!("foreign release"),
            Property::NoFalseSuccess => tr!("false success"),
            Property::Continuity => tr!("lease gap"),
            Property::NoDeadlock => tr!("stuck lock"),
            Property::NoLeak => tr!("leaked lock"),
            Property::Progress => tr!("stalled waiter"),
            Property::Available => tr!("lock unavailable"),
            Property::FencingMonotonic => tr!("non-increasing token"),
            Property::NoOversell => tr!("overselling"),
            Property::NoOverdraft => tr!("overdraft"),
            Property::RowLimit => tr!("too many rows"),
            Property::OneWinner => tr!("two winners"),
            Property::ExactlyOnce => tr!("duplicate effect"),
            Property::AllOrNothing => tr!("half-done operation"),
            Property::NoMissedRun => tr!("missed job run"),
            Property::NoWastedWork => tr!("repeated work"),
            Property::Fairness => tr!("unfair ordering"),
            Property::NoOverlap => tr!("overlapping work"),
            Property::NoOutdatedRead => tr!("outdated read"),
            Property::NoCallIfRefused => tr!("call for a refused request"),
            Property::NoLockLeftBehind => tr!("lock left behind"),
            Property::NoFailedRequest => tr!("failed request"),
        }
    }

    /// Returns the label used in lists: the id in English and the display name in Chinese. `FromStr` accepts both.
    pub fn label(self) -> Text {
        Text::new(self.name(), self.title().in_language(Language::Chinese))
    }

    /// Returns a one-sentence definition.
    pub fn description(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("Conflicting clients are never in the critical section at the same time."),
            Property::NoOverrun => tr!("A client is in the critical section only while its lease is valid."),
            Property::NoStaleWrite => {
                tr!("After serving a newer holder, the resource accepts no write from an earlier one.")
            }
            Property::NoLostUpdate => {
                tr!("The final value reflects the initial data and every acknowledged update.")
            }
            Property::NoForeignRelease => tr!("No client releases or extends a lock that another client holds."),
            Property::NoFalseSuccess => {
                tr!("An acquire or renewal reports success only if the client has a valid lease.")
            }
            Property::Continuity => tr!("A lease that lapses is not silently re-created before the release."),
            Property::NoDeadlock => {
                tr!("An abandoned lock is eventually freed, and no client waits for itself or in a cycle.")
            }
            Property::NoLeak => tr!(
                "A release or failed acquire leaves no lease, renewal ends with the work, and no client waits behind its own key."
            ),
            Property::Progress => {
                tr!("After the last fault, a client waiting for an unused lock acquires it within the time limit.")
            }
            Property::Available => {
                tr!("While servers are unreachable, some client still acquires the lock within the time limit.")
            }
            Property::FencingMonotonic => {
                tr!("Each new holder receives a higher fencing token.")
            }
            Property::NoOversell => tr!("Sales never exceed the initial stock."),
            Property::NoOverdraft => tr!("Withdrawals never take a balance below its minimum."),
            Property::RowLimit => tr!("There are never more rows than their limit."),
            Property::OneWinner => tr!("Only one transition changes a status."),
            Property::ExactlyOnce => tr!("No update or call of an operation takes effect twice."),
            Property::AllOrNothing => tr!("An operation has all of its effects or none."),
            Property::NoMissedRun => tr!("Each scheduled run of a job, and each message of a queue, takes effect."),
            Property::NoWastedWork => tr!("Work that is safe to repeat is still done only once."),
            Property::Fairness => tr!("A waiting client is overtaken no more often than the lock allows."),
            Property::NoOverlap => tr!("Two runs of the same work never overlap, whatever locks they hold."),
            Property::NoCallIfRefused => tr!("No call is made for a request that a limit refuses."),
            Property::NoLockLeftBehind => {
                tr!("The lock of a finished or dead holder ends by itself, before two runs in a row are skipped.")
            }
            Property::NoFailedRequest => tr!("No valid request fails, unless a fault makes it fail."),
            Property::NoOutdatedRead => {
                tr!(
                    "No request acts on a value that it only reads after another has changed it, and no cache entry ends older than its source."
                )
            }
        }
    }
}
