//! Localized messages for recommendations.

use locklab_i18n::{Text, tr};

use super::Remedy;

impl Remedy {
    /// Returns the mitigation as an instruction to the user.
    pub fn message(self) -> Text {
        match self {
            Remedy::AvoidReentry => {
                tr!("this lock is not reentrant: pass the held lock down instead of acquiring it again")
            }
            Remedy::SetTtl => tr!("set a TTL in the command that acquires the lock"),
            Remedy::LimitHoldTime => tr!("limit how long a holder can keep the lock, and alert when it is exceeded"),
            Remedy::PlanForOutage => {
                tr!("decide whether to stop or to continue without the lock when the lock service is unavailable")
            }
            Remedy::IdempotencyTable => {
                tr!("before each request, insert its idempotency key into a table with a unique index")
            }
            Remedy::IdempotencyKey => {
                tr!("give each request an idempotency key, and enforce it with a unique index at the resource")
            }
            Remedy::DurableCounter => tr!("store the counter in a database, or reconcile it after a failover"),
            Remedy::DurableTokens => {
                tr!("issue fencing tokens from a durable service: Redis reuses tokens after it loses data")
            }
            Remedy::DisableEviction => tr!("store locks in a Redis with maxmemory-policy noeviction"),
            Remedy::ForbidManualDeletes => {
                tr!("do not delete lock keys manually, and use a guard at the resource as a backstop")
            }
            Remedy::AddValidationLayer => {
                tr!("the resource cannot reject stale requests: validate them first, for example against a table of \
                 started operations; otherwise reconcile afterwards or accept the risk")
            }
            Remedy::AddGuard => {
                tr!("reject stale writes with a fencing token, a version or a unique key, or accept the risk")
            }
            Remedy::AddSecondGuard => {
                tr!("add a second guard at the resource, such as a version check or a state machine")
            }
        }
    }
}
