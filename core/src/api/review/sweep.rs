//! Plans the trials of a review, simplest first.
//!
//! A fault that is meant to outlast A's lease ends 0.4 TTLs after the lease does. B is then in the middle of its
//! critical section, so that jitter in a real run cannot change the outcome.

use super::Settings;
use super::point::{Operation, Point, points};
use super::thresholds::sets_ttl_later;
use super::trial::{Client, Trial, TrialKind};
use crate::history::History;
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// The id of the trial in which the holder crashes.
pub(super) const HOLDER_CRASH: &str = "holding/crash";

/// The age of A's lease at the end of a long fault, in percent of the TTL. With the default TTL of 2 s, this must not
/// coincide with a common client timeout such as 3 s.
const OUTLASTS_LEASE: u64 = 140;

/// Longer than the default socket timeouts of the common clients, which are 3 to 5 s.
const LONG_WAIT: Span = Span::from_secs(7);
const LONG_LEASE: Span = Span::from_secs(15);

/// The histories of the [`baseline`] trials.
pub(super) struct Baseline<'a> {
    pub alone: &'a History,
    pub contended: &'a History,
    pub long_work: &'a History,
}

/// Returns the fault-free trials from which the others are planned, in the order of the fields of [`Baseline`].
pub(super) fn baseline(settings: Settings) -> Vec<Trial> {
    let trial = |name: &str, title| Trial::new(format!("no-fault/{name}"), title, settings);
    let alone = trial("alone", tr!("One client, no fault", "单个客户端，无故障")).alone().working(settings.work);
    let contended = trial("contended", tr!("Two clients compete, no fault", "两个客户端竞争，无故障"));
    let long_work = trial("long-work", tr!("The work takes 1.5 TTLs", "工作耗时为 1.5 个 TTL"));
    vec![
        Trial { kind: TrialKind::OwnWorkload, ..alone },
        contended.working(settings.percent(50)),
        long_work.working(settings.percent(150)),
    ]
}

/// Returns the remaining scripted trials.
pub(super) fn sweep(settings: Settings, baseline: &Baseline<'_>, is_redis: bool) -> Vec<Trial> {
    let operations = [
        (baseline.alone, Operation::Acquire),
        (baseline.alone, Operation::Release),
        (baseline.long_work, Operation::Renew),
        (baseline.contended, Operation::Wait),
    ];
    let points = operations.map(|(history, operation)| points(history, operation, settings.nodes)).concat();
    let renews = points.iter().any(|point| point.operation == Operation::Renew);
    let planner = Planner { settings, is_redis, renews };
    let mut trials = planner.workloads();
    trials.extend(planner.holder_faults(&baseline.alone.header.nodes[0].name));
    // With fewer than three nodes, every node is needed for a majority.
    let first_commands = points.iter().filter(|point| settings.nodes >= 3 && point.id.starts_with("acquire-1@"));
    trials.extend(first_commands.flat_map(|point| planner.node_faults(point)));
    trials.extend(points.iter().flat_map(|point| planner.command_faults(point)));
    trials.extend(planner.skewed_clocks());
    let sets_ttl_later = sets_ttl_later(baseline.alone);
    trials.into_iter().map(|trial| Trial { sets_ttl_later, ..trial }).collect()
}

/// Returns the trials of a lock that the application extends by hand.
pub(super) fn extensions(settings: Settings) -> [Trial; 2] {
    let trials = [
        ("in-time", 50, 75, tr!("The holder extends its lease", "持有者手动续期")),
        (
            "too-late",
            OUTLASTS_LEASE,
            10,
            tr!("The holder extends a lease that has expired", "持有者在租约到期后才手动续期"),
        ),
    ];
    trials.map(|(name, before, after, title)| {
        let mut trial = Trial::new(format!("extend/{name}"), title, settings).working(settings.percent(before));
        trial.clients[0].extended_work = Some(settings.percent(after));
        trial
    })
}

/// Returns the model-checking trials of a simulated lock.
pub(super) fn searches(settings: Settings) -> Vec<Trial> {
    let budgets = [
        ("pause", "pause=1", tr!("Search with one pause", "搜索：一次暂停")),
        ("crash", "crash=1", tr!("Search with one client crash", "搜索：一次客户端崩溃")),
    ];
    let search = |(name, budget, title)| {
        let mut trial = Trial::new(format!("search/{name}"), title, settings).working(settings.work);
        trial.clients[1] = trial.clients[0];
        Trial { kind: TrialKind::Search(budget), ..trial }
    };
    budgets.map(search).into()
}

struct Planner {
    settings: Settings,
    is_redis: bool,
    renews: bool,
}

impl Planner {
    fn trial(&self, place: &str, name: &str, title: Text) -> Trial {
        Trial::new(format!("{place}/{name}"), title, self.settings)
    }

    fn percent(&self, percent: u64) -> Span {
        self.settings.percent(percent)
    }

