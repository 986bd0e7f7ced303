//! A sentence about a position that is not a win, but may look like one.

use locklab_checker::{Harm, Property, check};
use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{Access, EventKind, Guard, Outcome};
use locklab_i18n::{Text, tr};

use super::schedule::simulate;
use super::{Move, Play, Verb};

/// The failures of a lock that a learner can see on the board, worst first.
const LOCK_FAILURES: [Property; 2] = [Property::NoForeignRelease, Property::MutualExclusion];

/// A sentence about a position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Remark {
    /// The design has turned an attack away.
    Success(Text),
    /// Something other than the goal has gone wrong, or a client must wait.
    Warning(Text),
}

impl Play {
    /// Says what the moves have done other than reach the goal, or else why the last step got nowhere.
    pub fn remark(&self) -> Option<Remark> {
        if self.is_won() {
            return None;
        }
        match self.rejected_token() {
            Some(sentence) => Some(Remark::Success(sentence)),
            None => self.other_harm().or_else(|| self.refusal()).map(Remark::Warning),
        }
    }

    /// A token has saved the stock only if the same moves reach the goal when nothing checks it.
    fn rejected_token(&self) -> Option<Text> {
        let history = self.history();
        let rejected = history.events.iter().find_map(|event| match &event.kind {
            EventKind::Effect(effect) if matches!(effect.outcome, Outcome::Rejected { .. }) => Some(effect),
            _ => None,
        });
        let rejected = rejected.filter(|effect| effect.token.is_some())?;
        let mut unguarded = self.scenario();
        unguarded.resources[0].guard = Some(Guard::None);
        let was_needed = check(&simulate(&unguarded)).verdict(self.level.goal).is_violated();
        let name = history.header.client_name(rejected.client);
        Some(if was_needed && rejected.access == Access::Write {
            tr!("The token saved the stock: the database rejected {name}'s late write.", name)
        } else {
            tr!("The token worked: the database has seen a higher one, and turned {name} away.", name)
        })
    }

    fn other_harm(&self) -> Option<Text> {
        let mut history = self.history();
        // Holders that have only just met overlap from the next instant on.
        history.events.last_mut()?.at = self.schedule.now + Span(1);
        let (so_far, finished) = (check(&history), check(&self.finished_history()));
        // An operation that is still going on is not half done, so only what lasts counts.
        let lasting: Vec<Property> =
            so_far.violated().filter(|property| finished.verdict(*property).is_violated()).collect();
        let event = if Harm::properties().any(|harm| lasting.contains(&harm)) {
            so_far.headline(&history).event?
        } else {
            so_far.describe(LOCK_FAILURES.into_iter().find(|failure| lasting.contains(failure))?, &history)?
        };
        Some(tr!("Not the goal yet, but already a failure: {event}.", event))
    }

    fn refusal(&self) -> Option<Text> {
        let Move::On(Verb::Step, index) = *self.moves().last()? else { return None };
        let client = ClientId(index.into());
        if !self.schedule.must_retry(client) {
            return None;
        }
        let (state, header) = (self.snapshot(), self.history().header);
        let lease = state.leases.iter().find(|lease| lease.holder != client)?;
        let (name, holder) = (header.client_name(client), header.client_name(lease.holder));
        let is_running = !self.schedule.has_ended(lease.holder) && state.paused_since(lease.holder).is_none();
        Some(if lease.expires_at.is_none() {
            tr!("{name} must wait, but not for ever: {holder} is only slow, and can still go on.", name, holder)
        } else if is_running && self.listing(lease.holder).watchdog.is_some() {
            tr!("{name} must wait: however slow {holder} is, its watchdog renews the lease.", name, holder)
        } else {
            tr!("{name} must wait: {holder}'s key has not expired yet.", name, holder)
        })
    }
}
