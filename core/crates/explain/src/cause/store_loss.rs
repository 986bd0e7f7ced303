//! Explains data that the store itself lost: in a failover, a split brain, a restart, an eviction, or to an operator.

use locklab_checker::{Violation, effect_name};
use locklab_history::{CellId, EventKind, FaultEvent, NEVER};
use locklab_i18n::{Text, tr};

use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Request, Trace, TracedFault, is_expire};
use crate::{CauseKind, names};

/// Explains a lost update whose event is an [`EventKind::Stored`].
pub fn explain<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let cell = violation.cell?;
    let lost = match violation.effect {
        Some(id) => tr!("{effect}, which was acknowledged", effect = effect_name(trace.header, id)),
        None => tr!("the initial value of {cell}", cell = trace.header.cell_name(cell)),
    };
    explain_change(trace, cell, violation.event, &lost)
}

/// Finds the fault behind the [`EventKind::Stored`] at `position`. `lost` names what is missing from then on.
pub fn explain_change<'a>(trace: &Trace<'a>, cell: CellId, position: usize, lost: &Text) -> Option<TracedCause<'a>> {
    let update = trace
        .accepted_before(position)
        .find(|request| request.effect.cell == cell && request.effect.access.is_update());
    let faults = trace.faults(update.map_or(0, |update| update.position)..position);
    faults
        .rev()
        .filter(|fault| trace.time(fault.position) == trace.time(position) || sets_expiry(trace, fault.event, cell))
        .find_map(|fault| blame_fault(trace, fault, lost))
        .or_else(|| split_brain(trace, update?, lost))
}

/// Returns whether an operator gave the cell a TTL. Any other fault changes the store at once.
fn sets_expiry(trace: &Trace, fault: &FaultEvent, cell: CellId) -> bool {
    let FaultEvent::Operator { command, .. } = fault else { return false };
    is_expire(command) && command.arg(1) == Some(trace.header.cell_name(cell))
}

fn blame_fault<'a>(trace: &Trace<'a>, fault: TracedFault, lost: &Text) -> Option<TracedCause<'a>> {
    let at = trace.time(fault.position);
    let node = names::machine(trace.header, fault.event.machines().0);
    let claim = match fault.event {
        FaultEvent::Promoted { .. } => Statement::new(
            tr!("The failover at {at} promoted {node}, and that server did not have {lost}.", at, node, lost),
            tr!("The failover promoted {node}, and that server did not have {lost}.", node, lost),
        ),
        // In a scripted failover, the replica's data counts from the moment that the master goes down.
        FaultEvent::Down { .. } => {
            let promotion =
                trace.faults(fault.position..NEVER).find(|later| matches!(later.event, FaultEvent::Promoted { .. }))?;
            let claim = Statement::new(
                blame_fault(trace, promotion, lost)?.claim.exact,
                tr!("{node} went down, and the replica that was promoted did not have {lost}.", node, lost),
            );
            return Some(
                CauseKind::DataLoss.at(fault.position, Statement { faults: vec![promotion.position], ..claim }),
            );
        }
        FaultEvent::Up { .. } => Statement::new(
            tr!("{node} restarted at {at} without {lost}.", node, at, lost),
            tr!("{node} restarted without {lost}.", node, lost),
        ),
        FaultEvent::Evicted { key, .. } => Statement::new(
            tr!(
                "{node} evicted the key \"{key}\" at {at}, and with it {lost}.",
                node,
                key = names::shorten(key),
                at,
                lost
            ),
            tr!("{node} evicted a key, and with it {lost}.", node, lost),
        ),
        FaultEvent::Operator { command, .. } => Statement::new(
            tr!(
                "An operator's `{command}` at {at} changed the data.",
                command = names::command(trace.header, command, None),
                at
            ),
            tr!(
                "An operator changed the data with `{command}`.",
                command = names::command(trace.header, command, None)
            ),
        ),
        _ => return None,
    };
    Some(CauseKind::DataLoss.at(fault.position, claim).naming([fault.position]))
}

/// Blames a former master for accepting `update`, the last one before the loss showed.
fn split_brain<'a>(trace: &Trace<'a>, update: Request, lost: &Text) -> Option<TracedCause<'a>> {
    let sender = (Some(update.effect.client), Some(update.effect.request));
    let node = trace.events(trace.sent(update)?..NEVER).find_map(|(_, kind)| match *kind {
        EventKind::Executed { client, request, node, .. } if (client, request) == sender => Some(node),
        _ => None,
    })?;
    trace.was_replaced(node, update.position).then(|| {
        let claim = Statement::new(tr!(
            "{node} still accepted a write at {at}, after it had been replaced as the master (split brain). The new master did not have {lost}.",
            node = names::node(trace.header, node),
            at = trace.time(update.position),
            lost
        ), tr!("{node} still accepted a write after a failover (split brain), so the new master did not have {lost}.", node = names::node(trace.header, node), lost));
        CauseKind::DataLoss.at(update.position, claim)
    })
}
