//! The description and parameters of the `redlock` lock.

use super::Redlock;
use super::config::PSEUDOCODE;
use crate::history::Guarantees;
use crate::i18n::Text;
use crate::locks::explanation::explanation;
use crate::locks::{
    Client, Defaults, HolderRule, Implementation, LockCategory, LockSpec, Parameter, Range, ServerRequirement, Value,
};
use crate::time::Span;

pub(in crate::locks) fn spec() -> LockSpec {
    LockSpec {
        name: "redlock".into(),
        aliases: &["multi-node", "quorum-lock"],
        category: LockCategory::Algorithm,
        summary: Text::new(
            "Locks a majority of independent Redis nodes. Valid for the TTL minus the elapsed time and a clock drift allowance.",
            "在多数派的独立 Redis 节点上加锁；有效期为 TTL 减去耗时和时钟漂移余量。",
        ),
        explanation: explanation!("redlock").into(),
        source: PSEUDOCODE.into(),
        requires: ServerRequirement::IndependentRedis { nodes: 5 },
        guarantees: Guarantees { exclusion: true, fencing: false, max_overtakes: None },
        has_lease: true,
        defaults: Defaults { timeout: Some(Span::from_millis(50)), ..Defaults::default() },
        parameters: parameters(),
        implementation: Implementation::Native {
            build: |params, identity| Client::Redlock(Redlock::new(params, identity)),
            holder_rule: |params| HolderRule::string(&params.key, &params.nodes),
        },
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
        keyword(
            "acquire_with",
            &["set", "script"],
            Text::new("Send SET NX directly, or in a script.", "直接发送 SET NX，或在脚本中执行。"),
        ),
        keyword(
            "locks_on",
            &["all-servers", "masters"],
            Text::new(
                "With replication: count each replica as a node, which is a common mistake, or only the master.",
                "使用复制时：把每个副本也当作节点（常见的错误配置），或只使用主节点。",
            ),
        ),
        keyword(
            "dispatch",
            &["parallel", "sequential"],
            Text::new(
                "Send requests to all nodes in parallel, or to one node at a time.",
                "并行向所有节点发送请求，或逐个发送。",
            ),
        ),
        keyword(
            "node_order",
            &["listed", "random-start"],
            Text::new(
                "Contact the nodes in the listed order, or start each attempt at a random node.",
                "按配置顺序访问节点，或每次尝试随机选择起始节点。",
            ),
        ),
        keyword(
            "quorum",
            &["configured", "responding"],
            Text::new(
                "Require a majority of all configured nodes, or only of the nodes that replied.",
                "多数派的计算基数：配置的全部节点，或本轮有回复的节点。",
            ),
        ),
        keyword(
            "wait_for",
            &["all", "quorum", "majority"],
            Text::new(
                "Wait for all nodes, until a quorum is reached or impossible, or until a majority agrees (a tie hangs).",
                "等待所有节点、等到能确定是否达到多数派，或等到多数节点结果一致（平票时永不返回）。",
            ),
        ),
        keyword(
            "errors",
            &["tolerated", "fatal"],
            Text::new(
                "Ignore node errors if there is a quorum, or fail on any error without releasing the keys.",
                "达到多数派时忽略个别节点的错误，或遇错即失败且不释放已获取的锁。",
            ),
        ),
        keyword(
            "rollback",
            &["all-nodes", "granted-nodes", "after-last-attempt", "never"],
            Text::new(
                "Release a failed attempt on all nodes, only on nodes that granted it, only after the last attempt, or never.",
                "失败的尝试如何清理：在所有节点释放、仅在加锁成功的节点释放、最后一次尝试后才释放，或从不释放。",
            ),
        ),
        keyword(
            "wait_includes",
            &["all-time", "retry-delays"],
            Text::new(
                "The wait limits the total time, or only the retry delays, like a limit on the number of attempts.",
                "等待上限计入全部耗时，或只计入重试间隔（相当于限制尝试次数）。",
            ),
        ),
        flag(
            "check_validity",
            Text::new(
                "Check the remaining validity after the replies arrive. Some libraries skip this step.",
                "收到回复后是否检查剩余有效期；有些库省略这一步。",
            ),
        ),
        keyword(
            "validity_start",
            &["last-attempt", "first-attempt"],
            Text::new(
                "Measure validity from the successful attempt, or from the first attempt.",
                "有效期从哪里算起：成功的那次尝试，还是第一次尝试。",
            ),
        ),
        Parameter {
            name: "drift".into(),
            range: SPAN_RANGE,
            default: None,
            summary: Text::new(
                "Clock drift allowance subtracted from the validity time. Defaults to ttl/100 + drift_base.",
                "从有效期中扣除的时钟漂移余量，默认为 ttl/100 + drift_base。",
            ),
        },
        Parameter {
            name: "drift_base".into(),
            range: SPAN_RANGE,
            default: Some(Value::Span(Span::from_millis(2))),
            summary: Text::new("Constant part of the default clock drift allowance.", "漂移余量中不随租约增长的部分。"),
        },
        percent(
            "min_validity_percent",
            0,
            Text::new(
                "Minimum remaining validity for an acquire to succeed, as a percentage of the TTL.",
                "获取成功所需的最小剩余有效期，以 TTL 的百分比表示。",
            ),
        ),
        keyword(
            "clock",
            &["monotonic", "wall"],
            Text::new(
                "Client clock used to measure validity. The wall clock can jump.",
                "客户端计算有效期所用的时钟；墙上时钟可能跳变。",
            ),
        ),
        keyword(
            "on_release_failure",
            &["report", "ignore", "retry"],
            Text::new(
                "If no quorum confirms a release: report a failure, ignore it, or retry 10 times first.",
                "释放未获多数派确认时（例如锁已过期）报告失败、忽略，或先重试 10 次。",
            ),
        ),
        keyword(
            "renew",
            &["none", "extend", "recreate"],
            Text::new(
                "Automatic renewal: none, extend existing keys, or also recreate missing keys.",
                "自动续期方式：不续期、仅延长现有的键，或同时重新创建缺失的键。",
            ),
        ),
        percent(
            "renew_percent",
            33,
            Text::new("Renewal interval, as a percentage of the TTL.", "续期间隔，以 TTL 的百分比表示。"),
        ),
        Parameter {
            name: "renew_before".into(),
            range: SPAN_RANGE,
            default: None,
            summary: Text::new(
                "Renew when this much validity is left, instead of at an interval. A release waits for that renewal.",
                "在剩余有效期为该值时续期，而不是定时续期；释放会等待进行中的续期。",
            ),
        },
        keyword(
            "on_renew_failure",
            &["retry", "report-lost", "retry-until-expiry"],
            Text::new(
                "After a failed renewal: keep retrying, report the lock lost immediately, or report it lost on expiry.",
                "续期失败后：继续重试、立即报告锁丢失，或到租约过期时才报告丢失。",
            ),
        ),
    ]
}

const SPAN_RANGE: Range = Range::Span { min: Span::ZERO, max: crate::locks::MAX_TTL };

/// Declares a keyword parameter whose default is the first keyword.
fn keyword(name: &str, keywords: &'static [&'static str], summary: Text) -> Parameter {
    let default = keywords.first().map(|keyword| Value::Keyword((*keyword).into()));
    Parameter { name: name.into(), range: Range::Keyword(keywords), default, summary }
}

fn flag(name: &str, summary: Text) -> Parameter {
    Parameter { name: name.into(), range: Range::Bool, default: Some(Value::Bool(true)), summary }
}

fn percent(name: &str, default: i64, summary: Text) -> Parameter {
    let range = Range::Integer { min: default.min(1), max: 100 };
    Parameter { name: name.into(), range, default: Some(Value::Integer(default)), summary }
}
