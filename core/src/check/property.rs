//! The properties, by name.

use std::fmt;
use std::str::FromStr;

use super::UnknownName;
use crate::i18n::Text;
use crate::tr;

/// Something that a lock, or the resource behind it, should keep. What exactly breaks it is written in its own file, in `properties`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Property {
    /// The sections of two clients that exclude each other never overlap.
    MutualExclusion,
    /// A client is inside its section only during its own leases.
    NoOverrun,
    /// The resource accepts no effect of a grant after a request of a newer one.
    NoStaleWrite,
    /// No accepted read-modify-write vanishes.
    NoLostUpdate,
    /// No release or renewal touches another holder's grant.
    NoForeignRelease,
    /// Nobody is told "acquired" or "extended" without a lease.
    NoFalseSuccess,
    /// Within one hold a lease does not end and begin again.
    Continuity,
    /// Nobody waits for ever for an owner that is gone, for itself, or in a circle.
    NoDeadlock,
    /// After the faults, who waits for a lock that nobody uses gets it in time.
    Progress,
    /// While servers are unreachable, somebody still gets the lock in time.
    Available,
    /// Later grants carry greater tokens.
    FencingMonotonic,
    /// Not more is sold than there was.
    NoOversell,
    /// A job's effect happens once: not twice, not never.
    ExactlyOnce,
    /// A waiter is not overtaken more often than promised.
    Fairness,
}

impl Property {
    /// Every property, in the order in which they are listed and told.
    pub const ALL: [Property; 14] = [
        Property::MutualExclusion,
        Property::NoOverrun,
        Property::NoStaleWrite,
        Property::NoLostUpdate,
        Property::NoForeignRelease,
        Property::NoFalseSuccess,
        Property::Continuity,
        Property::NoDeadlock,
        Property::Progress,
        Property::Available,
        Property::FencingMonotonic,
        Property::NoOversell,
        Property::ExactlyOnce,
        Property::Fairness,
    ];

    /// What a lease that ends too soon may break: in question wherever no property is named.
    pub const USUAL: [Property; 4] =
        [Property::MutualExclusion, Property::NoOverrun, Property::NoStaleWrite, Property::NoLostUpdate];

    /// What the resource itself keeps: where one of these is broken, the data came to harm, whatever the lock did.
    pub const OF_DATA: [Property; 4] =
        [Property::NoStaleWrite, Property::NoLostUpdate, Property::NoOversell, Property::ExactlyOnce];

    /// Whether its break is harm to the data: what a reader cares about before all else.
    pub fn is_of_data(self) -> bool {
        Property::OF_DATA.contains(&self)
    }

    /// Whether only a client that others compete with can break it.
    pub fn takes_two(self) -> bool {
        match self {
            Property::MutualExclusion
            | Property::NoStaleWrite
            | Property::NoLostUpdate
            | Property::NoForeignRelease
            | Property::Progress
            | Property::NoOversell
            | Property::Fairness => true,
            Property::NoOverrun
            | Property::NoFalseSuccess
            | Property::Continuity
            | Property::NoDeadlock
            | Property::Available
            | Property::FencingMonotonic
            | Property::ExactlyOnce => false,
        }
    }

