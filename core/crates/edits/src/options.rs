//! The edits that can be made to one design.

use locklab_history::time::Span;
use locklab_history::{Guard, History, ResourceKind};
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_scenario::{DuplicateCost, EditKind, FaultKind, ResourceStore};

use super::lease::{self, LeaseUse};
use super::{Design, Edit, LockRepair, MisplacedStep, contention, meaning};

/// The locks that may take the place of the user's, simplest first.
const OTHER_LOCKS: [&str; 4] = ["token-lua", "watchdog", "redlock", "etcd"];

/// The options of a client or a lock that can themselves be the flaw. The lock's own parameters can too.
const RISKY_SETTINGS: [&str; 4] = ["on_acquire_failure", "on_resource_timeout", "shares_token", "token"];

/// The edits for one design. A fix has any of the repairs, and at most one choice from each other list.
#[derive(Debug)]
pub struct Options {
    /// The design in the file.
    pub current: Design,
    /// The edits that the lock and its use plainly call for.
    pub repairs: Vec<Edit>,
    /// The choices of protection. Each of several resources can get another.
    pub guards: Vec<Edit>,
    /// The *dimensions*: lists of edits that exclude each other.
    pub dimensions: Vec<Vec<Edit>>,
    /// The other locks, those on the file's own servers first.
    pub locks: Vec<Edit>,
}

impl Options {
    /// Lists the edits that the file does not rule out. This takes a few runs of single clients.
    pub fn new(current: &Design) -> Options {
        let mut repaired = with_repairs(current);
        let mut lease = LeaseUse::measure(&repaired).ok();
        if lease.as_ref().is_some_and(|lease| lease.is_too_short)
            && let Some(renewal) = lease::renewal(&repaired).filter(|renewal| is_allowed(renewal, current))
        {
            repaired = repaired.with([&renewal]);
            lease = LeaseUse::measure(&repaired).ok();
        }
        let mut options = Options {
            guards: current.with([&Edit::LookAgain]).suitable_guards().into_iter().map(Edit::Guard).collect(),
            dimensions: dimensions(&repaired, lease.as_ref()),
            locks: locks(current),
            repairs: repaired.edits,
            current: current.clone(),
        };
        options.retain(|edit| is_allowed(edit, current));
        // An owner check needs no retry, and would win by its number of edits. But it costs a write for each read, and
        // can reject the real holder, so it only stands in for a version check that is ruled out.
        let guard = |edit: &Edit| if let Edit::Guard(protection) = edit { protection.guard() } else { Guard::None };
        if options.guards.iter().any(|edit| guard(edit).detects_conflicts()) {
            options.guards.retain(|edit| !guard(edit).checks_owner());
        }
        options
    }

    /// Like [`Options::new`], with the edit for slow polling in `run`.
    pub fn for_run(current: &Design, run: &History) -> Options {
        let mut options = Options::new(current);
        let sleep = contention::shorter_sleep(run).filter(|edit| is_allowed(edit, current));
        // It comes first, because a longer wait would only put up with the delay.
        options.dimensions.insert(0, Vec::from_iter(sleep));
        options
    }

    /// Keeps only the wanted edits. The repairs stay.
    pub fn retain(&mut self, is_wanted: impl Fn(&Edit) -> bool) {
        self.guards.retain(&is_wanted);
        self.dimensions.iter_mut().for_each(|dimension| dimension.retain(&is_wanted));
        self.locks.retain(&is_wanted);
    }

