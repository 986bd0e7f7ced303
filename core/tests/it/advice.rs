//! The recommendations of `advise` for typical situations.

use locklab_core::compare::advice::{Advice, Check, Remedy, Server, Situation, Stakes, Task, advise};
use locklab_core::compare::{Answer, Means, Threat};
use locklab_core::locks::Needs;
use locklab_core::time::Span;

fn advice(task: Task, stakes: Stakes, check: Check, servers: &[Server]) -> Advice {
    advise(&Situation { task, stakes, check, work: None, servers: servers.to_vec() })
}

fn names(advice: &Advice) -> Vec<String> {
    std::iter::once(&advice.choice).chain(&advice.alternatives).map(|mechanism| mechanism.name()).collect()
}

fn is_redis(advice: &Advice) -> bool {
    advice.choice.lock.promises.exclusion
        && matches!(advice.choice.lock.needs, Needs::Redis | Needs::IndependentRedis { .. })
}

#[test]
fn ordinary_business_has_enough_in_one_redis_with_a_watchdog() {
    let advice = advice(Task::Update, Stakes::Waste, Check::Nothing, &[Server::Redis]);
    assert_eq!(advice.choice.name(), "watchdog");
    // The simpler lock is rejected because of a failing run.
    assert_eq!(advice.rejected[0].cell.mechanism.name(), "token-lua");
    assert_eq!((advice.rejected[0].cell.threat, &advice.rejected[0].found.answer), (Threat::LongWork, &Answer::Broken));
    // Pauses are reported as a remaining risk.
    assert!(advice.left.iter().any(|reason| reason.cell.threat == Threat::Pause));
}

#[test]
fn work_that_is_surely_short_needs_no_watchdog() {
    let work = Some(Span::from_millis(200));
    let servers = vec![Server::Redis];
    let situation = Situation { task: Task::Update, stakes: Stakes::Waste, check: Check::Nothing, work, servers };
    assert_eq!(advise(&situation).choice.name(), "token-lua");
}

#[test]
fn very_high_demands_take_no_redis_lock_but_an_optimistic_one() {
    let servers = [Server::Redis, Server::ZooKeeper, Server::Etcd, Server::Database];
    let advice = advice(Task::Update, Stakes::Money, Check::Condition, &servers);
    assert_eq!(advice.choice.name(), "none+version");
    assert!(advice.needs_no_lock() && advice.is_enough());
    let redis = ["token-lua", "watchdog", "fenced"];
    assert!(
        !names(&advice).iter().any(|name| redis.iter().any(|redis| name.starts_with(redis))),
        "{:?}",
        names(&advice)
    );
}

#[test]
fn redlock_where_it_must_be_has_the_resource_as_its_last_line() {
    let advice = advice(Task::Several, Stakes::Harm, Check::Condition, &[Server::Redlock]);
    assert_eq!(advice.choice.name(), "redlock+version");
    assert!(advice.is_enough());
    assert_ne!(advice.choice.means, Means::Nothing);
}

#[test]
fn what_must_only_be_done_once_wants_a_unique_key() {
    for stakes in [Stakes::Waste, Stakes::Harm, Stakes::Money] {
        let advice = advice(Task::Once, stakes, Check::Condition, &[Server::Redis, Server::Database]);
        assert_eq!(advice.choice.name(), "none+unique-key");
        assert!(advice.reasons.iter().any(|reason| reason.cell.threat == Threat::Duplicate && reason.is_good()));
    }
}

#[test]
fn a_stock_wants_one_script_or_one_conditional_update() {
    let script = advice(Task::Counter, Stakes::Harm, Check::Nothing, &[Server::Redis]);
    assert_eq!(script.choice.name(), "none+script");
    let update = advice(Task::Counter, Stakes::Harm, Check::Condition, &[Server::Database]);
    assert_eq!(update.choice.name(), "none+atomic");
    // Having Redis as well does not change the advice.
    let both = advice(Task::Counter, Stakes::Harm, Check::Condition, &[Server::Redis, Server::Database]);
    assert_eq!(both.choice.name(), "none+atomic");
    // A Redis script is not sufficient for money, because a failover can lose a decrement.
    let money = advice(Task::Counter, Stakes::Money, Check::Nothing, &[Server::Redis]);
    assert!(!money.is_enough() && money.left.iter().any(|reason| reason.cell.threat == Threat::Failover));
}

#[test]
fn one_operation_over_several_resources_wants_a_lock() {
    let advice = advice(Task::Several, Stakes::Waste, Check::Condition, &[Server::Redis, Server::Database]);
    assert!(!advice.needs_no_lock() && advice.is_enough());
    assert_eq!(advice.choice.name(), "watchdog");
}

#[test]
fn a_scheduled_job_wants_a_lock_or_the_lease_of_its_cluster() {
    let lock = advice(Task::Job, Stakes::Waste, Check::Nothing, &[Server::Redis]);
    assert!(!lock.needs_no_lock());
    let lease = advice(Task::Job, Stakes::Waste, Check::Nothing, &[Server::Redis, Server::Kubernetes]);
    assert_eq!(lease.choice.lock.needs, Needs::Kubernetes);
}

#[test]
fn strong_consistency_of_money_is_not_for_redis() {
    let servers = [Server::Redis, Server::Redlock, Server::ZooKeeper, Server::Etcd];
    let advice = advice(Task::Several, Stakes::Money, Check::Token, &servers);
    assert!(!is_redis(&advice) && advice.is_enough(), "{:?}", names(&advice));
    assert_eq!(advice.choice.means, Means::Fencing);
    let redis = advice.rejected.iter().filter(|reason| reason.cell.mechanism.lock.needs == Needs::Redis);
    assert!(redis.count() > 0);
}

#[test]
fn where_nothing_is_enough_the_advice_says_what_is_left_to_fix() {
    let advice = advice(Task::Update, Stakes::Harm, Check::Nothing, &[Server::Redis]);
    assert!(!advice.is_enough());
    let pause = advice.left.iter().find(|reason| reason.cell.threat == Threat::Pause).expect("pauses remain a risk");
    assert_eq!(pause.remedy(Check::Nothing), Remedy::AddValidationLayer);
    assert_eq!(pause.remedy(Check::Token), Remedy::AddGuard);
    assert!(advice.left.iter().all(|reason| !reason.remedy(Check::Nothing).message().zh.is_empty()));
}
//@ ordinary_business_has_enough_in_one_redis_with_a_watchdog efficiency_lock_gets_a_watchdog, work_that_is_surely_short_needs_no_watchdog short_work_needs_no_watchdog, very_high_demands_take_no_redis_lock_but_an_optimistic_one financial_update_gets_optimistic_locking, redlock_where_it_must_be_has_the_resource_as_its_last_line redlock_is_combined_with_a_guard, what_must_only_be_done_once_wants_a_unique_key exactly_once_task_gets_a_unique_key, a_stock_wants_one_script_or_one_conditional_update counter_gets_an_atomic_update, one_operation_over_several_resources_wants_a_lock multi_resource_update_gets_a_lock, a_scheduled_job_wants_a_lock_or_the_lease_of_its_cluster scheduled_job_prefers_a_kubernetes_lease, strong_consistency_of_money_is_not_for_redis strong_consistency_rules_out_redis, where_nothing_is_enough_the_advice_says_what_is_left_to_fix insufficient_advice_lists_remedies
