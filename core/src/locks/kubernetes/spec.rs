//! The description and parameters of the `kubernetes` lock.

use super::Kubernetes;
use super::config::{Config, EXPIRY_BASES, PSEUDOCODE};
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
        name: "kubernetes".into(),
        aliases: &["k8s", "leader-election"],
        summary: Text::new(
            "Leader election on a Lease object. A candidate takes over if the Lease is unchanged for its full duration.",
            "基于 Lease 对象选主：Lease 在整个租期内没有变化时，候选者即可接管。",
        ),
        explanation: explanation!("kubernetes").into(),
        source: PSEUDOCODE.into(),
        category: LockCategory::Algorithm,
        requires: ServerRequirement::Kubernetes,
        guarantees: Guarantees { exclusion: true, fencing: false, max_overtakes: None },
        has_lease: true,
        defaults: Defaults {
            ttl: Span::from_secs(15),
            retry: Span::from_secs(2),
            jitter: Span::from_millis(2_400),
            ..Defaults::default()
        },
        parameters: parameters(),
        implementation: Implementation::Native {
            build: |params, identity| Client::Kubernetes(Kubernetes::new(Config::new(params, identity))),
            holder_rule: |params| HolderRule::LeaderRecord { key: params.key.clone(), token: params.token },
        },
    }
}

fn parameters() -> Vec<Parameter> {
    let span = |name: &str, summary| Parameter {
        name: name.into(),
        range: Range::Span { min: Span::from_millis(1), max: MAX_TTL },
        default: None,
        summary,
    };
    vec![
        span(RENEW_EVERY, Text::new("Renewal interval. Defaults to `retry`.", "续期间隔，默认与 `retry` 相同。")),
        span(
            "renew_deadline",
            Text::new(
                "How long the leader retries a renewal before stepping down. Defaults to 2/3 of the TTL.",
                "leader 续期持续失败多久后退位，默认为 TTL 的 2/3。",
            ),
        ),
        span(
            "assumed_ttl",
            Text::new(
                "Lease duration that candidates assume. Defaults to the duration stored in the Lease.",
                "候选者假定的租期，默认使用 Lease 中记录的租期。",
            ),
        ),
        Parameter {
            name: "expiry_from".into(),
            range: Range::Keyword(EXPIRY_BASES),
            default: Some(Value::Keyword("observed".into())),
            summary: Text::new(
                "Measure expiry from when the candidate observed the last change, or from the Lease's renewTime.",
                "租期的起算点：候选者观察到最近一次变化的时刻，或 Lease 中的 renewTime。",
            ),
        },
        Parameter {
            name: "release_on_cancel".into(),
            range: Range::Bool,
            default: Some(Value::Bool(true)),
            summary: Text::new(
                "Clear the holder on release. Otherwise, candidates wait for the lease to expire.",
                "释放时是否清空持有者；否则候选者必须等待租约过期。",
            ),
        },
    ]
}
