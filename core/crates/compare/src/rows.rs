//! The designs of a comparison: the file's code with other locks and checks.

use locklab_api::{Error, LoadedScenario};
use locklab_design_review::{DesignJob, DesignRequest, last_item_hint, protected};
use locklab_edits::wording::design_name;
use locklab_edits::{Design, Edit};
use locklab_history::{ClientStep, Guard};
use locklab_i18n::{Text, tr};
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_scenario::{ResourceStore, Topology};
use locklab_sweep::{CellVerdict, FailureMode, Mechanism, Protection, Purpose};

use crate::{CompareRequest, CompareRow, LockSelector};

/// Returns the design in the file, and that of each row.
pub(super) fn designs(request: &CompareRequest) -> Result<(Design, Vec<Design>), Error> {
    let spec = request.spec()?;
    let own = DesignJob::new(&DesignRequest::new(spec.clone()))?.design().without_faults();
    let (loaded, _) = spec.load()?;
    let usual = if request.has_all_locks { locklab_sweep::mechanisms() } else { locklab_sweep::main_mechanisms() };
    let others = match &request.locks[..] {
        [] => usual.iter().filter_map(|mechanism| if_suitable(&own, mechanism)).collect(),
        named => named.iter().map(|lock| as_named(&own, lock, &loaded)).collect::<Result<Vec<Design>, Error>>()?,
    };
    let mut designs = Vec::from_iter((request.purpose() == Purpose::FileComparison).then(|| own.clone()));
    for design in others {
        let is_same = |it: &Design| mechanism(it) == mechanism(&design) && it.lock.source == design.lock.source;
        if !designs.iter().any(is_same) {
            designs.push(without_needless_reads(design.adopted()));
        }
    }
    Ok((own, designs))
}

/// Returns the lock and the protection of a design. Data in the lock's database counts as a protection.
pub(super) fn mechanism(design: &Design) -> Mechanism<'_> {
    let Design { lock, scenario, .. } = design;
    let shares_database = lock.requires == ServerRequirement::Database && scenario.is_resource_colocated(lock);
    let protection = match design.protection() {
        Protection::NOTHING if shares_database => Protection::SameDatabase,
        protection => protection,
    };
    Mechanism { lock, protection }
}

/// Says in what the designs differ from the file's `own`, beyond their names.
pub(super) fn notes(own: &Design, designs: &[Design]) -> Vec<Text> {
    let longer_leases = designs.iter().filter_map(|design| {
        let (name, ttl) = (design_name(design), design.ttl());
        (design.lock.has_lease && ttl > design.lock.nearest_ttl(own.ttl()))
            .then(|| tr!("{name} has a lease of {ttl}, because it allows no shorter one.", name, ttl))
    });
    let moved = designs.iter().any(|design| design.has_left_redis(own));
    let moved =
        moved.then(|| tr!("With a lock outside your Redis, the data is on a server that never fails in these tests."));
    longer_leases.chain(moved).chain(last_item_hint(own)).collect()
}

/// Says so if a row passes under a lost reply with a client that never sends a command to Redis again.
pub(super) fn unsent_repeat(design: &Design, row: &CompareRow, faults: &[FailureMode]) -> Option<Text> {
    let column = faults.iter().position(|fault| *fault == FailureMode::DropReply)?;
    let is_sent_once = design.scenario.lock.connection_policy(&design.lock).resends == 0;
    (row.cells[column].result.verdict == CellVerdict::Safe
        && is_sent_once
        && design.takes_lock()
        && design.topology().is_redis())
    .then(|| {
        tr!("A pass under a lost reply assumes that the request is not sent again, unless the lock has `resends`.")
    })
}

/// An update that the store computes needs no read, which would add a round trip to its price.
fn without_needless_reads(mut design: Design) -> Design {
    for client in &mut design.scenario.clients {
        let (own, updates) = (client.cell, Vec::from_iter(client.steps.iter().copied().filter(|it| it.is_effect())));
        if let [update @ ClientStep::Atomic { .. }] = updates[..] {
            client.steps.retain(|it| {
                !matches!(it, ClientStep::Read { for_update: false, .. }) || it.cell(own) != update.cell(own)
            });
        }
    }
    design
}

fn with_lock(own: &Design, lock: &LockSpec) -> Design {
    let mut design = own.with([&Edit::Lock(lock.clone().into())]).adopted();
    // The faults of a lock without a lease are as long as the others', and data in Redis still has its servers.
    if !lock.has_lease && own.lock.has_lease {
        design.scenario.lock.ttl = own.ttl();
    }
    if lock.is_no_op() && matches!(own.topology(), Topology::Replicated { .. }) {
        design.scenario.servers.topology = Some(own.topology());
    }
    design
}

/// Returns the file's design with a mechanism, unless that does not suit its data. Data stays where the file puts it.
fn if_suitable(own: &Design, mechanism: &Mechanism) -> Option<Design> {
    let design = with_lock(own, mechanism.lock);
    let can_move =
        own.updated_resources().iter().all(|it| it.stored_in == ResourceStore::Separate && it.kind.is_balance());
    let is_beside_data =
        mechanism.lock.requires == ServerRequirement::Database && own.scenario.stores_in(ResourceStore::Database);
    match mechanism.protection {
        Protection::Transaction | Protection::SameDatabase | Protection::Script if can_move => {
            Some(protected(&design, mechanism.protection)).filter(|moved| own.may_become(moved))
        }
        Protection::NOTHING | Protection::Transaction | Protection::SameDatabase => {
            let needs_to_be = mechanism.protection != Protection::NOTHING;
            (is_beside_data == needs_to_be).then(|| design.with_only(Protection::NOTHING).unwrap_or(design))
        }
        protection => design.with_only(protection),
    }
}

fn as_named(own: &Design, selector: &LockSelector, loaded: &LoadedScenario) -> Result<Design, Error> {
    let (lock, protection) = match selector {
        LockSelector::BuiltIn(name) => {
            let (name, guard) = name.split_once('+').map_or((&**name, None), |(name, guard)| (name, Some(guard)));
            let lock = loaded.lock(name)?;
            let protection = guard.map(|guard| Protection::find(guard, &lock)).transpose()?;
            (lock, protection)
        }
        LockSelector::Custom { name, definition, protection } => {
            (locklab_scenario::parse_custom_lock(name, name, definition)?, *protection)
        }
    };
    let mut design = with_lock(own, &lock);
    for (resource, stated) in design.scenario.resources.iter_mut().zip(&loaded.scenario.resources) {
        if stated.guard.is_none() && (lock.included_guard != Guard::None || own.lock.included_guard != Guard::None) {
            resource.guard = Some(stated.guard_for(&lock));
        }
    }
    Ok(protection.map_or_else(|| design.clone(), |protection| protected(&design, protection)))
}
