//! Rule 5: fencing tokens increase with each grant.

use locklab_checker::{Property, Report, Violation};
use locklab_history::Phase;
use locklab_i18n::tr;

use crate::CauseKind;
use crate::finding::Finding;
use crate::trace::{MisorderedAcquires, Trace};

/// Finds the violations of `fencing-monotonic` that no server's loss of data accounts for.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<Finding<'a>> {
    report.verdict(Property::FencingMonotonic).violations().iter().filter_map(|found| breach(trace, found)).collect()
}

fn breach<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<Finding<'a>> {
    let MisorderedAcquires { earlier, later } = trace.misordered_acquires(violation)?;
    if trace.data_loss(earlier.start.min(later.start)..violation.event).is_some() {
        return None;
    }
    let claim = tr!(
        "{later} received fencing token {new}, although the earlier holder, {earlier}, had {old}.",
        later = trace.name(later.client),
        earlier = trace.name(earlier.client),
        new = later.fencing_token()?,
        old = earlier.fencing_token()?
    );
    let attempt = trace.last_attempt(later.client, Phase::Acquire, later.start..later.end);
    Some(CauseKind::TokenOrder.at(violation.event, claim).by(later.client, Phase::Acquire).citing(attempt))
}
