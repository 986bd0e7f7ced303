//! The rules of the contract, as users see them.

use locklab_i18n::{Text, msg};
use serde::{Deserialize, Serialize};

use crate::CauseKind;

/// Declares [`Rule`] from one entry per rule: its name, its id, its variants, its title and its reason.
macro_rules! rules {
    ($($rule:ident: $id:literal, [$($kind:ident),*], msg!($title:literal), msg!($reason:literal);)*) => {
        /// A rule of the lock contract. Serializes as its id.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Rule {
            $(#[doc = $title] #[serde(rename = $id)] $rule,)*
        }

        impl Rule {
            /// All rules, in the order in which they are checked.
            pub const ALL: [Rule; 9] = [$(Rule::$rule),*];

            /// Returns the stable id, such as `owner-only`.
            pub const fn id(self) -> &'static str {
                match self { $(Rule::$rule => $id,)* }
            }

            /// Returns the ways to break the rule.
            pub const fn variants(self) -> &'static [CauseKind] {
                match self { $(Rule::$rule => &[$(CauseKind::$kind),*],)* }
            }

            /// Returns the rule in one sentence, without a full stop.
            pub fn title(self) -> Text {
                Text::from(match self { $(Rule::$rule => msg!($title),)* })
            }

            /// Returns why the rule matters.
            pub fn reason(self) -> Text {
                Text::from(match self { $(Rule::$rule => msg!($reason),)* })
            }

            /// Returns a lock definition that breaks the rule, and the corrected one.
            pub const fn examples(self) -> [&'static str; 2] {
                match self {
                    $(Rule::$rule => [
                        include_str!(concat!("../../content/", $id, ".wrong.lock")),
                        include_str!(concat!("../../content/", $id, ".right.lock")),
                    ],)*
                }
            }
        }
    };
}

rules! {
    ExclusiveAcquire: "exclusive-acquire", [Overwrite, CheckThenAct, ClientClock, SharedToken],
        msg!("An acquire creates a lease only if no conflicting lease is valid"),
        msg!("The server must test and take the lock in one step, by its own clock. Between two commands, \
              another client can take it.");
    OwnerOnly: "owner-only", [NoOwnerCheck, CheckThenAct, SharedToken, SeparateExpiry],
        msg!("An operation changes or ends only its caller's lease"),
        msg!("A lease can end at any time without its holder knowing. The key may then belong to another client.");
    BoundedLease: "bounded-lease", [NoExpiry, SeparateExpiry, WrongTtl, ClientClock],
        msg!("After every command, a lease has an end, close to the one requested"),
        msg!("A client can crash between any two commands, and then only the expiry or the end of its session frees \
              the lock.");
    SuccessNeedsLease: "success-needs-lease", [FalseSuccess, NoValidityCheck, SharedToken, CheckThenAct, ClientClock],
        msg!("An acquire reports success only with a valid lease"),
        msg!("The application starts to work on this answer alone. A refusal, \
              an error or a reply that took a whole TTL is no lease.");
    IncreasingTokens: "increasing-tokens", [TokenOrder],
        msg!("Fencing tokens increase with each grant"),
        msg!("The resource tells the current holder from an earlier one only by the higher token.");
    NoLeftovers: "no-leftovers", [IneffectiveRelease, NoRollback, OwnKey, RenewedAfterRelease, CheckThenAct],
        msg!("A lease does not outlive its use"),
        msg!("A lease that nobody uses keeps every client waiting until it expires, \
              or forever if it is still renewed.");
    ReliableRenewal: "reliable-renewal", [IneffectiveRenewal, RenewalNotRetried, NoTimeout, SelfRemoval, FalseLoss],
        msg!("A running, connected holder that renews keeps its lease"),
        msg!("Connections are reset every day. Renewal must come early enough for a second attempt, \
              and must make one.");
    ReportedLoss: "reported-loss", [UnreportedLoss, Resurrection],
        msg!("A loss that the lock has seen is reported, not hidden"),
        msg!("Once the lease has lapsed, another client may have changed the data. \
              The application must learn this in order to stop.");
    PromptAcquire: "prompt-acquire", [MissedWakeup, Stalled, AcquireError, NoTimeout, FailedNode, SilentNode],
        msg!("A waiter gets a free lock promptly from a healthy service or quorum"),
        msg!("An expiry sends no signal, a message can be lost, and a minority of the nodes can fail. \
              None of these may stop a waiter.");
}