    fn workloads(&self) -> Vec<Trial> {
        let trial = |name, title| self.trial("no-fault", name, title);
        let mut long_wait =
            trial("long-wait", tr!("A long lease and a long wait", "长租约与长时间等待")).working(LONG_WAIT);
        long_wait.settings.ttl = self.settings.ttl.max(LONG_LEASE);
        let (starts, work) = (Span::from_millis(500), Span::from_millis(500));
        long_wait.clients[1] = Client { starts, work, wait: LONG_LEASE, ..long_wait.clients[0] };

        let mut give_up = trial("give-up", tr!("A waiter gives up", "等待者放弃等待")).working(self.percent(50));
        give_up.clients[1] = Client { wait: self.percent(10), retries: false, ..give_up.clients[1] };

        let mut race =
            trial("race", tr!("Two clients start together and lock twice", "两个客户端同时开始，各加锁两次"));
        race.clients = vec![Client { runs: 2, retries: true, ..race.clients[0] }; 2];
        // With latency, both first commands are executed before either client sends its second.
        race.tables = format!("\n[network]\nlatency = '{}'\n", self.percent(1).min(Span::from_millis(10)));

        let mut trials = vec![long_wait, give_up, race];
        if self.renews {
            trials.push(
                trial("renewals", tr!("The work takes three TTLs", "工作耗时为三个 TTL")).working(self.percent(300)),
            );
        }
        trials
    }

    fn holder_faults(&self, server: &str) -> Vec<Trial> {
        let trial = |name, title| self.trial("holding", name, title);
        let soon = format!("A.acquired + {}", self.percent(5));
        let mut trials = vec![
            Trial::new(HOLDER_CRASH, tr!("The holder crashes", "持有者崩溃"), self.settings)
                .with_fault("crash = 'A'", &soon),
            trial("pause", tr!("The holder is paused for longer than the TTL", "持有者暂停的时间超过 TTL"))
                // A watchdog gets to run before the release.
                .working(self.percent(if self.renews { 160 } else { 25 }))
                .with_fault(&format!("pause = 'A'\nfor = '{}'", self.percent(OUTLASTS_LEASE - 5)), &soon),
            trial("reset", tr!("The holder's idle connection is reset", "持有者的空闲连接被重置"))
                .working(self.percent(if self.renews { 150 } else { 25 }))
                .with_fault(&format!("reset = 'A'\non = '{server}'"), &soon),
        ];
        if self.is_redis && self.settings.nodes == 1 {
            let title = tr!("The master fails before it has replicated the lock", "主节点在复制锁之前宕机");
            let mut failover = trial("failover", title).working(self.percent(90)).with_failover(&soon);
            // B's Redis client needs time to reconnect.
            failover.clients[1].starts = self.percent(40);
            trials.push(Trial { lag: Some(self.percent(50)), ..failover });
            let title = tr!("The server answers writes with an error", "服务器对写命令返回错误");
            let fault = format!("refuse_writes = '{server}'\nfor = '{}'", self.percent(30));
            trials.push(self.trial("server", "refuse-writes", title).with_fault(&fault, "0s"));
        }
        trials
    }

    /// Returns the trials in which one node of a quorum fails. `first` is the first command that it gets.
    fn node_faults(&self, first: &Point) -> Vec<Trial> {
        let node = &first.node;
        let lone = |name, kind, title, fault: String, at| {
            let mut trial = self.trial(node, name, title).alone().with_fault(&fault, at);
            trial.clients[0].wait = self.percent(150);
            Trial { kind, ..trial }
        };
        let (failed, silent) = (TrialKind::FailedNode, TrialKind::SilentNode);
        let crash = format!("crash = '{node}'");
        let reset = format!("reset = 'A'\non = '{node}'");
        let partition = |client| format!("partition = '{client}'\nfrom = '{node}'\nsilent = true");
        let title = tr!("{node} does not answer a waiter", "{node} 对等待者无响应", node);
        let mut waiter = self.trial(node, "partition-silent-waiter", title).with_fault(&partition('B'), "0s");
        waiter.clients[1] = Client { starts: self.percent(10), wait: self.percent(150), ..waiter.clients[0] };
        let slowdown = format!("slow = '{node}'\nby = '{}'", self.percent(20));
        vec![
            lone("crash-server", failed, tr!("{node} is down", "{node} 宕机", node), crash.clone(), "0s"),
            lone(
                "reset",
                failed,
                tr!("{node} resets one connection", "{node} 重置一次连接", node),
                reset,
                &first.executed,
            ),
            lone(
                "partition-silent",
                silent,
                tr!("{node} does not answer", "{node} 无响应", node),
                partition('A'),
                "0s",
            ),
            Trial { kind: silent, ..waiter },
            lone("slow", silent, tr!("{node} is slow", "{node} 响应缓慢", node), slowdown, "0s"),
            Trial {
                kind: TrialKind::DyingNode,
                ..self
                    .trial(
                        node,
                        "crash-server-holding",
                        tr!("{node} goes down while A holds the lock", "A 持有锁期间 {node} 宕机", node),
                    )
                    .working(self.percent(if self.renews { 150 } else { 25 }))
                    .with_fault(&crash, &format!("A.acquired + {}", self.percent(5)))
            },
        ]
    }

