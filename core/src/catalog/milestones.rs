//! Descriptions of the milestones that can trigger a fault.

use locklab_i18n::{Text, msg};
use locklab_scenario::Milestone;

/// Returns the name and description of each milestone.
pub fn all() -> impl Iterator<Item = (&'static str, Text)> {
    Milestone::ALL.into_iter().map(|(name, milestone)| (name, description(milestone)))
}

fn description(milestone: Milestone) -> Text {
    let message = match milestone {
        Milestone::Started => msg!("The client starts its steps."),
        Milestone::BeforeStep => msg!("The client is about to begin a step of any kind."),
        Milestone::AcquireSent => msg!("The client sends an acquire command."),
        Milestone::AcquireExecuted => msg!("A server executes an acquire command."),
        Milestone::ValidityChecked => {
            msg!("The client checks its lease against its clock.")
        }
        Milestone::Acquired => msg!("The acquire call succeeds."),
        Milestone::AcquireFailed => msg!("The acquire call fails."),
        Milestone::RenewSent => msg!("The client sends a renew command."),
        Milestone::RenewExecuted => msg!("A server executes a renew command."),
        Milestone::Renewed => msg!("The client learns that a renewal succeeded."),
        Milestone::RenewFailed => msg!("The client learns that a renewal failed."),
        Milestone::Lost => msg!("The client detects that it has lost the lock."),
        Milestone::OwnershipChecked => msg!("An ownership check returns."),
        Milestone::BeforeRead => msg!("The client is about to read the resource."),
        Milestone::Read => msg!("The client receives the resource's value."),
        Milestone::BeforeWrite => msg!("The client is about to write."),
        Milestone::WriteSent => msg!("The client sends a write."),
        Milestone::Wrote => msg!("The client learns that its write was accepted."),
        Milestone::BeforeCall => msg!("The client is about to call the third party."),
        Milestone::CallSent => msg!("The client sends a call."),
        Milestone::Called => msg!("The client learns that its call was accepted."),
        Milestone::BeforeBegin => msg!("The client is about to begin a transaction."),
        Milestone::Began => msg!("The client learns that its transaction has begun."),
        Milestone::BeforeCommit => msg!("The client is about to commit."),
        Milestone::CommitSent => msg!("The client sends a commit."),
        Milestone::Committed => msg!("The client learns that its transaction was committed."),
        Milestone::RolledBack => msg!("The client learns that its rollback is complete."),
        Milestone::WorkSent => msg!("The client has sent work to the database."),
        Milestone::Worked => msg!("The client learns that the database has done its work."),
        Milestone::BeforeUnlock => msg!("The client is about to release the lock."),
        Milestone::ReleaseSent => msg!("The client sends a release command."),
        Milestone::ReleaseExecuted => msg!("A server executes a release command."),
        Milestone::Released => msg!("The release call returns."),
        Milestone::Finished => msg!("The client finishes its steps."),
    };
    message.text()
}
