//! The wording of a review, which all output formats share.

use std::collections::{BTreeMap, BTreeSet};

use super::command::MAX_COMMANDS;
use super::{Fencing, Finding, FindingClass, Repeats, ReviewReport, ReviewVerdict, Settings, Thresholds, TrialStatus};
use crate::api::Error;
use crate::history::Environment;
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// The number of trial ids that a sentence lists.
const MAX_LISTED: usize = 4;

impl ReviewReport {
    /// Returns the verdict in one line.
    pub fn headline(&self) -> Text {
        let count = self.findings.iter().filter(|finding| finding.is_new_defect()).count() as u64;
        let has_accepted = self.findings_of(FindingClass::Defect).any(|finding| finding.accepted);
        let verdict = match self.verdict {
            ReviewVerdict::Defects if count == 1 => tr!("1 defect", "发现 1 个缺陷"),
            ReviewVerdict::Defects => tr!("{count} defects", "发现 {count} 个缺陷", count),
            ReviewVerdict::NoDefects if has_accepted => tr!("No new defects", "未发现新缺陷"),
            ReviewVerdict::NoDefects => tr!("No defects found", "未发现缺陷"),
            ReviewVerdict::Incomplete => tr!("Incomplete review", "评审不完整"),
        };
        tr!("{verdict}: {subject}", "{verdict}：{subject}", verdict, subject = self.subject)
    }

    /// Describes the workload and the servers.
    pub fn setup(&self) -> Text {
        let Settings { ttl, work, nodes, replicas } = self.settings;
        let count = self.trials.iter().filter(|trial| trial.status == TrialStatus::Checked).count() as u64;
        let mut parts = vec![tr!("TTL {ttl}, work {work}", "TTL {ttl}，工作耗时 {work}", ttl, work)];
        parts.extend((nodes > 1).then(|| tr!("{nodes} nodes", "{nodes} 个节点", nodes = u32::from(nodes))));
        parts.extend((replicas > 0).then(|| tr!("replicas: {count}", "{count} 个副本", count = u32::from(replicas))));
        tr!(
            "{parts}. Trials: {count}, on {environment}.",
            "{parts}。共 {count} 项试验，运行环境：{environment}。",
            parts = Text::join_clauses(parts),
            count,
            environment = self.environment.description()
        )
    }

    /// Returns the one-screen summary as headings with their items.
    pub fn summary(&self) -> Vec<(Text, Vec<Text>)> {
        let groups = self.findings.chunk_by(|left, right| left.group() == right.group());
        let lists = groups.map(|group| (group[0].group(), group.iter().map(Finding::label).collect()));
        let conclusion = self.thresholds.iter().map(Thresholds::pause).chain([self.fencing.description()]);
        let mut sections = vec![(tr!("Why the review is incomplete", "评审不完整的原因"), self.incomplete.clone())];
        sections.extend(lists);
        sections.push((tr!("In short", "要点"), conclusion.chain(self.notes.iter().cloned()).collect()));
        sections.retain(|(_, items)| !items.is_empty());
        sections
    }

    /// Returns the sections that follow the findings: thresholds, fencing, and what was and was not tried.
    pub fn sections(&self) -> Vec<(Text, Vec<Text>)> {
        let corrupting: Vec<&str> =
            self.findings.iter().filter(|finding| finding.corrupts_data).map(|finding| finding.id.as_str()).collect();
        let mut fencing = vec![self.fencing.description()];
        if !corrupting.is_empty() {
            fencing.push(tr!(
                "Findings that corrupted the data: {ids}.",
                "导致数据损坏的问题：{ids}。",
                ids = Text::list(corrupting)
            ));
        }
        let mut sections = vec![
            (
                tr!("Thresholds", "阈值"),
                self.thresholds.map(|limits| limits.describe(self.settings)).unwrap_or_default(),
            ),
            (tr!("Fencing", "防护令牌"), fencing),
            (tr!("Tried", "已测试"), self.tried()),
            (tr!("Not tried", "未测试"), self.not_tried()),
        ];
        sections.retain(|(_, items)| !items.is_empty());
        sections
    }

