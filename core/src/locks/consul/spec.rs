//! The description and parameters of the `consul` lock.

use super::Consul;
use super::config::{Config, PSEUDOCODE};
use crate::history::Guarantees;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::spec::LOCK_DELAY;
use crate::locks::{
    Client, Defaults, HolderRule, Implementation, LockCategory, LockSpec, MAX_TTL, Parameter, RENEW_EVERY, Range,
    ServerRequirement, Value,
};
use crate::time::Span;

pub(in crate::locks) fn spec() -> LockSpec {
    LockSpec {
        name: "consul".into(),
        aliases: &["consul-lock"],
        summary: Text::new(
            "A session with a TTL acquires a key. If the session is lost, the key is unavailable for the lock-delay.",
            "由带 TTL 的会话获取一个键；会话丢失后，该键在 lock-delay 期间无法被获取。",
        ),
        explanation: explanation!("consul").into(),
        source: PSEUDOCODE.into(),
        category: LockCategory::Algorithm,
        requires: ServerRequirement::Consul,
        guarantees: Guarantees { exclusion: true, fencing: true, max_overtakes: None },
        has_lease: true,
        defaults: Defaults { ttl: Span::from_secs(15), retry: Span::from_secs(5), ..Defaults::default() },
        parameters: vec![
            Parameter {
                name: RENEW_EVERY.into(),
                range: Range::Span { min: Span::from_millis(1), max: MAX_TTL },
                default: None,
                summary: Text::new("Session renewal interval. Defaults to TTL/2.", "会话续期间隔，默认为 TTL/2。"),
            },
            Parameter {
                name: LOCK_DELAY.into(),
                range: Range::Span { min: Span::ZERO, max: Span::from_secs(60) },
                default: Some(Value::Span(Span::from_secs(15))),
                summary: Text::new(
                    "How long the lock stays unavailable after its holder's session is lost.",
                    "持有者的会话丢失后，锁保持不可获取的时长。",
                ),
            },
        ],
        implementation: Implementation::Native {
            build: |params, identity| Client::Consul(Consul::new(Config::new(params, identity))),
            holder_rule: |params| HolderRule::SessionRef { key: params.key.clone() },
        },
    }
}
