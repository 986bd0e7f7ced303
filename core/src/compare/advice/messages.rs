//! Localized messages for recommendations.

use super::Remedy;
use crate::i18n::Text;
use crate::tr;

impl Remedy {
    /// Returns the mitigation as an instruction to the user.
    pub fn message(self) -> Text {
        match self {
            Remedy::AvoidReentry => tr!(
                "this lock is not reentrant: pass the held lock down instead of acquiring it again",
                "该锁不可重入：请传递已持有的锁，不要再次获取"
            ),
            Remedy::SetTtl => tr!("set a TTL in the command that acquires the lock", "在获取锁的同一条命令中设置 TTL"),
            Remedy::PlanForOutage => tr!(
                "decide whether to stop or to continue without the lock when the lock service is unavailable",
                "事先确定锁服务不可用时的策略：停止工作，还是不加锁继续"
            ),
            Remedy::IdempotencyTable => tr!(
                "before each request, insert its idempotency key into a table with a unique index",
                "发出请求之前，先将幂等键写入带唯一索引的表"
            ),
            Remedy::IdempotencyKey => tr!(
                "give each request an idempotency key, and enforce it with a unique index at the resource",
                "为每个请求附带幂等键，由资源通过唯一索引去重"
            ),
            Remedy::DurableCounter => tr!(
                "store the counter in a database, or reconcile it after a failover",
                "将计数器存入数据库，或在故障转移后对账"
            ),
            Remedy::DurableTokens => tr!(
                "issue fencing tokens from a durable service: Redis reuses tokens after it loses data",
                "由持久化的服务发放防护令牌：Redis 丢失数据后会发放重复的令牌"
            ),
            Remedy::DisableEviction => tr!(
                "store locks in a Redis with maxmemory-policy noeviction",
                "将锁存放在 maxmemory-policy 为 noeviction 的 Redis 中"
            ),
            Remedy::ForbidManualDeletes => tr!(
                "do not delete lock keys manually, and use a guard at the resource as a backstop",
                "禁止手工删除锁的键，并以资源端的防护机制兜底"
            ),
            Remedy::AddValidationLayer => tr!(
                "the resource cannot reject stale requests: validate them first, for example against a table of \
                 started operations; otherwise reconcile afterwards or accept the risk",
                "该资源无法拒绝过期请求：请在它前面加一层校验（如操作登记表），否则只能事后对账或接受风险"
            ),
            Remedy::AddGuard => tr!(
                "reject stale writes with a fencing token, a version or a unique key, or accept the risk",
                "用防护令牌、版本号或唯一键拒绝过期写入，否则只能接受风险"
            ),
            Remedy::AddSecondGuard => tr!(
                "add a second guard at the resource, such as a version check or a state machine",
                "在资源端增加第二道防护，如版本号校验或状态机"
            ),
        }
    }
}