    /// Lists the trial ids as `WHERE: WHAT, WHAT`, merging neighbours that got the same faults.
    fn tried(&self) -> Vec<Text> {
        let checked = || self.trials.iter().filter(|trial| trial.status == TrialStatus::Checked);
        let ids: Vec<_> =
            checked().filter(|trial| trial.note.is_none()).filter_map(|trial| trial.id.split_once('/')).collect();
        let places = ids.chunk_by(|left, right| left.0 == right.0);
        let places: Vec<_> = places.map(|ids| (ids[0].0, Text::list(ids.iter().map(|(_, name)| name)))).collect();
        let rows = places.chunk_by(|left, right| left.1 == right.1);
        let rows = rows.map(|row| (Text::list(row.iter().map(|(place, _)| place)), row[0].1.clone()));
        let searches = checked().filter_map(|trial| Some((Text::same(&trial.id), trial.note.clone()?)));
        rows.chain(searches)
            .map(|(places, names)| tr!("{places}: {names}", "{places}：{names}", places, names))
            .collect()
    }

    fn not_tried(&self) -> Vec<Text> {
        let skipped = self.trials.iter().filter(|trial| trial.status != TrialStatus::Checked);
        let mut items = by_reason(skipped.filter_map(|trial| Some((trial.id.as_str(), trial.note.as_ref()?))));
        items.push(tr!(
            "Several faults in one run, more than two clients, reentrant and shared locking, server clock jumps, eviction, Sentinel and Cluster.",
            "一次运行中的多个故障、两个以上的客户端、重入锁与共享锁、服务器时钟跳变、键淘汰、Sentinel 和 Cluster。"
        ));
        if self.settings.nodes == 2 {
            items.push(tr!(
                "A node that stays down: with two nodes, a quorum requires both.",
                "节点持续宕机：只有两个节点时，两者都可用才能构成多数派。"
            ));
        }
        if self.settings.nodes > 2 {
            items.push(tr!("Faults on the nodes between the first and the last.", "首尾节点之外其他节点上的故障。"));
            items.push(tr!(
                "A restart while the holder has only a bare majority, which takes two faults. See the scenario redlock/restart-without-persistence.",
                "持有者仅占最小多数时的节点重启（需要两个故障），参见场景 redlock/restart-without-persistence。"
            ));
        }
        if self
            .trials
            .iter()
            .any(|trial| trial.id.split(['@', '/']).any(|part| part.ends_with(&format!("-{MAX_COMMANDS}"))))
        {
            items.push(tr!(
                "Faults after the first {max} commands of an operation.",
                "一次操作中前 {max} 条命令之后的故障。",
                max = MAX_COMMANDS as u64
            ));
        }
        if self.environment != Environment::Simulator {
            items.push(tr!(
                "Extending the lease by hand, faults during a connection's handshake, and races between the program's own threads.",
                "手动续期、连接握手期间的故障，以及程序内部线程之间的竞争。"
            ));
        }
        items
    }
}

impl Finding {
    /// Returns the heading under which the finding is listed. Findings with the same heading are adjacent.
    pub fn group(&self) -> Text {
        match self.class {
            FindingClass::Defect => tr!("Defects of this lock", "这把锁的缺陷"),
            FindingClass::Inherent if self.is_avoidable() => {
                tr!("Limits that your settings can avoid", "可通过配置避免的局限")
            }
            FindingClass::Inherent => tr!("Limits inherent in any lease", "任何租约都有的固有局限"),
        }
    }

    /// Returns the title with the id.
    pub fn label(&self) -> Text {
        let suffix = if self.accepted { tr!(" (accepted)", "（已接受）") } else { Text::default() };
        tr!("{title} [{id}]{suffix}", "{title} [{id}]{suffix}", title = self.title, id = self.id, suffix)
    }

    /// Returns the class, the title and the id.
    pub fn heading(&self) -> Text {
        match self.class {
            FindingClass::Defect => tr!("Defect: {label}", "缺陷：{label}", label = self.label()),
            FindingClass::Inherent if self.is_avoidable() => {
                tr!("Avoidable limit: {label}", "可避免的局限：{label}", label = self.label())
            }
            FindingClass::Inherent => tr!("Inherent limit: {label}", "固有局限：{label}", label = self.label()),
        }
    }

