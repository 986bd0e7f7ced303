//! What a search covers, said in sentences.

use std::sync::Arc;

use super::Adversity;
use crate::choices::Choices;
use crate::history::{Event, Phase, What};
use crate::i18n::Text;
use crate::locks::RENEW_EVERY;
use crate::sim::{Allowance, FaultClass, Lengths, Plan, simulate};
use crate::time::Span;
use crate::tr;

/// How many steps of a run without faults are looked at for a renewal.
const LONGEST_LOOK: u64 = 2_000;

/// The bounds of a search.
pub(super) fn bounds(plan: &Plan, adversity: Adversity) -> Vec<Text> {
    let names = Text::list(&plan.names);
    let mut bounds = vec![tr!(
        "clients {names}, each with the steps and start of the scenario",
        "客户端 {names}，步骤与启动时刻同场景",
        names
    )];
    bounds.extend(impatient(plan));
    bounds.extend(unrenewed(plan));
    bounds.push(tr!(
        "every order of simultaneous events of different machines",
        "不同机器上同时发生的事件，所有先后顺序"
    ));
    match adversity {
        Adversity::Placed(allowance, lengths) => faults(plan, allowance, lengths, &mut bounds),
        Adversity::Own => {
            bounds.push(tr!("the scenario's own faults, at their own moments", "场景自己的故障，在场景写明的时刻发生"))
        }
    }
    let ranges = std::iter::once(&plan.network.default).chain(plan.network.links.iter().map(|(_, _, link)| link));
    if ranges.into_iter().any(|link| link.latency_max > link.latency) {
        bounds.push(tr!(
            "a message takes the shortest or the longest time of its link",
            "消息耗时取该链路的最短或最长时间"
        ));
    }
    if plan.params.iter().any(|params| params.jitter > Span::ZERO) {
        bounds.push(tr!("a retry waits without jitter or with all of it", "重试的随机抖动取零或最大值"));
    }
    bounds
}

/// Who gives up before a lease that was just given can end: a search does not find then what such a client would do behind its holder's back.
fn impatient(plan: &Plan) -> impl Iterator<Item = Text> {
    let lease = plan.params.iter().map(|params| params.ttl).min().unwrap_or_default();
    let clients = plan.names.iter().zip(&plan.clients);
    clients.filter_map(move |(name, client)| Some((name, client.worker.wait.filter(|wait| *wait < lease)?))).map(
        move |(name, wait)| {
            tr!(
                "{name} waits for the lock at most {wait}, less than a lease of {lease}: it may be gone before one ends",
                "{name} 最多等锁 {wait}，短于 {lease} 的租约：可能等不到它到期就走了",
                name = &**name,
                wait,
                lease
            )
        },
    )
}

/// Where the plain run is over before a lease is renewed: then most of what a renewal can do wrong is not searched.
fn unrenewed(plan: &Plan) -> Option<Text> {
    let has = |name: &str| plan.kind.parameters.iter().any(|parameter| parameter.name == name);
    // Redisson renews what its caller gives no lease.
    let renews = has(RENEW_EVERY) || has("lease") && plan.params.iter().all(|params| params.span("lease").is_none());
    let is_renewal = |event: &Event| matches!(event.what, What::Sent { phase: Phase::Renew, .. });
    let is_renewed = || {
        let run = simulate(Arc::new(plan.clone()), Choices::scripted(), LONGEST_LOOK);
        run.is_ok_and(|run| run.history.events.iter().any(is_renewal))
    };
    (renews && !is_renewed()).then(|| {
        tr!(
            "the plain run is over before a lease is renewed: to search renewals well, let somebody work longer",
            "普通的一次运行在续期之前就结束了：要充分搜索续期，请让客户端工作更久"
        )
    })
}

