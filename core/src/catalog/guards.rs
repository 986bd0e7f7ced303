//! Descriptions of resource guards. The long texts are in `core/content/guards`.

use crate::history::Guard;
use crate::i18n::Text;

/// The documentation of a guard, or of a client step that accesses the resource without one.
pub struct GuardInfo {
    /// The canonical name.
    pub name: &'static str,
    /// Other accepted names.
    pub aliases: &'static [&'static str],
    /// The guard, or `None` for a client step.
    pub guard: Option<Guard>,
    summary: [&'static str; 2],
    explanation: [&'static str; 2],
}

impl GuardInfo {
    /// Returns a one-sentence description.
    pub fn summary(&self) -> Text {
        self.summary.into()
    }

    /// Returns the steps and limitations as Markdown.
    pub fn explanation(&self) -> Text {
        self.explanation.into()
    }
}

macro_rules! explanation {
    ($name:literal) => {
        [
            include_str!(concat!("../../content/guards/", $name, ".en.md")),
            include_str!(concat!("../../content/guards/", $name, ".zh.md")),
        ]
    };
}

/// All documented guards and steps.
pub const ALL: [GuardInfo; 7] = [
    GuardInfo {
        name: "version",
        aliases: &["optimistic", "version-column", "optimistic-lock"],
        guard: Some(Guard::Version),
        summary: [
            "Optimistic locking: a write succeeds only if the version has not changed since the read.",
            "乐观锁：版本号自读取后未变化，写入才会成功。",
        ],
        explanation: explanation!("version"),
    },
    GuardInfo {
        name: "timestamp",
        aliases: &["if-unmodified-since", "updated-at"],
        guard: Some(Guard::Timestamp),
        summary: [
            "Uses the modification time as a version, which misses conflicts within one tick or under clock skew.",
            "用修改时间作为版本号：同一时钟刻度内或存在时钟偏差时会漏掉冲突。",
        ],
        explanation: explanation!("timestamp"),
    },
    GuardInfo {
        name: "unique-key",
        aliases: &["idempotency-key", "unique-index"],
        guard: Some(Guard::UniqueKey),
        summary: [
            "Stores a unique key with each operation, so that repeating the operation has no effect.",
            "为每个操作保存唯一键，重复执行不会产生效果。",
        ],
        explanation: explanation!("unique-key"),
    },
    GuardInfo {
        name: "state-machine",
        aliases: &["status-check"],
        guard: Some(Guard::StateMachine),
        summary: [
            "Allows only valid state transitions, so that an order cannot be paid twice, for example.",
            "只允许合法的状态转换，例如订单不能重复付款。",
        ],
        explanation: explanation!("state-machine"),
    },
    GuardInfo {
        name: "fencing-token",
        aliases: &["fencing", "fencing-guard"],
        guard: Some(Guard::Fencing),
        summary: [
            "Stores the highest fencing token seen and rejects requests with a lower one.",
            "保存已收到的最大防护令牌，拒绝令牌更小的请求。",
        ],
        explanation: explanation!("fencing-token"),
    },
    GuardInfo {
        name: "atomic",
        aliases: &["conditional-update", "conditional-write", "script"],
        guard: None,
        summary: [
            "Checks and updates the data atomically, with a conditional UPDATE or a single script.",
            "用条件 UPDATE 或单个脚本原子地完成检查和更新。",
        ],
        explanation: explanation!("atomic"),
    },
    GuardInfo {
        name: "call",
        aliases: &["third-party"],
        guard: None,
        summary: [
            "Calls an external service that cannot reject stale or duplicate requests.",
            "调用无法拒绝过期或重复请求的外部服务。",
        ],
        explanation: explanation!("call"),
    },
];

/// Looks up a guard or step by name or alias.
pub fn guard(name: &str) -> Option<&'static GuardInfo> {
    ALL.iter().find(|guard| guard.name == name || guard.aliases.contains(&name))
}
