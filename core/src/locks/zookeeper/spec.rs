//! The description and parameters of the `zookeeper` lock.

use super::ZooKeeper;
use super::config::{CODE, LISTENS, Setup};
use crate::history::Promises;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::{
    Client, Defaults, Implementation, Kind, LONGEST_TTL, Needs, Parameter, RENEW_EVERY, Range, Reading, Standing, Value,
};
use crate::time::Span;

pub(in crate::locks) fn kind() -> Kind {
    Kind {
        name: "zookeeper".into(),
        aliases: &["zk", "curator"],
        summary: Text::new(
            "Ephemeral sequential znodes: the lowest holds the lock and each waiter watches its predecessor. The czxid is the fencing token.",
            "临时顺序节点：序号最小者持有锁，等待者各自监听前一个节点；czxid 即防护令牌。",
        ),
        explanation: explanation!("zookeeper").into(),
        code: CODE.into(),
        standing: Standing::Mechanism,
        needs: Needs::ZooKeeper,
        promises: Promises { exclusion: true, fencing: true, overtaking: None },
        has_lease: true,
        defaults: Defaults::default(),
        parameters: vec![
            Parameter {
                name: RENEW_EVERY.into(),
                range: Range::Span { least: Span::from_millis(1), most: LONGEST_TTL },
                default: None,
                summary: Text::new(
                    "Ping interval. Defaults to 1/3 of the session timeout.",
                    "ping 间隔，默认为会话超时的 1/3。",
                ),
            },
            Parameter {
                name: "listens".into(),
                range: Range::Word(LISTENS),
                default: Some(Value::Word("lost".into())),
                summary: Text::new(
                    "Connection state at which the holder considers the lock lost: LOST, or the earlier SUSPENDED.",
                    "持有者在哪种连接状态下认为锁已丢失：LOST，或更早的 SUSPENDED。",
                ),
            },
        ],
        implementation: Implementation::Machine {
            build: |params, identity| Client::ZooKeeper(ZooKeeper::new(Setup::new(params, identity))),
            reading: |params| Reading::First { below: format!("{}/", params.key).into() },
        },
    }
}
//@ kind spec, least min, most max
