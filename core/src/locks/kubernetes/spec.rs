//! The parameters and guarantees of the `kubernetes` lock.

use super::Kubernetes;
use super::config::{Config, EXPIRY_BASES, PSEUDOCODE};
use crate::locks::{Client, Defaults, HolderRule, Implementation, LockSpec, Parameter, RENEW_EVERY, ServerRequirement};
use crate::time::Span;
use crate::tr;

pub(in crate::locks) fn spec() -> LockSpec {
    let implementation = Implementation::Native {
        build: |params, identity| Client::new(Kubernetes::new(Config::new(params, identity))),
        holder_rule: |params| HolderRule::LeaderRecord { key: params.key.clone(), token: params.token },
        commands: Some(&["get", "create", "replace"]),
    };
    LockSpec {
        defaults: Defaults {
            ttl: Span::from_secs(15),
            retry: Span::from_secs(2),
            jitter: Span::from_millis(2_400),
            ..Defaults::default()
        },
        parameters: vec![
            Parameter::span(
                RENEW_EVERY,
                None,
                tr!("Renewal interval. Defaults to `retry`.", "续期间隔，默认与 `retry` 相同。"),
            ),
            Parameter::span(
                "renew_deadline",
                None,
                tr!(
                    "How long the leader retries a renewal before stepping down. Defaults to 2/3 of the TTL.",
                    "leader 续期持续失败多久后退位，默认为 TTL 的 2/3。"
                ),
            ),
            Parameter::span(
                "assumed_ttl",
                None,
                tr!(
                    "Lease duration that candidates assume. Defaults to the duration stored in the Lease.",
                    "候选者假定的租期，默认使用 Lease 中记录的租期。"
                ),
            ),
            Parameter::keyword(
                "expiry_from",
                EXPIRY_BASES,
                tr!(
                    "Measure expiry from when the candidate observed the last change, or from the Lease's renewTime.",
                    "租期的起算点：候选者观察到最近一次变化的时刻，或 Lease 中的 renewTime。"
                ),
            ),
            Parameter::flag(
                "release_on_cancel",
                true,
                tr!(
                    "Clear the holder on release. Otherwise, candidates wait for the lease to expire.",
                    "释放时是否清空持有者；否则候选者必须等待租约过期。"
                ),
            ),
        ],
        ..LockSpec::native(PSEUDOCODE, ServerRequirement::Kubernetes, implementation)
    }
}
