//! The recommendations of `advise` for typical situations.

use locklab_core::compare::advice::{Advice, Check, Impact, Remedy, Server, Situation, Task, advise};
use locklab_core::compare::{CellVerdict, FailureMode, Protection, Timing};
use locklab_core::locks::ServerRequirement;

fn advice(task: Task, impact: Impact, check: Check, servers: &[Server]) -> Advice {
    advise(&Situation { task, impact, check, timing: Timing::default(), servers: servers.to_vec() })
}

fn names(advice: &Advice) -> Vec<String> {
    std::iter::once(&advice.choice).chain(&advice.alternatives).map(|mechanism| mechanism.name()).collect()
}

fn is_redis(advice: &Advice) -> bool {
    advice.choice.lock.guarantees.exclusion
        && matches!(advice.choice.lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. })
}

#[test]
fn efficiency_lock_gets_a_watchdog() {
    let advice = advice(Task::Update, Impact::WastedWork, Check::None, &[Server::Redis]);
    assert_eq!(advice.choice.name(), "watchdog");
    // The simpler lock is rejected because of a failing run.
    assert_eq!(advice.rejected[0].cell.mechanism.name(), "token-lua");
    assert_eq!(
        (advice.rejected[0].cell.failure_mode, &advice.rejected[0].result.verdict),
        (FailureMode::LongWork, &CellVerdict::Corrupted)
    );
    // Pauses are reported as a remaining risk.
    assert!(advice.remaining_risks.iter().any(|reason| reason.cell.failure_mode == FailureMode::Pause));
}

#[test]
fn only_work_that_outlasts_the_ttl_needs_a_watchdog() {
    for (work, ttl, expected) in
        [("200ms", "3s", "token-lua"), ("20s", "30s", "token-lua"), ("200ms", "190ms", "watchdog")]
    {
        let timing = Timing::new(ttl.parse().ok(), work.parse().ok()).expect("valid TTL");
        let servers = vec![Server::Redis];
        let situation =
            Situation { task: Task::Update, impact: Impact::WastedWork, check: Check::None, timing, servers };
        assert_eq!(advise(&situation).choice.name(), expected, "{work} of work, TTL {ttl}");
    }
}

#[test]
fn financial_update_gets_optimistic_locking() {
    let servers = [Server::Redis, Server::ZooKeeper, Server::Etcd, Server::Database];
    let advice = advice(Task::Update, Impact::FinancialLoss, Check::ConditionalWrite, &servers);
    assert_eq!(advice.choice.name(), "none+version");
    assert!(advice.needs_no_lock() && advice.is_sufficient());
    let redis = ["token-lua", "watchdog", "fenced"];
    assert!(
        !names(&advice).iter().any(|name| redis.iter().any(|redis| name.starts_with(redis))),
        "{:?}",
        names(&advice)
    );
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn redlock_is_combined_with_a_guard() {
    let advice = advice(Task::MultiResource, Impact::DataCorruption, Check::ConditionalWrite, &[Server::Redlock]);
    assert_eq!(advice.choice.name(), "redlock+version");
    assert!(advice.is_sufficient());
    assert_ne!(advice.choice.protection, Protection::Nothing);
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn exactly_once_task_gets_a_unique_key() {
    for impact in [Impact::WastedWork, Impact::DataCorruption, Impact::FinancialLoss] {
        let advice = advice(Task::Once, impact, Check::ConditionalWrite, &[Server::Redis, Server::Database]);
        assert_eq!(advice.choice.name(), "none+unique-key");
        assert!(
            advice.reasons.iter().any(|reason| reason.cell.failure_mode == FailureMode::Duplicate && reason.passes())
        );
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn counter_gets_an_atomic_update() {
    let script = advice(Task::Counter, Impact::DataCorruption, Check::None, &[Server::Redis]);
    assert_eq!(script.choice.name(), "none+script");
    let update = advice(Task::Counter, Impact::DataCorruption, Check::ConditionalWrite, &[Server::Database]);
    assert_eq!(update.choice.name(), "none+atomic");
    // Having Redis as well does not change the advice.
    let both =
        advice(Task::Counter, Impact::DataCorruption, Check::ConditionalWrite, &[Server::Redis, Server::Database]);
    assert_eq!(both.choice.name(), "none+atomic");
    // A Redis script is not sufficient for money, because a failover can lose a decrement.
    let money = advice(Task::Counter, Impact::FinancialLoss, Check::None, &[Server::Redis]);
    assert!(
        !money.is_sufficient()
            && money.remaining_risks.iter().any(|reason| reason.cell.failure_mode == FailureMode::Failover)
    );
}

#[test]
fn multi_resource_update_gets_a_lock() {
    let advice =
        advice(Task::MultiResource, Impact::WastedWork, Check::ConditionalWrite, &[Server::Redis, Server::Database]);
    assert!(!advice.needs_no_lock() && advice.is_sufficient());
    assert_eq!(advice.choice.name(), "watchdog");
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn scheduled_job_prefers_a_kubernetes_lease() {
    let lock = advice(Task::Job, Impact::WastedWork, Check::None, &[Server::Redis]);
    assert!(!lock.needs_no_lock());
    let lease = advice(Task::Job, Impact::WastedWork, Check::None, &[Server::Redis, Server::Kubernetes]);
    assert_eq!(lease.choice.lock.requires, ServerRequirement::Kubernetes);
}

#[test]
#[ignore = "slow; run by cargo xtask test --all"]
fn strong_consistency_rules_out_redis() {
    let servers = [Server::Redis, Server::Redlock, Server::ZooKeeper, Server::Etcd];
    let advice = advice(Task::MultiResource, Impact::FinancialLoss, Check::FencingToken, &servers);
    assert!(!is_redis(&advice) && advice.is_sufficient(), "{:?}", names(&advice));
    assert_eq!(advice.choice.protection, Protection::Fencing);
    let redis = advice.rejected.iter().filter(|reason| reason.cell.mechanism.lock.requires == ServerRequirement::Redis);
    assert!(redis.count() > 0);
}

#[test]
fn insufficient_advice_lists_remedies() {
    let advice = advice(Task::Update, Impact::DataCorruption, Check::None, &[Server::Redis]);
    assert!(!advice.is_sufficient());
    let pause = advice
        .remaining_risks
        .iter()
        .find(|reason| reason.cell.failure_mode == FailureMode::Pause)
        .expect("pauses remain a risk");
    assert_eq!(pause.remedy(Check::None), Remedy::AddValidationLayer);
    assert_eq!(pause.remedy(Check::FencingToken), Remedy::AddGuard);
    assert!(advice.remaining_risks.iter().all(|reason| !reason.remedy(Check::None).message().chinese().is_empty()));
}