    /// Returns whether a design may be recommended.
    pub fn allows(&self, design: &Design) -> bool {
        let never_frees_key =
            design.changes_lock() && design.takes_lock() && design.keeps_key() && !design.has_fixed_lease();
        // The file's claim is inside the lock, and must be committed before the work.
        let defeats_claim = design.changes_lock() && design.lock.is_transaction_scoped() && design.has_claim();
        // The losers would then do the work too, one after the other.
        let queues_work = self.current.scenario.clients.iter().zip(&design.scenario.clients).any(|(old, new)| {
            old.wait == Some(Span::ZERO) && new.wait != old.wait && new.does_work(&design.scenario.resources)
        });
        let cancels_out = design
            .edits
            .iter()
            .any(|edit| matches!(edit, Edit::MinimumHold) && design.edits.iter().any(|other| edit.undoes(other)));
        meaning::is_kept(&self.current, design)
            && !cancels_out
            && !queues_work
            && !defeats_claim
            && !never_frees_key
            && design.edits.iter().all(|edit| is_allowed(edit, &self.current))
            && !design.has_left_redis(&self.current)
    }

    /// Returns whether a design needs a server that the current one does not. A lock in the data's database needs none.
    pub(super) fn adds_server(&self, design: &Design) -> bool {
        let has_database = self.current.scenario.stores_in(ResourceStore::Database);
        let locks_beside_data = has_database && design.lock.requires == ServerRequirement::Database;
        (!has_database && design.scenario.stores_in(ResourceStore::Database))
            || (self.changes_servers(design) && !locks_beside_data)
    }

    /// Returns whether the lock of a design is on other servers than the file's lock or, for a first lock, its data.
    fn changes_servers(&self, design: &Design) -> bool {
        let scenario = &self.current.scenario;
        let has_database = scenario.stores_in(ResourceStore::Database);
        match (design.lock.requires, &scenario.servers.topology) {
            _ if !design.takes_lock() => false,
            (required, _) if !self.current.lock.is_no_op() => {
                required != self.current.lock.requires || design.topology() != self.current.topology()
            }
            (ServerRequirement::Database, _) if has_database => false,
            (_, Some(stated)) => design.topology() != *stated,
            (ServerRequirement::Redis, None) => has_database && !scenario.stores_in(ResourceStore::Redis),
            (_, None) => true,
        }
    }
}

fn is_allowed(edit: &Edit, design: &Design) -> bool {
    !edit.kind().is_in(&design.scenario.ruled_out)
}

/// Repairs the lock and the order of the steps. A repair for which nothing is wrong changes nothing.
fn with_repairs(design: &Design) -> Design {
    use MisplacedStep::{Begin, Commit, Read, Work, Write};
    let mut repairs = Vec::from_iter(LockRepair::of(design).map(|repair| Edit::RepairLock(repair.into())));
    repairs.extend([Edit::LockInTransaction, Edit::UnlockOnlyIfHeld, Edit::Unlock, Edit::Exclusive]);
    repairs.extend(contention::reentrancy(design));
    // A look before the lock is a useful fast path, so it is repeated instead of moved.
    let looks_first =
        design.any_kind(ResourceKind::is_filled_on_miss) || design.writers().all(|client| client.skip_if_done);
    repairs.extend((design.takes_lock() && (looks_first || repeats_job_in_turn(design))).then_some(Edit::LookAgain));
    repairs.extend([Begin, Read, Write, Commit, Work].map(Edit::MoveInside));
    repairs.extend([Edit::LockOrder, Edit::RowOrder, Edit::RetryInNewTransaction]);
    repairs.retain(|repair| is_allowed(repair, design));
    repairs.iter().fold(design.clone(), |design, repair| design.with([repair]))
}

/// Returns whether nothing keeps the next holder from doing a job again. A guard would stop only its record.
fn repeats_job_in_turn(design: &Design) -> bool {
    let scenario = &design.scenario;
    let has_check = scenario.third_party.idempotency_key
        || design.has_claim()
        || scenario
            .resources
            .iter()
            .any(|it| it.idempotency_key || (it.kind.has_shared_runs() && it.guard != Some(Guard::None)));
    design.duplicate_cost() == DuplicateCost::CorruptsData && !has_check && !design.keeps_key()
}