fn faults(plan: &Plan, allowance: Allowance, lengths: Lengths, bounds: &mut Vec<Text>) {
    let each: Vec<String> = allowance.each().map(|(class, count)| format!("{}={count}", class.name())).collect();
    bounds.push(match each.is_empty() {
        true => tr!("no faults", "没有故障"),
        false => tr!(
            "faults: at most {each}, each striking after any milestone, command, reply or execution, or just before anything that happens to its machine",
            "故障：最多 {each}，可发生在任一里程碑、命令、回复或执行之后，或其机器上任何事情发生之前",
            each = Text::list(&each)
        ),
    });
    let far = Span(plan.params.iter().map(|params| params.ttl.0).max().unwrap_or(0).saturating_mul(2));
    let lasts =
        [FaultClass::Pause, FaultClass::Failover, FaultClass::Restart, FaultClass::RestartEmpty, FaultClass::Partition];
    let open = |class: FaultClass| allowance.of(class) > 0 && lengths.of(class).is_none();
    let (any_lasts, any_is_late) = (lasts.iter().any(|class| open(*class)), open(FaultClass::Delay));
    if any_lasts || any_is_late {
        bounds.push(tr!(
            "what lasts ends, and what is late comes, 1 µs after, or exactly at, each later instant at which something happens (where clients only ask again and again: the first times); 1 µs before a lease ends; or where what a client then waits for comes 1 µs before or after that or what another client waits for",
            "持续的故障结束、延迟的消息到达于：之后每个有事发生的时刻或其后 1 微秒（客户端只是反复询问时，只取前几次）；租约到期前 1 微秒；或使客户端随后等待的时刻恰在租约到期、或另一客户端等待的时刻前后 1 微秒的时刻"
        ));
    }
    if any_lasts {
        bounds.push(tr!(
            "a fault that lasts can also end 1 ms after everything, or never",
            "持续的故障也可在一切结束后 1 毫秒才结束，或永不结束"
        ));
    }
    if allowance.of(FaultClass::Crash) > 0 {
        bounds.push(tr!("a client that crashes does not come back", "崩溃的客户端不再回来"));
    }
    if open(FaultClass::ClockStep) {
        bounds.push(tr!(
            "a clock steps to 1 ms before, exactly to, or 1 ms past each pending end of a lease, or by {far} forward or back",
            "时钟跳到每个租约到期前 1 毫秒、恰好到期、或到期后 1 毫秒，或前后各跳 {far}",
            far
        ));
    }
    if any_is_late {
        bounds.push(tr!("a delayed message is at most {far} late", "延迟的消息最多晚 {far}", far));
    }
    for (class, length) in lengths.each().filter(|(class, _)| allowance.of(*class) > 0) {
        let name = class.name();
        bounds.push(match class {
            FaultClass::ClockStep => {
                tr!("{name}: by {length}, forward or back", "{name}：前后各跳 {length}", name, length)
            }
            _ => tr!("{name}: just {length}", "{name}：恰好 {length}", name, length),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Scenario, library, set};

    /// The bounds of a search of `expiry/gc-pause` in which each client waits so long.
    fn told(wait: Option<Span>) -> Vec<Text> {
        let text = library::find("expiry/gc-pause").expect("it is shipped").text;
        let mut scenario = Scenario::parse("a pause", text).expect("it is right");
        scenario.clients.iter_mut().for_each(|client| client.wait = wait);
        let lock = crate::locks::find("token-lua").expect("it is shipped");
        bounds(&Plan::new(&scenario, lock).expect("it can be told"), Adversity::Own)
    }

    #[test]
    fn who_gives_up_before_a_lease_can_end_is_named() {
        let impatient = |wait| told(wait).iter().filter(|bound| bound.en.contains("less than a lease of")).count();
        assert_eq!(impatient(Some(Span::from_secs(3))), 2);
        assert_eq!(impatient(Some(Span::from_secs(10))), 0);
        assert_eq!(impatient(None), 0);
    }

    #[test]
    fn a_renewal_that_only_a_fault_brings_is_named() {
        let is_told = |lock: &str, work: Span| {
            let text = library::find("expiry/gc-pause").expect("it is shipped").text;
            let text = set(text, &format!("A.work={work}")).expect("it works");
            let mut scenario = Scenario::parse("a pause", &text).expect("it is right");
            scenario.faults.clear();
            let lock = crate::locks::find(lock).expect("it is shipped");
            let plan = Plan::new(&scenario, lock).expect("it can be told");
            bounds(&plan, Adversity::Own).iter().any(|bound| bound.en.contains("before a lease is renewed"))
        };
        assert!(is_told("watchdog", Span::from_secs(3)));
        assert!(!is_told("watchdog", Span::from_secs(4)));
        assert!(!is_told("token-lua", Span::from_secs(3)));
        assert!(is_told("redisson", Span::from_secs(3)));
        assert!(!is_told("redisson", Span::from_secs(12)));
    }
}
