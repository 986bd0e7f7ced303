//! The parameters and guarantees of the `redlock` lock.

use super::Redlock;
use super::config::PSEUDOCODE;
use crate::locks::{Client, Defaults, HolderRule, Implementation, LockSpec, Parameter, ServerRequirement};
use crate::time::Span;
use crate::tr;

pub(in crate::locks) fn spec() -> LockSpec {
    let implementation = Implementation::Native {
        build: |params, identity| Client::new(Redlock::new(None, params, identity)),
        holder_rule: |params| HolderRule::string(&params.key, &params.nodes),
        commands: Some(&["SET", "EVAL", "GET"]),
    };
    LockSpec {
        defaults: Defaults { timeout: Some(Span::from_millis(50)), ..Defaults::default() },
        parameters: parameters(),
        ..LockSpec::native(PSEUDOCODE, ServerRequirement::IndependentRedis { nodes: 5 }, implementation)
    }
}

/// Adapts the spec of a lock definition to run on a quorum, with Redlock's servers, defaults and parameters.
pub(in crate::locks) fn on_quorum(mut definition: LockSpec) -> LockSpec {
    /// The parameters for which the definition's own sections take over.
    const REPLACED: [&str; 5] = ["acquire_with", "renew", "renew_percent", "renew_before", "on_renew_failure"];
    let LockSpec { requires, defaults, mut parameters, .. } = spec();
    parameters
        .retain(|Parameter { name, .. }| !REPLACED.contains(&name.as_str()) && definition.parameter(name).is_err());
    definition.parameters.retain(|parameter| parameter.name != crate::locks::MAX_RENEWALS);
    definition.parameters.extend(parameters);
    LockSpec { requires, defaults, ..definition }
}

fn parameters() -> Vec<Parameter> {
    vec![
        Parameter::keyword(
            "acquire_with",
            &["set", "script"],
            tr!("Send SET NX directly, or in a script.", "直接发送 SET NX，或在脚本中执行。"),
        ),
        Parameter::keyword(
            "locks_on",
            &["all-servers", "masters"],
            tr!(
                "With replication: count each replica as a node, which is a common mistake, or only the master.",
                "使用复制时：把每个副本也当作节点（常见的错误配置），或只使用主节点。",
            ),
        ),
        Parameter::keyword(
            "dispatch",
            &["parallel", "sequential"],
            tr!(
                "Send requests to all nodes in parallel, or to one node at a time.",
                "并行向所有节点发送请求，或逐个发送。",
            ),
        ),
        Parameter::keyword(
            "node_order",
            &["listed", "random-start"],
            tr!(
                "Contact the nodes in the listed order, or start each attempt at a random node.",
                "按配置顺序访问节点，或每次尝试随机选择起始节点。",
            ),
        ),
        Parameter::keyword(
            "quorum",
            &["configured", "responding"],
            tr!(
                "Require a majority of all configured nodes, or only of the nodes that replied.",
                "多数派的计算基数：配置的全部节点，或本轮有回复的节点。",
            ),
        ),
        Parameter::keyword(
            "wait_for",
            &["all", "quorum", "majority"],
            tr!(
                "Wait for all nodes, until a quorum is reached or impossible, or until a majority agrees (a tie hangs).",
                "等待所有节点、等到能确定是否达到多数派，或等到多数节点结果一致（平票时永不返回）。",
            ),
        ),
        Parameter::keyword(
            "errors",
            &["tolerated", "fatal"],
            tr!(
                "Ignore node errors if there is a quorum, or fail on any error without releasing the keys.",
                "达到多数派时忽略个别节点的错误，或遇错即失败且不释放已获取的锁。",
            ),
        ),
        Parameter::keyword(
            "rollback",
            &["all-nodes", "granted-nodes", "after-last-attempt", "never"],
            tr!(
                "Release a failed attempt on all nodes, only on nodes that granted it, only after the last attempt, or never.",
                "失败的尝试如何清理：在所有节点释放、仅在加锁成功的节点释放、最后一次尝试后才释放，或从不释放。",
            ),
        ),
        Parameter::keyword(
            "wait_includes",
            &["all-time", "retry-delays"],
            tr!(
                "The wait limits the total time, or only the retry delays, like a limit on the number of attempts.",
                "等待上限计入全部耗时，或只计入重试间隔（相当于限制尝试次数）。",
            ),
        ),
        Parameter::flag(
            "check_validity",
            true,
            tr!(
                "Check the remaining validity after the replies arrive. Some libraries skip this step.",
                "收到回复后是否检查剩余有效期；有些库省略这一步。",
            ),
        ),
        Parameter::keyword(
            "validity_start",
            &["last-attempt", "first-attempt"],
            tr!(
                "Measure validity from the successful attempt, or from the first attempt.",
                "有效期从哪里算起：成功的那次尝试，还是第一次尝试。",
            ),
        ),
        Parameter::span_or_zero(
            "drift",
            None,
            tr!(
                "Clock drift allowance subtracted from the validity time. Defaults to ttl/100 + drift_base.",
                "从有效期中扣除的时钟漂移余量，默认为 ttl/100 + drift_base。",
            ),
        ),
        Parameter::span_or_zero(
            "drift_base",
            Some(Span::from_millis(2)),
            tr!("Constant part of the default clock drift allowance.", "漂移余量中不随租约增长的部分。"),
        ),
        Parameter::integer(
            "min_validity_percent",
            0..=100,
            Some(0),
            tr!(
                "Minimum remaining validity for an acquire to succeed, as a percentage of the TTL.",
                "获取成功所需的最小剩余有效期，以 TTL 的百分比表示。",
            ),
        ),
        Parameter::keyword(
            "clock",
            &["monotonic", "wall"],
            tr!(
                "Client clock used to measure validity. The wall clock can jump.",
                "客户端计算有效期所用的时钟；墙上时钟可能跳变。",
            ),
        ),
        Parameter::keyword(
            "on_release_failure",
            &["report", "ignore", "retry"],
            tr!(
                "If no quorum confirms a release: report a failure, ignore it, or retry 10 times first.",
                "释放未获多数派确认时（例如锁已过期）报告失败、忽略，或先重试 10 次。",
            ),
        ),
        Parameter::keyword(
            "renew",
            &["none", "extend", "recreate"],
            tr!(
                "Automatic renewal: none, extend existing keys, or also recreate missing keys.",
                "自动续期方式：不续期、仅延长现有的键，或同时重新创建缺失的键。",
            ),
        ),
        Parameter::integer(
            "renew_percent",
            1..=100,
            Some(33),
            tr!("Renewal interval, as a percentage of the TTL.", "续期间隔，以 TTL 的百分比表示。"),
        ),
        Parameter::span_or_zero(
            "renew_before",
            None,
            tr!(
                "Renew when this much validity is left, instead of at an interval. A release waits for that renewal.",
                "在剩余有效期为该值时续期，而不是定时续期；释放会等待进行中的续期。",
            ),
        ),
        Parameter::keyword(
            "on_renew_failure",
            &["retry", "report-lost", "retry-until-expiry"],
            tr!(
                "After a failed renewal: keep retrying, report the lock lost immediately, or report it lost on expiry.",
                "续期失败后：继续重试、立即报告锁丢失，或到租约过期时才报告丢失。",
            ),
        ),
    ]
}
