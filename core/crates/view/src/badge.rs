//! Badges: the few words with which a picture shows where the data was damaged, or where the store prevented that.

use std::collections::BTreeSet;

use locklab_history::Outcome;
use locklab_i18n::{Text, tr};

use crate::{Exchange, ExchangeTarget, LaneId, LaneOwner, Point, Scene};

/// Damage or a rescue, such as "2 sold of 1" or "write refused".
#[derive(Clone, Debug)]
pub(crate) struct Badge {
    pub at: Point,
    /// The lane of the resource or the third party.
    pub store: LaneId,
    /// The lane of the client whose request it was, if any.
    pub client: Option<LaneId>,
    pub is_damage: bool,
    pub text: Text,
}

impl Scene {
    /// Returns whether the store turned a write away or ignored a repeat, in a run that did no harm.
    pub(crate) fn is_rescue(&self, exchange: &Exchange) -> bool {
        matches!(exchange.target, ExchangeTarget::Write(_) | ExchangeTarget::Deduplicated)
            && matches!(exchange.outcome, Some(Outcome::Rejected { .. } | Outcome::Refused | Outcome::Repeated(_)))
            && !self.highlights.iter().any(|highlight| highlight.is_harmful)
    }

    /// Returns a badge for each damage or, if there is none, for the first rescue at each store.
    pub(crate) fn badges(&self) -> Vec<Badge> {
        let harms = self.highlights.iter().filter(|highlight| highlight.is_harmful && !highlight.is_implied(self));
        let damage = harms.filter_map(|harm| {
            Some(Badge {
                at: harm.evident_at(self),
                store: self.lane_of(harm.resource?)?,
                client: harm.clients.first().and_then(|client| self.lane_of(LaneOwner::Client(*client))),
                is_damage: true,
                text: harm.result.clone(),
            })
        });
        let mut stores = BTreeSet::new();
        let rescues = self.exchanges.iter().filter(|request| self.is_rescue(request) && stores.insert(request.server));
        let rescues = rescues.map(|request| Badge {
            at: request.anchor(),
            store: request.server,
            client: Some(request.client),
            is_damage: false,
            text: match request.target {
                ExchangeTarget::Deduplicated => tr!("repeat ignored"),
                _ => tr!("write refused"),
            },
        });
        damage.chain(rescues).collect()
    }
}

impl Badge {
    /// Returns the CSS class of its color.
    pub fn class(&self) -> &'static str {
        if self.is_damage { "broken" } else { "saved" }
    }
}
