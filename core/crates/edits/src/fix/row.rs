//! The form of a row in the table of remedies, and its wording in the guide.

use locklab_explain::Cause;
use locklab_history::{ResourceKind, UpdateRule};
use locklab_i18n::{Text, tr};

use super::Change;
use crate::Design;

/// The remedies for one cause and kind of data.
#[derive(Debug)]
pub struct Row {
    /// The cause.
    pub cause: Cause,
    /// What it has harmed.
    pub data: Data,
    /// What to try, in order.
    pub remedies: &'static [Remedy],
}

/// One entry of a [`Row`].
#[derive(Clone, Copy, Debug)]
pub enum Remedy {
    /// Changes that are made together.
    Make(&'static [Change]),
    /// The remedies for another cause, with the same data.
    AsFor(Cause),
}

/// The data to which a [`Row`] applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Data {
    /// Anything.
    Any,
    /// A stock, a ledger or a status, which the store can check and change in one statement.
    Checkable,
    /// Anything in a request that changes a status.
    Status,
    /// Rows with a limit.
    Rows,
    /// A job that each node starts by its own clock.
    ScheduledJob,
    /// Anything that such a job updates.
    Schedule,
    /// Any job.
    Job,
    /// Work that must not overlap.
    Work,
    /// A call to a third party that is no job.
    Call,
    /// Anything that a queue delivers.
    Queue,
}

impl Data {
    /// `kind` is what was harmed, or `None` for a call.
    pub(super) fn fits(self, design: &Design, kind: Option<ResourceKind>) -> bool {
        let is = |property: fn(ResourceKind) -> bool| kind.is_some_and(property);
        let is_status = |kind: ResourceKind| kind.update_rule() == UpdateRule::SetState;
        match self {
            Data::Any => true,
            Data::Checkable => is(ResourceKind::is_balance) || is(is_status),
            Data::Status => design.any_kind(is_status),
            Data::Rows => is(ResourceKind::inserts_rows),
            Data::ScheduledJob => is(ResourceKind::has_shared_runs) && design.is_scheduled_job(),
            Data::Schedule => design.is_scheduled_job(),
            Data::Job => is(ResourceKind::has_shared_runs),
            Data::Work => is(ResourceKind::forbids_overlap),
            Data::Call => kind.is_none(),
            Data::Queue => design.has_queue(),
        }
    }

    fn title(self) -> Text {
        match self {
            Data::Any => tr!("data" => "any"),
            Data::Checkable => tr!("stock, ledger, status"),
            Data::Status => tr!("any, with a status"),
            Data::Rows => tr!("data" => "rows"),
            Data::ScheduledJob => tr!("scheduled job"),
            Data::Schedule => tr!("any, in a scheduled job"),
            Data::Job => tr!("data" => "job"),
            Data::Work => tr!("data" => "work"),
            Data::Call => tr!("data" => "call"),
            Data::Queue => tr!("data" => "queue"),
        }
    }
}

impl Row {
    /// Returns its kind of data and its remedies in words. `name` gives the name of a cause.
    pub fn describe(&self, name: impl Fn(Cause) -> String) -> [Text; 2] {
        let together = |changes: &[Change]| {
            let titles = changes.iter().map(|change| match change.caveat.is_some_and(|it| it.is_drawback()) {
                true => tr!("{change} (*drawback*)", change = change.title),
                false => change.title.text(),
            });
            titles.reduce(|left, right| tr!("{left} + {right}", left, right)).unwrap_or_default()
        };
        let remedies = self.remedies.iter().map(|remedy| match remedy {
            Remedy::Make(changes) => together(changes),
            Remedy::AsFor(cause) => tr!("as for `{cause}`", cause = name(*cause)),
        });
        let remedies = remedies.reduce(|left, right| tr!("{left}; {right}", left, right));
        [self.data.title(), remedies.unwrap_or_else(|| tr!("remedies" => "none"))]
    }
}
