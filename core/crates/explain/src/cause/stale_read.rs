//! Explains a read under the lock that missed an earlier holder's update, because of a transaction or a partial fence.

use locklab_history::{Access, Mode, Token};
use locklab_i18n::tr;

use super::lock_gap;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Request, Trace};

/// Explains why the read behind `write` did not include the `lost` update.
pub fn explain<'a>(trace: &Trace<'a>, write: Request, lost: Request) -> Option<TracedCause<'a>> {
    let read = trace
        .base_of(write)
        .filter(|base| base.effect.access == Access::Read && base.effect.hold == write.effect.hold)?;
    if !trace.is_store_stable(write.effect.cell, read.position.min(lost.position)..write.position) {
        return None;
    }
    if read.position > lost.position {
        return old_snapshot(trace, read, lost);
    }
    unlock_before_commit(trace, lost, read).or_else(|| unfenced_read(trace, read, write, lost))
}

/// Explains a request of the `next` holder that came between the unlock and the commit of an `update`.
pub fn unlock_before_commit<'a>(trace: &Trace<'a>, update: Request, next: Request) -> Option<TracedCause<'a>> {
    let (earlier, later) = (trace.hold_of(update.effect)?, trace.hold_of(next.effect)?);
    let is_handover = earlier.lock == later.lock && earlier.mode != Mode::Shared && earlier.left < later.entered;
    if !is_handover || trace.commit_sent(update)? < earlier.left {
        return None;
    }
    let claim = Statement::new(
        tr!(
            "{name} unlocked at {unlocked}, but committed only at {committed}. In between, {other} acquired the lock and could not see {name}'s update.",
            name = trace.name(earlier.client),
            other = trace.name(later.client),
            unlocked = trace.time(earlier.left),
            committed = trace.time(update.position)
        ),
        tr!(
            "{name} unlocked before it committed, so {other} got the lock and could not see {name}'s update.",
            name = trace.name(earlier.client),
            other = trace.name(later.client)
        ),
    );
    Some(CauseKind::UnlockBeforeCommit.at(earlier.left, claim).about([later.entered]))
}

/// Explains a `repeat` whose check of a status came between the unlock and the commit of the `first` request's client.
pub fn status_before_commit<'a>(trace: &Trace<'a>, repeat: Request, first: Request) -> Option<TracedCause<'a>> {
    let (update, read) = lock_gap::stale_status(trace, first, repeat).filter(|_| trace.header.guarantees.exclusion)?;
    unlock_before_commit(trace, update, read)
}

/// Explains a read that missed an update which was already committed.
fn old_snapshot<'a>(trace: &Trace<'a>, read: Request, lost: Request) -> Option<TracedCause<'a>> {
    let snapshot = trace.snapshot_before(read, lost)?;
    if snapshot.position > trace.hold_of(read.effect)?.entered {
        return unlock_before_commit(trace, lost, snapshot);
    }
    let claim = Statement::new(
        tr!(
            "{name}'s transaction took its snapshot with a read before the lock. So its read under the lock, at {at}, did not see the update that {other} had committed at {committed}.",
            name = trace.name(read.effect.client),
            other = trace.name(lost.effect.client),
            at = trace.time(read.position),
            committed = trace.time(lost.position)
        ),
        tr!(
            "{name}'s transaction took its snapshot before the lock, so its read under the lock missed {other}'s update.",
            name = trace.name(read.effect.client),
            other = trace.name(lost.effect.client)
        ),
    );
    Some(CauseKind::EarlySnapshot.at(snapshot.position, claim).about([read.position, lost.position]))
}

/// Explains a `lost` update that a fencing check admitted between a newer holder's `read` and `write`.
fn unfenced_read<'a>(trace: &Trace<'a>, read: Request, write: Request, lost: Request) -> Option<TracedCause<'a>> {
    let (&Token::Fencing(new), &Token::Fencing(old)) = (write.effect.token.as_ref()?, lost.effect.token.as_ref()?)
    else {
        return None;
    };
    let is_unfenced = trace.header.resource_of(write.effect.cell).guard.checks_tokens() && old < new;
    is_unfenced.then(|| {
        let claim = Statement::new(tr!(
            "{name}'s read at {at} did not store its fencing token, {new}, so {other}'s write with the older token {old} still took effect after it.",
            name = trace.name(read.effect.client),
            other = trace.name(lost.effect.client),
            at = trace.time(read.position),
            new,
            old
        ), tr!("{name}'s read did not store its fencing token, so {other}'s write with an older token was still accepted.", name = trace.name(read.effect.client), other = trace.name(lost.effect.client)));
        CauseKind::UnfencedRead.at(read.position, claim).about([lost.position])
    })
}
