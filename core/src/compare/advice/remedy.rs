//! What is left to do where a mechanism does not keep everything.

use super::{Check, Reason};
use crate::compare::{Answer, Means, Threat};
use crate::i18n::Text;
use crate::tr;

impl Reason {
    /// What to do about it at the resource that can check so much, or in operation.
    pub fn remedy(&self, check: Check) -> Text {
        if self.found.answer == Answer::Unavailable {
            return match self.cell.threat {
                Threat::ReEntry => tr!(
                    "do not ask twice for a lock that is not reentrant; pass the hold on instead",
                    "锁不可重入就不要重复获取，把已持有的锁传下去"
                ),
                Threat::CrashHolding | Threat::CrashBetween => {
                    tr!("give the lock an expiry, in the same command", "在同一条命令里给锁设置过期时间")
                }
                _ => tr!(
                    "decide beforehand what happens without the service: stop, or go on without the lock",
                    "事先想好锁服务不可用时怎么办：停下，还是不加锁继续"
                ),
            };
        }
        match (self.cell.threat, self.cell.mechanism.means) {
            (Threat::Duplicate, _) if check == Check::Nothing => tr!(
                "before each request, note its idempotency key in a table of your own, under a unique index",
                "发出请求之前，先把它的幂等键记进自己的一张表，并建唯一索引"
            ),
            (Threat::Duplicate, _) => tr!(
                "give each request an idempotency key that the resource keeps, by a unique index",
                "给每个请求带上幂等键，由资源用唯一索引记住"
            ),
            (Threat::Failover | Threat::RestartEmpty, Means::Script) => tr!(
                "keep the number in a database, or reconcile it after a failover",
                "把数字放进数据库，或在切换之后对账"
            ),
            (Threat::Failover | Threat::RestartEmpty, Means::Token) => tr!(
                "take the token from a service that loses nothing: numbers begin again after this failover",
                "从不丢数据的服务获取令牌：这次切换之后号码会重新开始"
            ),
            (Threat::Eviction, _) => {
                tr!(
                    "keep locks in a Redis that evicts nothing (noeviction)",
                    "把锁放在不淘汰数据的 Redis 里（noeviction）"
                )
            }
            (Threat::ForeignDelete, _) => {
                tr!(
                    "let nobody delete keys by hand; a check at the resource catches what slips through",
                    "禁止手工删键；漏网的由资源的检查兜住"
                )
            }
            (_, Means::Nothing) if check == Check::Nothing => tr!(
                "nothing there refuses a latecomer: put something that can check in front of it, such as a table of what was begun; or reconcile afterwards, or bear it",
                "那里挡不住迟到者：在它前面加一层能检查的，如一张登记表；否则就事后对账，或承受后果"
            ),
            (_, Means::Nothing) => tr!(
                "let the resource refuse latecomers: a fencing token, a version, a unique key; or bear it",
                "让资源拒绝迟到者：fencing token、版本号或唯一键；否则就要承受后果"
            ),
            _ => tr!(
                "add a second check at the resource: a version, a state machine",
                "在资源处再加一道检查：版本号、状态机"
            ),
        }
    }
}
