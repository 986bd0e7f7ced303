//! Explains the cells in which a version of the Redis lock does worse than the one before it.
//!
//! The built-in locks with the aliases `v1` to `v5` are successive versions, each of which fixes a flaw of the last.

use locklab_i18n::{Localize, Text, tr};

use super::{CellVerdict, FailureMode};

/// Returns a note for each version that does worse than its predecessor under one of `failure_modes`.
///
/// `verdict` looks up a cell by the name of its mechanism, and returns `None` if the table has no such cell.
/// `heading` gives the name under which the table shows a failure mode.
pub fn trade_offs<'a>(
    failure_modes: &[FailureMode],
    heading: fn(FailureMode) -> Text,
    verdict: impl Fn(&str, FailureMode) -> Option<&'a CellVerdict>,
) -> Vec<Text> {
    // Lists the failure modes under which `lock` has a worse verdict than `predecessor`, if there are any.
    let regressions = |lock, predecessor| {
        let is_worse = |mode: &&FailureMode| {
            let rank = |name| verdict(name, **mode)?.rank();
            rank(lock).zip(rank(predecessor)).is_some_and(|(new, old)| new > old)
        };
        let names: Vec<Text> = failure_modes.iter().filter(is_worse).copied().map(heading).collect();
        (!names.is_empty()).then(|| {
            Text::from_fn(|language| Text::list(names.iter().map(|name| name.in_language(language))).localize(language))
        })
    };
    let expiry = regressions("setnx-expire", "setnx-del").map(|cells| {
        tr!(
            "Trade-off of v2: a TTL frees the lock of a dead holder, but also expires under a live one. It is worse \
             than v1 in: {cells}.",
            cells
        )
    });
    let renewal = regressions("watchdog", "token-lua").map(|cells| {
        tr!(
            "Trade-off of v5: a watchdog keeps the lock through long work, but also for a holder that will never \
             finish. It is worse than v4 in: {cells}.",
            cells
        )
    });
    expiry.into_iter().chain(renewal).collect()
}
