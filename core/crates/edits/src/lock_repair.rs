//! Changes the commands of a lock. That depends only on those commands, and never on the lock's name.

use locklab_explain::RootCause;
use locklab_locks::{Implementation, LockSpec, ServerRequirement};
use locklab_patch::{Defect, Lease, Source};

use crate::Design;
use crate::lock_probes::is_same_defect;

/// The most patches in one repair. Each may uncover the next defect: a lock without a TTL never needs an owner check.
const MAX_PATCHES: usize = 5;

/// Locks that are changed by an option of their library, or by other SQL, for which there are no patches.
const VARIANTS: [(&str, Ability, &str); 7] = [
    ("redis-py-no-ttl", Ability::Soundness, "redis-py"),
    ("distlock-naive", Ability::Soundness, "distlock"),
    ("lock-row", Ability::Soundness, "lease-row"),
    ("shedlock-app-clock", Ability::Soundness, "shedlock-jdbc"),
    ("python-redis-lock", Ability::Renewal, "python-redis-lock-auto"),
    ("shedlock", Ability::Renewal, "shedlock-keep-alive"),
    ("redisson", Ability::Tokens, "redisson-fenced"),
];

/// The patches that remove the defects of a lock. Together they are one edit.
#[derive(Clone, Debug)]
pub struct LockRepair {
    /// The defects that are gone.
    pub defects: Vec<RootCause>,
    /// The lock that results.
    pub lock: LockSpec,
}

/// What a variant of a lock has, and the lock lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ability {
    Soundness,
    Renewal,
    Tokens,
}

impl LockRepair {
    /// Returns the repair of a design's lock, if it has [defects](Design::lock_defects) that can be removed.
    pub fn of(design: &Design) -> Option<LockRepair> {
        if let Some(lock) = variant(&design.lock, Ability::Soundness) {
            return Some(LockRepair { defects: design.defects_to_repair(), lock }).filter(|it| !it.defects.is_empty());
        }
        // The users of a library cannot change its commands.
        if !is_patchable(&design.lock) || design.lock.library.is_some() {
            return None;
        }
        let (mut patched, mut open, mut defects) = (design.clone(), design.defects_to_repair(), Vec::new());
        for _ in 0..MAX_PATCHES {
            let Some((defect, next)) = open.iter().find_map(|it| Some((it.clone(), patched.without(it, &defects)?)))
            else {
                break;
            };
            defects.push(defect);
            (patched, open) = next;
        }
        (!defects.is_empty()).then_some(LockRepair { defects, lock: patched.lock })
    }
}

impl Design {
    /// Returns the lock with a watchdog.
    pub(super) fn renewing_lock(&self) -> Option<LockSpec> {
        variant(&self.lock, Ability::Renewal).or_else(|| self.extended_lock(locklab_patch::with_renewal))
    }

    /// Returns the lock with a counter for fencing tokens.
    pub(super) fn counting_lock(&self) -> Option<LockSpec> {
        variant(&self.lock, Ability::Tokens).or_else(|| self.extended_lock(locklab_patch::with_counter))
    }

    fn extended_lock(&self, extend: fn(&Source, &Lease) -> Option<String>) -> Option<LockSpec> {
        let source = (is_patchable(&self.lock) && self.lock.has_lease).then(|| Source::new(&self.lock.source))?;
        self.lock_with(&extend(&source, &self.stored_lease(&source)?)?)
    }

    /// Returns designs that may lack a defect of the lock. Nothing has tested whether they do.
    pub fn repairs(&self, defect: &RootCause) -> impl Iterator<Item = Design> {
        let sound = variant(&self.lock, Ability::Soundness).map(|lock| self.with_repaired(&lock));
        sound.into_iter().chain(is_patchable(&self.lock).then(|| self.patches(defect)).into_iter().flatten())
    }

    fn patches(&self, defect: &RootCause) -> impl Iterator<Item = Design> {
        let source = Source::new(&self.lock.source);
        let target = Defect { kind: defect.kind, operation: defect.operation, lines: &defect.lines };
        let texts = self.stored_lease(&source).map(|lease| locklab_patch::repairs(&source, &lease, target));
        let patched = texts.into_iter().flatten().filter_map(|text| Some(self.with_repaired(&self.lock_with(&text)?)));
        // A lock that no longer works shows no defect either.
        patched.filter(|patched| patched.stored_lease(&Source::new(&patched.lock.source)).is_some())
    }

    fn with_repaired(&self, lock: &LockSpec) -> Design {
        let mut repaired = self.clone();
        repaired.modify_lock(Some(lock));
        repaired
    }

    /// Applies the first patch that removes `defect`, and brings none of the `removed` back. Also returns the defects
    /// that are left.
    fn without(&self, defect: &RootCause, removed: &[RootCause]) -> Option<(Design, Vec<RootCause>)> {
        self.patches(defect).find_map(|patched| {
            let left = patched.defects_to_repair();
            let is_gone = |old| !left.iter().any(|new| is_same_defect(old, new));
            removed.iter().chain([defect]).all(is_gone).then_some((patched, left))
        })
    }

    /// Returns the lock with another definition. A built-in lock that has become the built-in watchdog takes its name.
    fn lock_with(&self, text: &str) -> Option<LockSpec> {
        let watchdog = built_in("watchdog");
        if self.lock.is_built_in() && Source::new(text).has_commands_of(&Source::new(&watchdog.source)) {
            return Some(watchdog.clone());
        }
        LockSpec::from_definition(&self.lock.name, text).ok()
    }
}

pub(super) fn built_in(name: &str) -> &'static LockSpec {
    locklab_locks::lookup(name).expect("a built-in lock")
}

fn is_patchable(lock: &LockSpec) -> bool {
    matches!(lock.implementation, Implementation::Interpreted(_)) && lock.requires == ServerRequirement::Redis
}

fn variant(lock: &LockSpec, wanted: Ability) -> Option<LockSpec> {
    let is_same = |other: &LockSpec| match lock.is_built_in() {
        true => lock.name == other.name,
        false => Source::new(&lock.source).has_commands_of(&Source::new(&other.source)),
    };
    let (.., name) = VARIANTS.into_iter().find(|(name, ability, _)| *ability == wanted && is_same(built_in(name)))?;
    Some(built_in(name).clone())
}