    /// Returns the root cause, the trigger, the violations and the fix, each with its label.
    pub fn details(&self) -> Vec<(Text, Text)> {
        let mut trigger = self.history.header.title.clone();
        if let Some(Repeats { seen, runs }) = self.repeats {
            trigger = tr!(
                "{trigger}; seen in {seen} of {runs} runs",
                "{trigger}；{runs} 次运行中出现 {seen} 次",
                trigger,
                seen,
                runs
            );
        }
        let violations = Text::join_clauses(self.properties.iter().map(|property| property.violation()));
        let details = [
            (tr!("Root cause", "根本原因"), self.cause.clone()),
            (tr!("Trigger", "触发条件"), trigger),
            (tr!("Violations", "违例"), violations),
            (tr!("Fix", "修复方法"), self.fix.clone()),
        ];
        details.into_iter().filter(|(_, detail)| !detail.english().is_empty()).collect()
    }
}

impl Fencing {
    fn description(self) -> Text {
        match self {
            Fencing::Needed => tr!(
                "The resource needs fencing or a version check: this lock issues no fencing tokens.",
                "资源需要防护令牌或版本校验：这把锁不发放防护令牌。"
            ),
            Fencing::Provided => tr!(
                "This lock issues fencing tokens. The resource must check them, as it did in these trials.",
                "这把锁会发放防护令牌。资源必须像这些试验中那样校验令牌。"
            ),
            Fencing::Unreliable => tr!(
                "This lock's fencing tokens do not always increase, so the resource cannot rely on them.",
                "这把锁的防护令牌并不总是递增，资源不能依赖它们。"
            ),
            Fencing::NotShown => tr!(
                "This lock issues no fencing tokens. No trial showed that the resource needs them.",
                "这把锁不发放防护令牌。没有试验表明资源需要防护令牌。"
            ),
        }
    }
}

impl Thresholds {
    fn pause(&self) -> Text {
        match self.longest_pause {
            Some(Span::ZERO) => tr!(
                "There is no margin for a pause: the work alone uses up the lease.",
                "租约无法承受任何暂停：工作本身就会耗尽租约。"
            ),
            Some(pause) => tr!("The lease survives a pause of up to {pause}.", "租约最多能承受 {pause}的暂停。", pause),
            None => {
                tr!("The lock does not expire, so it survives any pause.", "锁不会过期，因此能承受任意时长的暂停。")
            }
        }
    }

    fn describe(&self, Settings { ttl, .. }: Settings) -> Vec<Text> {
        let mut items = vec![self.pause()];
        if let Some(lease) = self.lease {
            items.push(tr!(
                "The server granted a lease of {lease} for a TTL of {ttl}.",
                "请求的 TTL 为 {ttl}，服务器授予的租约为 {lease}。",
                lease,
                ttl
            ));
            items.push(match self.renews {
                true => tr!(
                    "The lease is renewed, so the work can take longer than the TTL.",
                    "租约会续期，因此工作耗时可以超过 TTL。"
                ),
                false => tr!("The work must take less than {lease}.", "工作耗时必须少于 {lease}。", lease),
            });
        }
        items.extend(self.takeover.map(|time| {
            tr!(
                "After the holder crashed, the waiter got the lock in {time}.",
                "持有者崩溃 {time}后，等待者获得了锁。",
                time
            )
        }));
        items
    }
}

/// Returns one sentence per reason, with the ids of the trials that it applies to.
pub(super) fn by_reason<'a>(trials: impl Iterator<Item = (&'a str, &'a Text)>) -> Vec<Text> {
    let mut groups: BTreeMap<&Text, Vec<&str>> = BTreeMap::new();
    trials.for_each(|(id, reason)| groups.entry(reason).or_default().push(id));
    let sentence = |(reason, all): (&Text, Vec<&str>)| {
        let ids = Text::list(all.iter().take(MAX_LISTED));
        match all.len().saturating_sub(MAX_LISTED) as u64 {
            0 => tr!("{ids}: {reason}", "{ids}：{reason}", ids, reason),
            more => tr!("{ids} and {more} more: {reason}", "{ids} 及另外 {more} 项：{reason}", ids, more, reason),
        }
    };
    groups.into_iter().map(sentence).collect()
}

pub(super) fn search_extent(states: u64, is_complete: bool) -> Text {
    match is_complete {
        true => tr!("explored {states} states (complete)", "已搜索 {states} 个状态（完整）", states),
        false => tr!(
            "stopped after {states} states; locklab explore can go further",
            "搜索 {states} 个状态后停止；可用 locklab explore 继续深入",
            states
        ),
    }
}

