//! Keeps each fault at its step when an edit moves, adds or removes steps.

use locklab_history::{Access, CellId, ClientStep};
use locklab_scenario::{ClientSettings, Fault, FaultKind, FaultTime, Milestone, Scenario, Trigger};

use super::steps::is_unlock;

/// Updates the triggers of `new`, which is `old` with other steps.
pub fn follow_steps(old: &Scenario, new: &mut Scenario) {
    let mut faults = std::mem::take(&mut new.faults);
    for Fault { kind, at } in &mut faults {
        let Trigger::Client { client, milestone } = at.trigger else { continue };
        let after = new.settings_of(client);
        // More deliveries renumber the standbys, but never the clients.
        let before = old.settings_of(new.standby_for(client.0.into()).unwrap_or(client));
        let is_release = (Milestone::BeforeUnlock..=Milestone::Released).contains(&milestone);
        if is_release && before.steps.iter().any(is_unlock) && !after.steps.iter().any(is_unlock) {
            *at = FaultTime::milestone(client, Milestone::Finished).plus(at.delay);
        } else if matches!(kind, FaultKind::Pause { .. })
            && (Milestone::BeforeCall..=Milestone::Called).contains(&milestone)
            && updates_after_call(before)
            && !updates_after_call(after)
        {
            // The pause was ahead of the update. To follow the call would take it out of harm's way.
            *at = FaultTime::milestone(client, Milestone::BeforeWrite);
        } else if milestone == Milestone::BeforeStep {
            at.occurrence = renumber(at.occurrence, &before.steps, &after.steps).unwrap_or(at.occurrence);
        } else if let Some(occurrence) =
            renumber(at.occurrence, &targets(before, milestone), &targets(after, milestone))
        {
            at.occurrence = occurrence;
        }
    }
    new.faults = faults;
}

fn updates_after_call(client: &ClientSettings) -> bool {
    client.steps.iter().skip_while(|step| !step.is_call()).any(|step| step.is_update())
}

/// Returns the cell of each step that reaches the milestone, and `None` for a call.
fn targets(client: &ClientSettings, milestone: Milestone) -> Vec<Option<CellId>> {
    let reaches = |step: &&ClientStep| {
        let access = match step {
            ClientStep::Read { .. } => Access::Read,
            ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. } => Access::Write,
            ClientStep::Call(_) => Access::Call,
            _ => return false,
        };
        let reached = [Milestone::before(**step), Milestone::on_sending(access), Some(Milestone::after(access))];
        reached.into_iter().flatten().any(|own| milestone.includes(own))
    };
    client.steps.iter().filter(reaches).map(|step| step.cell(client.cell)).collect()
}

/// Finds the same request, in the same pass through the steps.
fn renumber<T: PartialEq>(occurrence: u32, old: &[T], new: &[T]) -> Option<u32> {
    let earlier = occurrence as usize - 1;
    let (passes, index) = (earlier.checked_div(old.len())?, earlier % old.len());
    let repeats = old[..index].iter().filter(|target| **target == old[index]).count();
    let moved = (0..new.len()).filter(|moved| new[*moved] == old[index]).nth(repeats)?;
    u32::try_from(passes * new.len() + moved + 1).ok()
}
