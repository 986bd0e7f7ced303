//! A [`Setback`], and rejected work, in words.

use locklab_history::History;
use locklab_history::time::Rounded;
use locklab_i18n::tr;

use super::{Finding, defense, violation};
use crate::{Ending, Manner, Rejections, Report, Setback, Violation};

/// Describes a setback, except for [an unused lease](super::unused_lease) and [failed requests](describe_failures).
pub(super) fn describe(setback: Setback, history: &History) -> Option<Finding> {
    let name = |client| history.header.client_name(client);
    let (label, clause) = match setback {
        Setback::Blocked(_) | Setback::Failed => return None,
        Setback::Skipped { skipped, total, holder: Some(holder), .. } => (
            tr!("Runs skipped"),
            tr!("{skipped} of {total} runs found the lock held by {name}", skipped, total, name = name(holder)),
        ),
        Setback::Skipped { skipped, total, holder: None, .. } => {
            (tr!("Runs skipped"), tr!("{skipped} of {total} runs could not get the lock", skipped, total))
        }
        Setback::Unstarted { count, total } => {
            (tr!("Runs skipped"), tr!("{count} of {total} runs never started", count, total))
        }
        Setback::SlowPoll(poll) => (
            tr!("Slow handover"),
            tr!(
                "{name} waited {time}, although the lock was free for {free} of that time",
                name = name(poll.client),
                time = Rounded(poll.waited).span(),
                free = Rounded(poll.overslept).span()
            ),
        ),
        Setback::NearMiss { client, left } => (
            tr!("Near miss"),
            tr!("{name}'s lease had only {time} left", name = name(client), time = Rounded(left).span()),
        ),
    };
    Some(Finding { label, clause })
}

/// Describes the failed requests, apart from [rejections](describe_rejections) and those that another finding tells of.
pub(super) fn describe_failures(
    report: &Report,
    history: &History,
    is_told: impl Fn(&Violation) -> bool,
) -> Option<Finding> {
    let obstacles = report.failed_requests.iter().map(|failure| &failure.obstacle);
    let untold = obstacles.filter(|obstacle| obstacle.manner != Some(Manner::Rejected) && !is_told(obstacle));
    Some(Finding { label: tr!("Request not served"), clause: violation::failed_requests(untold, &history.header)? })
}

/// Says how many operations a guard rejected for good.
pub(super) fn describe_rejections(report: &Report, history: &History) -> Option<Finding> {
    let Rejections { count, total, .. } = report.rejections()?;
    // To turn away one former holder is what a guard is for.
    if report.ending() == Ending::Guarded && (count, report.metrics.rejected_writes) == (1, 1) {
        let rejection = defense::rejection(report, history)?;
        let clause = tr!("{rejection}, so 1 of {total} operations was not completed", rejection, total);
        return Some(Finding { label: tr!("Data intact"), clause });
    }
    let label =
        if report.ending() == Ending::RequestFailed { report.run_verdict.title() } else { tr!("Work rejected") };
    let clause = tr!(
        "{count} of {total} operations was rejected by the store and never completed"
            | "{count} of {total} operations were rejected by the store and never completed",
        count,
        total
    );
    Some(Finding { label, clause })
}