pub(super) fn unconfirmed(title: &Text, trial: &str, Repeats { seen, runs }: Repeats) -> Text {
    tr!(
        "Not confirmed: \"{title}\" appeared in {seen} of {runs} runs of {trial}.",
        "未能确认：“{title}”在 {trial} 的 {runs} 次运行中出现 {seen} 次。",
        title,
        seen,
        runs,
        trial
    )
}

pub(super) fn unused_acceptance(id: &str) -> Text {
    tr!("The accepted finding {id} did not occur.", "已接受的问题 {id} 没有出现。", id)
}

pub(super) fn only(filters: &[String]) -> Text {
    tr!("This report covers only {filters}.", "本报告只涵盖 {filters}。", filters = Text::list(filters))
}

pub(super) fn no_exclusion() -> Text {
    tr!(
        "Even without a fault, two clients were in the critical section at the same time.",
        "即使没有故障，也有两个客户端同时进入了临界区。"
    )
}

pub(super) fn no_handover() -> Text {
    tr!(
        "Even without a fault, two competing clients did not both get the lock.",
        "即使没有故障，两个竞争的客户端也未能先后获得锁。"
    )
}

pub(super) fn stopped() -> Text {
    tr!("the review was stopped", "评审被中止")
}

pub(super) fn ineffective_fault() -> Text {
    tr!("the fault had no effect in this run", "故障在本次运行中没有生效")
}

pub(super) fn event_limit() -> Text {
    tr!(
        "the run reached the event limit; a client may be retrying without a delay",
        "运行达到了事件数上限；可能有客户端在不间断地重试"
    )
}

pub(super) fn first_error(error: Error) -> Text {
    match error {
        Error::Invalid { message, .. } | Error::Server { message, .. } => message,
        Error::File(errors) => errors.diagnostics.into_iter().next().map(|first| first.message).unwrap_or_default(),
    }
}

pub(super) fn unknown_trial(filter: &str, ids: &[&str]) -> Error {
    let halves = |half: usize| {
        let names: BTreeSet<&str> = ids.iter().filter_map(|id| id.split('/').nth(half)).collect();
        Text::list(names)
    };
    Error::new(tr!("this review has no trial \"{filter}\"", "本次评审中没有试验 \"{filter}\"", filter)).hint(tr!(
        "use WHERE, WHAT or WHERE/WHAT. WHERE: {places}. WHAT: {names}",
        "请写成“位置”、“内容”或“位置/内容”。位置：{places}。内容：{names}",
        places = halves(0),
        names = halves(1)
    ))
}

pub(super) fn out_of_range(option: &str, value: Span, min: Span, max: Span) -> Error {
    Error::new(tr!("{option} is out of range: {value}", "{option} 超出范围：{value}", option, value)).hint(tr!(
        "use {min} to {max}",
        "应为 {min}到 {max}",
        min,
        max
    ))
}

pub(super) fn has_own_option(key: &str) -> Error {
    Error::new(tr!("a review cannot change {key} with --set", "评审不能用 --set 修改 {key}", key)).hint(tr!(
        "use --{key}",
        "请使用 --{key}",
        key
    ))
}

pub(super) fn topology_requires_redis() -> Error {
    Error::new(tr!("--nodes and --replicas apply only to Redis locks", "--nodes 和 --replicas 只适用于 Redis 锁"))
}

pub(super) fn nodes_with_replicas() -> Error {
    Error::new(tr!("the independent nodes of a quorum have no replicas", "多数派的独立节点没有副本"))
        .hint(tr!("remove --replicas", "请去掉 --replicas"))
}

pub(super) fn not_a_quorum_lock(lock: &str) -> Error {
    Error::new(tr!("lock {lock} uses only one node", "锁 {lock} 只使用一个节点", lock)).hint(tr!(
        "remove --nodes, or start a definition with `acquire, on a quorum:`",
        "请去掉 --nodes，或在锁定义中使用 `acquire, on a quorum:`"
    ))
}

pub(super) fn program_not_supplied() -> Error {
    Error::new(tr!(
        "a program can only be reviewed with locklab review --exec",
        "只能通过 locklab review --exec 评审程序"
    ))
}

pub(super) fn invalid_report(reason: Text) -> Error {
    Error::new(tr!("invalid review report: {reason}", "评审报告无效：{reason}", reason))
        .hint(tr!("create one with locklab review --format json", "请用 locklab review --format json 生成报告"))
}

pub(super) fn unsupported_version(version: u32) -> Error {
    invalid_report(tr!("unsupported format version {version}", "不支持格式版本 {version}", version))
}
