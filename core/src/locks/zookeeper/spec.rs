//! The description and parameters of the `zookeeper` lock.

use super::ZooKeeper;
use super::config::{CONNECTION_STATES, Config, PSEUDOCODE};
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
        name: "zookeeper".into(),
        aliases: &["zk", "curator"],
        summary: Text::new(
            "Ephemeral sequential znodes: the lowest holds the lock and each waiter watches its predecessor. The czxid is the fencing token.",
            "临时顺序节点：序号最小者持有锁，等待者各自监听前一个节点；czxid 即防护令牌。",
        ),
        explanation: explanation!("zookeeper").into(),
        source: PSEUDOCODE.into(),
        category: LockCategory::Algorithm,
        requires: ServerRequirement::ZooKeeper,
        guarantees: Guarantees { exclusion: true, fencing: true, max_overtakes: None },
        has_lease: true,
        defaults: Defaults::default(),
        parameters: vec![
            Parameter {
                name: RENEW_EVERY.into(),
                range: Range::Span { min: Span::from_millis(1), max: MAX_TTL },
                default: None,
                summary: Text::new(
                    "Ping interval. Defaults to 1/3 of the session timeout.",
                    "ping 间隔，默认为会话超时的 1/3。",
                ),
            },
            Parameter {
                name: "lost_on".into(),
                range: Range::Keyword(CONNECTION_STATES),
                default: Some(Value::Keyword("lost".into())),
                summary: Text::new(
                    "Connection state at which the holder considers the lock lost: LOST, or the earlier SUSPENDED.",
                    "持有者在哪种连接状态下认为锁已丢失：LOST，或更早的 SUSPENDED。",
                ),
            },
        ],
        implementation: Implementation::Native {
            build: |params, identity| Client::ZooKeeper(ZooKeeper::new(Config::new(params, identity))),
            holder_rule: |params| HolderRule::Oldest { prefix: format!("{}/", params.key).into() },
        },
    }
}