    fn command_faults(&self, point: &Point) -> Vec<Trial> {
        let Point { operation, title, client, node, sent, executed, .. } = point;
        // The age of A's lease before and after the command.
        let (work, before, after) = match operation {
            Operation::Acquire => (25, Span::ZERO, Span::ZERO),
            Operation::Wait => (50, Span::ZERO, Span::ZERO),
            Operation::Renew => (225, Span::from_millis(point.at.min(self.settings.ttl).as_millis()), Span::ZERO),
            Operation::Release => (25, self.percent(25), self.percent(25)),
        };
        let (before, after) = (self.percent(OUTLASTS_LEASE) - before, self.percent(OUTLASTS_LEASE) - after);
        // Renewal has only stopped for good if it does not resume after the client's own timeout.
        let work = if *operation == Operation::Renew { self.percent(work).max(LONG_WAIT) } else { self.percent(work) };
        let trial = |name, title| self.trial(&point.id, name, title).working(work);
        let reset = format!("reset = '{client}'\non = '{node}'");
        let pause = |length: Span| format!("pause = '{client}'\nfor = '{length}'");
        let mut trials = vec![
            trial("crash", tr!("A crash after {title}", "{title}执行后客户端崩溃", title))
                .with_fault(&format!("crash = '{client}'"), executed),
            trial("pause", tr!("A long pause after {title}", "{title}执行后客户端长时间暂停", title))
                .with_fault(&pause(after), executed),
            trial("reset-request", tr!("A connection reset before {title}", "{title}执行前连接被重置", title))
                .with_fault(&reset, sent),
            trial("reset-reply", tr!("A connection reset after {title}", "{title}执行后连接被重置", title))
                .with_fault(&reset, executed),
            trial("delay-request", tr!("{title} arrives late", "{title}延迟到达", title))
                .with_fault(&format!("delay = 'request'\nby = '{before}'"), sent),
            trial("delay-reply", tr!("The reply to {title} arrives late", "{title}的回复延迟到达", title))
                .with_fault(&format!("delay = 'reply'\nclient = '{client}'\nby = '{after}'"), executed),
        ];
        // The other services tie the lock to a session, which does not go on after losing a message.
        if self.is_redis {
            trials.extend([
                trial("drop-request", tr!("{title} is lost", "{title}丢失", title))
                    .with_fault("drop = 'request'", sent),
                trial("drop-reply", tr!("The reply to {title} is lost", "{title}的回复丢失", title))
                    .with_fault(&format!("drop = 'reply'\nclient = '{client}'"), executed),
            ]);
        }
        if *operation == Operation::Acquire {
            // B runs between two of A's commands, and is still inside when A continues.
            let title = tr!("A short pause after {title}", "{title}执行后客户端短暂暂停", title);
            trials.push(trial("pause-short", title).with_fault(&pause(self.percent(35)), executed));
        }
        if point.uses_script_cache {
            let title = tr!("The script cache is flushed before {title}", "{title}执行前脚本缓存被清空", title);
            trials.push(trial("flush-scripts", title).with_fault(&format!("flush_scripts = '{node}'"), sent));
        }
        if self.settings.nodes > 1 {
            let title = tr!("The node restarts empty after {title}", "{title}执行后节点重启并丢失数据", title);
            let restart = format!("crash = '{node}'\nrestart_after = '{}'\ndata = 'lost'", self.percent(2));
            trials.push(trial("crash-data-loss", title).with_fault(&restart, executed));
        } else if self.is_redis {
            let title = tr!("A failover after {title}", "{title}执行后发生故障转移", title);
            trials.push(trial("failover", title).with_failover(executed));
        }
        trials
    }

    fn skewed_clocks(&self) -> [Trial; 2] {
        let skew = self.percent(200);
        let clocks = [
            (
                "clock-ahead",
                format!("B = '+{skew}'"),
                tr!("The waiter's clock is {skew} ahead", "等待者的时钟快 {skew}", skew),
            ),
            (
                "clock-behind",
                format!("A = '-{skew}'"),
                tr!("The holder's clock is {skew} behind", "持有者的时钟慢 {skew}", skew),
            ),
        ];
        let [ahead, mut behind] = clocks.map(|(name, clock, title)| Trial {
            kind: TrialKind::Fault,
            tables: format!("\n[clocks]\n{clock}\n"),
            ..self.trial("client", name, title).working(self.percent(50))
        });
        // Start later, so that a simulated slow clock never reads a time before the Unix epoch.
        behind.clients.iter_mut().for_each(|client| client.starts += self.percent(250));
        [ahead, behind]
    }
}
