//! `fencing-monotonic`: fencing tokens increase with each grant.

use std::hash::{Hash, Hasher};

use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientEvent, Event, EventKind, GrantId, Header, LockEvent, Token};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a grant's token is not greater than the token of an earlier grant of the same lock.
///
/// Grants are ordered at the lock service, not by when clients receive replies. An unordered token, such as a UUID, is
/// never greater. If the resource checks tokens but the lock promises none, a missing token counts as unordered.
///
/// Exercised once two grants have tokens, if the lock guarantees fencing or the resource checks tokens.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FencingMonotonicMonitor {
    applies: bool,
    /// An unordered token that stands in for a missing one. `None` if the lock guarantees fencing tokens, in which
    /// case an acquire without a token is skipped.
    if_missing: Option<Token>,
    /// Each client's latest token for each lock. Older tokens are not compared.
    issued: Vec<IssuedToken>,
    exercised: bool,
    violated: bool,
    evidence: ViolationLog,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct IssuedToken {
    lock: LockId,
    client: ClientId,
    grant: GrantId,
    token: Token,
}

impl FencingMonotonicMonitor {
    pub fn new(header: &Header) -> FencingMonotonicMonitor {
        let applies = Property::FencingMonotonic.applies_to(header);
        let if_missing = (!header.guarantees.fencing).then(|| Token::Opaque("".into()));
        let (issued, evidence) = Default::default();
        FencingMonotonicMonitor { applies, if_missing, issued, exercised: false, violated: false, evidence }
    }
}

impl PropertyMonitor for FencingMonotonicMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquired { token, .. } } } =
            &event.kind
        else {
            return;
        };
        if !self.applies {
            return;
        }
        let Some(token) = token.clone().or_else(|| self.if_missing.clone()) else { return };
        // The lease may have ended before the reply arrived. The token then belongs to the client's latest grant.
        let latest = || before.latest_grant(*client, *lock);
        let Some(grant) = before.valid_lease(*client, *lock).map(|lease| lease.grant).or_else(latest) else { return };
        let new = IssuedToken { lock: *lock, client: *client, grant, token };
        for old in self.issued.iter().filter(|old| old.lock == new.lock && old.grant != new.grant) {
            self.exercised = true;
            let (earlier, later) = if old.grant < new.grant { (old, &new) } else { (&new, old) };
            if !increases(&earlier.token, &later.token) {
                self.violated = true;
                let clients = vec![later.client, earlier.client];
                let violation = Violation::at(Property::FencingMonotonic, event.at, before.event_count, clients);
                self.evidence.add(violation.with_lock(*lock).with_grant(Some(later.grant)));
            }
        }
        self.issued.retain(|old| old.lock != new.lock || old.client != new.client);
        self.issued.push(new);
    }

    fn status(&self) -> MonitorStatus {
        status(self.violated, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.violated, self.exercised).hash(hasher);
        for issued in &self.issued {
            (issued.lock, issued.client, state.grant_age(issued.lock, issued.grant), &issued.token).hash(hasher);
        }
    }
}

fn increases(earlier: &Token, later: &Token) -> bool {
    match (earlier, later) {
        (Token::Fencing(earlier), Token::Fencing(later)) => later > earlier,
        (Token::Opaque(_), _) | (_, Token::Opaque(_)) => false,
    }
}