fn dimensions(design: &Design, lease: Option<&LeaseUse>) -> Vec<Vec<Edit>> {
    use Edit::{
        CallFirst, CallKey, CallLast, Claim, DurableStore, LockParent, LookAgain, MinimumHold, Redelivery, RemoveClaim,
        SameLock, StopIfRejected, Transaction, UniqueIndex, WriteKey,
    };
    let scenario = &design.scenario;
    let mut settings = scenario.application_settings();
    settings.retain(|key| RISKY_SETTINGS.contains(&&**key) || scenario.lock.extra.contains_key(key));
    // A client that gives up on the lock can lose a job.
    let should_wait = design.is_job() && design.lock.library.is_none_or(|library| library.can_wait);
    if should_wait && scenario.clients.iter().any(|client| client.wait.is_some()) {
        settings.push("wait".to_owned());
    }
    let was_unlock_added = design.edits.iter().any(|edit| matches!(edit, Edit::Unlock));
    let has_hold = design.lock.parameter(LockSpec::MIN_HOLD).is_ok();
    let can_keep_key =
        (has_hold || lease.is_some_and(LeaseUse::is_fixed) || design.any_kind(ResourceKind::is_timed_job))
            && !was_unlock_added;
    let mut dimensions = vec![
        vec![SameLock],
        if can_keep_key { vec![LookAgain, MinimumHold] } else { vec![LookAgain] },
        Vec::from_iter(relies_on_stopping(design).then_some(Edit::StopIfLost)),
        lease.map(|lease| lease::alternatives(design, lease)).unwrap_or_default(),
        Vec::from_iter(lease.and_then(|lease| contention::longer_wait(design, lease))),
        settings.into_iter().map(Edit::Reset).collect(),
        vec![Redelivery],
        vec![RemoveClaim],
    ];
    // The others protect data. They are of no use if a duplicate only wastes work.
    if design.duplicate_cost() == DuplicateCost::CorruptsData {
        let has_server_fault =
            scenario.faults.iter().any(|fault| fault.kind.machines().iter().all(|it| it.client().is_none()));
        dimensions.extend(has_server_fault.then(|| vec![DurableStore]));
        dimensions.extend([
            [StopIfRejected].into_iter().chain(contention::retry(design)).collect(),
            vec![UniqueIndex, LockParent],
            vec![Transaction],
            vec![WriteKey],
            vec![CallKey, Claim],
            Vec::from_iter(design.status_behind_calls().map(Edit::KeyFromData)),
            vec![CallFirst, CallLast],
        ]);
    }
    dimensions
}

/// Returns whether a fault of the file may take the lock from a holder whom no store can turn away.
///
/// For data, stopping is a last resort that is not worth another lock, because the news may come too late: a holder
/// that is paused just before its write still sends it.
fn relies_on_stopping(design: &Design) -> bool {
    let faults = &design.scenario.faults;
    let can_check = design.any_kind(ResourceKind::inserts_rows)
        || design.suitable_guards().into_iter().any(|guard| is_allowed(&Edit::Guard(guard), design));
    let can_hear = design.with([&Edit::StopIfLost]).scenario != design.scenario
        && !faults.iter().any(|fault| matches!(fault.kind, FaultKind::Pause { .. }));
    !faults.is_empty() && (design.any_kind(|kind| !kind.has_data()) || (can_hear && !can_check))
}

fn locks(design: &Design) -> Vec<Edit> {
    let mut names = Vec::new();
    if design.scenario.has_work_in_database() {
        names.push("advisory-lock");
    } else if design.scenario.stores_in(ResourceStore::Database) {
        names.extend(["for-update", "advisory-lock"]);
    }
    if design.lock.requires == ServerRequirement::Database {
        names.extend(["lease-row", "advisory-lock"]);
    }
    names.extend(OTHER_LOCKS);
    let mut locks: Vec<Edit> = names.into_iter().map(Edit::switch_to).collect();
    // A lock that renews its lease would bring back the edit that is ruled out.
    if EditKind::Lease.is_in(&design.scenario.ruled_out) && design.has_fixed_lease() {
        locks.retain(|lock| {
            let edited = design.with([lock]);
            !edited.lock.has_lease || edited.has_fixed_lease()
        });
    }
    locks
}
