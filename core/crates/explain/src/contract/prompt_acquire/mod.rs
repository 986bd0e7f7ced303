//! Rule 9: a waiter gets a free lock promptly from a healthy service or quorum.
//!
//! On a quorum, this is liveness property B of "Distributed Locks with Redis".
//!
//! An acquire can break the rule by hanging on a lost message (`unanswered`), by waiting through much of a period
//! without a lease (`vacancy`, `wait`), or by failing (`failure`). `refusal` says why attempts on a free lock failed.

mod failure;
mod refusal;
mod unanswered;
mod vacancy;
mod wait;

use locklab_history::wire::LockId;
use locklab_history::{NEVER, Phase};

use self::vacancy::Vacancy;
use crate::finding::TracedCause;
use crate::trace::{LockOperation, Trace};

/// Finds the acquires that hung, failed with an error, gave up or kept waiting although they could have succeeded.
pub fn check<'a>(trace: &Trace<'a>) -> Vec<TracedCause<'a>> {
    let vacancies_by_lock: Vec<Vec<Vacancy>> =
        (0..trace.header.locks.len()).map(|id| vacancy::of_lock(trace, LockId(id as u8))).collect();
    // Once an operator has changed the lock's keys, they may hold anything.
    let tampering = trace.faults(0..NEVER).find(|fault| trace.is_tampering(*fault)).map(|fault| fault.position);
    let mut breaches = Vec::new();
    for acquire in trace.operations.iter().filter(|operation| operation.phase == Phase::Acquire) {
        let Some(vacancies) = vacancies_by_lock.get(usize::from(acquire.lock.0)) else { continue };
        let are_keys_intact = tampering.is_none_or(|position| position > acquire.end);
        if let Some(finding) = breach(trace, acquire, vacancies, are_keys_intact) {
            breaches.push(finding.by(acquire.client, Phase::Acquire));
        }
    }
    breaches
}

/// Judges one acquire. If an operator has changed the lock's keys, a refusal is not the lock's fault.
fn breach<'a>(
    trace: &Trace<'a>,
    acquire: &LockOperation,
    vacancies: &[Vacancy],
    are_keys_intact: bool,
) -> Option<TracedCause<'a>> {
    if let Some(finding) = unanswered::check(trace, acquire) {
        return Some(finding);
    }
    for vacancy in vacancy::overlapping(vacancies, trace.time(acquire.start)..trace.time(acquire.end)) {
        if let Some(finding) = wait::check(trace, acquire, vacancy, are_keys_intact) {
            return Some(finding);
        }
    }
    if are_keys_intact { failure::check(trace, acquire) } else { None }
}