    /// The canonical name, as in `[expect]` and `locklab list`.
    pub const fn name(self) -> &'static str {
        match self {
            Property::MutualExclusion => "mutual-exclusion",
            Property::NoOverrun => "no-overrun",
            Property::NoStaleWrite => "no-stale-write",
            Property::NoLostUpdate => "no-lost-update",
            Property::NoForeignRelease => "no-foreign-release",
            Property::NoFalseSuccess => "no-false-success",
            Property::Continuity => "continuity",
            Property::NoDeadlock => "no-deadlock",
            Property::Progress => "progress",
            Property::Available => "available",
            Property::FencingMonotonic => "fencing-monotonic",
            Property::NoOversell => "no-oversell",
            Property::ExactlyOnce => "exactly-once",
            Property::Fairness => "fairness",
        }
    }

    /// The name that a reader sees; in English the canonical one in plain words.
    pub fn title(self) -> Text {
        match self {
            Property::MutualExclusion => tr!("mutual exclusion", "互斥"),
            Property::NoOverrun => tr!("no overrun", "不超期"),
            Property::NoStaleWrite => tr!("no stale write", "无迟到写入"),
            Property::NoLostUpdate => tr!("no lost update", "无丢失更新"),
            Property::NoForeignRelease => tr!("no foreign release", "不动他人的锁"),
            Property::NoFalseSuccess => tr!("no false success", "无虚假成功"),
            Property::Continuity => tr!("continuity", "持有不中断"),
            Property::NoDeadlock => tr!("no deadlock", "无死锁"),
            Property::Progress => tr!("progress", "可推进"),
            Property::Available => tr!("available", "可用"),
            Property::FencingMonotonic => tr!("fencing monotonic", "令牌单调递增"),
            Property::NoOversell => tr!("no oversell", "不超卖"),
            Property::ExactlyOnce => tr!("exactly once", "恰好一次"),
            Property::Fairness => tr!("fairness", "公平"),
        }
    }

    /// What it is called beside others: in English by its canonical name, which is plain words.
    pub fn called(self) -> Text {
        Text::new(self.name(), self.title().zh)
    }

    /// One sentence: what is true while the property holds.
    pub fn sentence(self) -> Text {
        match self {
            Property::MutualExclusion => {
                tr!(
                    "Two clients that exclude each other are never inside at the same time.",
                    "互斥的两个客户端不会同时处于临界区。"
                )
            }
            Property::NoOverrun => {
                tr!(
                    "A client is inside its section only while it has a lease of its own.",
                    "客户端只在自己的租约有效期间处于临界区。"
                )
            }
            Property::NoStaleWrite => tr!(
                "Once the resource has heard from a newer grant, it accepts no write of an older one.",
                "资源一旦处理过后来持锁者的请求，就不再接受先前持锁者的写入。"
            ),
            Property::NoLostUpdate => {
                tr!("Every accepted update is still part of the final value.", "每一次被接受的更新都保留在最终的值里。")
            }
            Property::NoForeignRelease => {
                tr!("Nobody releases or renews a lock that somebody else holds.", "没有人释放或续期他人持有的锁。")
            }
            Property::NoFalseSuccess => {
                tr!(
                    "Whoever is told \"acquired\" or \"extended\" has a lease at that instant.",
                    "被告知加锁或续期成功的客户端，当时确实持有租约。"
                )
            }
            Property::Continuity => tr!(
                "Within one hold a lease does not end and later begin again unnoticed.",
                "在一次持有期间，租约不会中断之后又悄悄恢复。"
            ),
            Property::NoDeadlock => tr!(
                "No lock stays taken for ever by an owner that is gone, and no client waits for itself or in a circle.",
                "锁不会被已经离开的持有者永远占住，也没有客户端等待自己或循环等待。"
            ),
            Property::Progress => tr!(
                "After the last fault, whoever waits for a lock that nobody uses gets it in time.",
                "故障结束之后，等待空闲锁的客户端会按时得到它。"
            ),
            Property::Available => tr!(
                "While servers are unreachable, somebody still gets the lock in time.",
                "在部分服务器不可达期间，仍有客户端能按时得到锁。"
            ),
            Property::FencingMonotonic => {
                tr!("Every later grant carries a greater token.", "越晚拿到的锁，令牌越大。")
            }
            Property::NoOversell => tr!("Not more is sold than there was.", "卖出的数量不超过库存。"),
            Property::ExactlyOnce => {
                tr!("The job takes effect exactly once: not twice, not never.", "任务恰好生效一次：不重复，也不遗漏。")
            }
            Property::Fairness => {
                tr!(
                    "A waiter is not overtaken more often than the lock promises.",
                    "等待者被插队的次数不超过锁的承诺。"
                )
            }
        }
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Property {
    type Err = UnknownName;

    fn from_str(name: &str) -> Result<Property, UnknownName> {
        let is_called = |property: &Property| property.name() == name || property.title().zh == name;
        let found = Property::ALL.into_iter().find(is_called);
        found.ok_or_else(|| UnknownName::new("property", name, Property::ALL.map(Property::name)))
    }
}
