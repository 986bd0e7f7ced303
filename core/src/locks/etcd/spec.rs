//! The description and parameters of the `etcd` lock.

use super::Etcd;
use super::config::{Config, PSEUDOCODE};
use crate::history::Guarantees;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::{
    Client, Defaults, HolderRule, Implementation, LockCategory, LockSpec, MAX_TTL, Parameter, RENEW_EVERY, Range,
    ServerRequirement, Value,
};
use crate::time::Span;

pub(in crate::locks) fn spec() -> LockSpec {
    LockSpec {
        name: "etcd".into(),
        aliases: &["etcd-lock", "concurrency-mutex"],
        summary: Text::new(
            "Each client creates a key with a lease. The oldest key holds the lock, and its revision is the fencing token.",
            "每个客户端创建一个绑定租约的键：最早创建者持有锁，其 revision 即防护令牌。",
        ),
        explanation: explanation!("etcd").into(),
        source: PSEUDOCODE.into(),
        category: LockCategory::Algorithm,
        requires: ServerRequirement::Etcd,
        guarantees: Guarantees { exclusion: true, fencing: true, max_overtakes: None },
        has_lease: true,
        defaults: Defaults::default(),
        parameters: parameters(),
        implementation: Implementation::Native {
            build: |params, identity| Client::Etcd(Etcd::new(Config::new(params, identity))),
            holder_rule: |params| HolderRule::Oldest { prefix: format!("{}/", params.key).into() },
        },
    }
}

fn parameters() -> Vec<Parameter> {
    let flag = |name: &str, default, summary| Parameter {
        name: name.into(),
        range: Range::Bool,
        default: Some(Value::Bool(default)),
        summary,
    };
    vec![
        Parameter {
            name: RENEW_EVERY.into(),
            range: Range::Span { min: Span::from_millis(1), max: MAX_TTL },
            default: None,
            summary: Text::new("Keep-alive interval. Defaults to TTL/3.", "keep-alive 间隔，默认为 TTL/3。"),
        },
        flag(
            "verify_key",
            true,
            Text::new(
                "Verify that the client's key still exists after waiting. etcd 3.4.3 did not.",
                "等待结束后是否确认自己的键仍然存在；etcd 3.4.3 不做此检查。",
            ),
        ),
        flag(
            "reacquire",
            false,
            Text::new(
                "Silently reacquire an expired lock if it is free, as Patroni does with its leader key.",
                "租约过期后，若锁空闲则静默地重新获取（Patroni 对 leader 键的做法）。",
            ),
        ),
    ]
}
