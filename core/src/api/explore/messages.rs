//! User-visible text for search reports.

use super::{ExploreReport, SearchVerdict};
use crate::api::{CounterexampleReport, Error};
use crate::check::RunVerdict;
use crate::i18n::Text;
use crate::tr;

impl ExploreReport {
    /// Returns the one-line conclusion, such as "Data corrupted: stale write, lost update".
    pub fn headline(&self) -> Text {
        let title = self.run_verdict.title();
        let detail = match (self.verdict, self.stopped) {
            (SearchVerdict::Holds, _) => return tr!("{title} within the search bounds", "搜索范围内{title}", title),
            (SearchVerdict::Violated, _) => {
                let is_corrupted = self.run_verdict == RunVerdict::DataCorrupted;
                let causes =
                    self.counterexamples().filter(|(_, counterexample)| counterexample.corrupts_data == is_corrupted);
                Text::join_clauses(causes.map(|(property, _)| property.violation()))
            }
            (SearchVerdict::Unknown, Some(reason)) => {
                tr!("{reason}; no violations so far", "{reason}；目前未发现违例", reason = reason.description())
            }
            (SearchVerdict::Unknown, None) if self.untracked.is_some() => {
                tr!("cannot tell who holds the lock", "无法确定锁的持有者")
            }
            (SearchVerdict::Unknown, None) => {
                tr!("a possible violation could not be reproduced", "发现疑似违例，但无法复现")
            }
            (SearchVerdict::NotApplicable, _) if self.lock_acquired => {
                tr!("no run exercised the requested properties", "没有任何运行涉及待检查的性质")
            }
            (SearchVerdict::NotApplicable, _) => tr!(
                "no client ever acquired the lock; run the scenario to see the server's replies",
                "没有客户端获取到锁；请运行该场景，查看服务器的回复"
            ),
        };
        tr!("{title}: {detail}", "{title}：{detail}", title, detail)
    }

    /// Describes how far the search got, such as "Explored 903 states (complete)".
    pub fn coverage(&self) -> Text {
        let states = match self.states_include_repeats {
            true => tr!(
                "{count} states, including repeats across shards",
                "{count} 个状态，含各分片之间的重复",
                count = self.states
            ),
            false => tr!("{count} states", "{count} 个状态", count = self.states),
        };
        match self.stopped {
            None => tr!("Explored {states} (complete)", "已搜索 {states}（搜索完毕）", states),
            Some(reason) => tr!(
                "Explored {states} (incomplete: {reason}). Fully covered: {runs}",
                "已搜索 {states}（未完成：{reason}）。已完整覆盖：{runs}",
                states,
                reason = reason.description(),
                runs = self.reached.coverage()
            ),
        }
    }

    /// Returns the heading of the first counterexample, which is known to be minimal only after a complete search.
    pub fn counterexample_heading(&self) -> Text {
        match self.stopped {
            None => tr!("Minimal counterexample", "最小反例"),
            Some(_) => tr!("Smallest counterexample so far", "目前最小的反例"),
        }
    }
}

impl SearchVerdict {
    /// Returns the display name.
    pub fn title(self) -> Text {
        match self {
            SearchVerdict::NotApplicable => tr!("not tested", "未经检验"),
            SearchVerdict::Holds => tr!("holds", "成立"),
            SearchVerdict::Unknown => tr!("unknown", "无法判定"),
            SearchVerdict::Violated => tr!("violated", "违反"),
        }
    }
}

impl CounterexampleReport {
    /// Describes the number of faults and scheduling changes, and the time of the violation.
    pub fn summary(&self) -> Text {
        let scheduling = match self.cost.choices() {
            0 => None,
            1 => Some(tr!("1 scheduling change", "1 次调度变更")),
            count => Some(tr!("{count} scheduling changes", "{count} 次调度变更", count)),
        };
        let start = tr!("violation at {at}", "违例始于 {at}", at = self.cost.time());
        Text::join_clauses([self.cost.fault_summary()].into_iter().chain(scheduling).chain([start]))
    }
}

pub(super) fn ignored_override(key: &str) -> Error {
    Error::new(tr!(
        "{key} has no effect: the search chooses the time and duration of each fault",
        "{key} 不会生效：故障的时间和时长由搜索决定",
        key
    ))
    .hint(tr!(
        "to find the longest safe pause, use locklab envelope --vary pause",
        "要查找最长的安全暂停时长，请使用 locklab envelope --vary pause"
    ))
}
