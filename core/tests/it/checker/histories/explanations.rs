//! Snapshots of explanations in both languages.

use expect_test::{Expect, expect};
use locklab_core::checker::check;
use locklab_core::history::{
    EndReason, FaultEvent, GrantEnd, Guard, History, Machine, NodeInfo, NodeRole, Phase, ResourceKind, Token,
};
use locklab_core::wire::NodeId;

use crate::support::history_builder::{A, B, C, HistoryBuilder, REDIS, gc_pause};

fn assert_explanation(history: &History, english: Expect, chinese: Expect) {
    let sentences = explanation(history);
    let lines = |select: fn(&locklab_core::i18n::Text) -> &str| {
        sentences.iter().map(|text| format!("{}\n", select(text))).collect::<String>()
    };
    english.assert_eq(&lines(|text| text.english()));
    chinese.assert_eq(&lines(|text| text.chinese()));
}

#[test]
fn pause_longer_than_lease() {
    assert_explanation(
        &gc_pause().finish(),
        expect![[r#"
            Why: A was paused for 15 s, and its 10 s lease expired.
            Root cause: A was paused for 15 s, so its 10 s lease expired at 10.001s, while it was still in the critical section.
        "#]],
        expect![[r#"
            原因：A 暂停了 15 秒，10 秒的租约过期了。
            根本原因：A 暂停了 15 秒，因此 10 秒的租约在 10.001 秒过期，此时它仍在临界区内。
        "#]],
    );
}

#[test]
fn pause_with_fencing() {
    let mut run = HistoryBuilder::new();
    run.header.resources[0].guard = Guard::Fencing;
    run.header.guarantees.fencing = true;
    run.at(0).waits(A).granted(A, Some(10_001)).enters_with_token(A, Some(Token::Fencing(33))).reads(A);
    run.at(1_000).waits(B);
    run.at(2_000).pauses(A, 15_000);
    run.at(10_001).expires(1);
    run.at(10_100).granted(B, Some(20_101)).enters_with_token(B, Some(Token::Fencing(34))).reads(B);
    run.at(12_100).writes(B).releases(B, 2);
    run.at(17_000).resumes(A).write_rejected_with_token(A, Token::Fencing(33), "34").fails_to_release(A);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: A was paused for 15 s, and its 10 s lease expired. In the store, a fencing token check rejected A's write.
            Root cause: A was paused for 15 s, so its 10 s lease expired at 10.001s, while it was still in the critical section.
        "#]],
        expect![[r#"
            原因：A 暂停了 15 秒，10 秒的租约过期了。A 的写入被存储端拒绝（fencing token 校验）。
            根本原因：A 暂停了 15 秒，因此 10 秒的租约在 10.001 秒过期，此时它仍在临界区内。
        "#]],
    );
}

#[test]
fn slow_holder_releases_next_holders_lock() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, Some(10_001));
    run.at(1_000).waits(B).waits(C);
    run.at(10_001).expires(1).granted(B, Some(20_002)).enters(B);
    run.at(12_000).releases_foreign(A, 2);
    run.at(12_000).granted(C, Some(22_001)).enters(C);
    run.at(14_000).releases(C, 3);
    run.at(15_000).fails_to_release(B);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: A's work took longer than its 10 s lease, and nothing renewed the lease.
            Root cause: A's release removed B's lock, because no owner check stopped it. A ran `PING` → no reply at 12s.
            Rule: An operation changes or ends only its caller's lease [no-owner-check]
            Root cause: A's work took longer than its lease and no renewal came in time, so its 10 s lease expired at 10.001s, while it was still in the critical section.
        "#]],
        expect![[r#"
            原因：A 的业务耗时超过了 10 秒的租约，期间没有续期。
            根本原因：A 释放时没有正确校验持有者，删除了 B 的锁。A 在 12 秒执行 `PING` → 无回复。
            规则：只能释放或续期自己的锁 [no-owner-check]
            根本原因：A 的业务耗时超过了租约，又没有及时续期，因此 10 秒的租约在 10.001 秒过期，此时它仍在临界区内。
        "#]],
    );
}

#[test]
fn crash_without_ttl() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, None);
    run.at(500).waits(B);
    run.at(1_000).crashes(A);
    run.at(60_000);
    assert_explanation(
        &run.end(EndReason::TimeLimit),
        expect![[r#"
            Why: A crashed, and the lock had no TTL.
            Root cause: A crashed at 1s, and the lock had no TTL.
        "#]],
        expect![[r#"
            原因：A 崩溃，而锁没有 TTL。
            根本原因：A 在 1 秒崩溃，而锁没有 TTL。
        "#]],
    );
}

#[test]
fn failover_before_replication() {
    let mut run = HistoryBuilder::new();
    run.header.nodes.push(NodeInfo { name: "replica-1".into(), role: NodeRole::Replica });
    run.at(0).acquires(A, Some(10_001));
    run.at(2).fault(FaultEvent::Down { node: REDIS });
    run.at(500).fault(FaultEvent::Promoted { node: NodeId(1) }).grant_ends(1, GrantEnd::Lost, None);
    run.at(600).executes_acquire(B, NodeId(1)).acquires(B, Some(10_601));
    run.at(4_000).releases(B, 2);
    run.at(9_000).fails_to_release(A);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: The failover promoted replica-1, and A's lock had not been replicated to it.
            Root cause: The failover at 0.5s promoted replica-1, and A's lock had not been replicated to it.
        "#]],
        expect![[r#"
            原因：主从切换后 replica-1 成为主节点，而 A 的锁尚未复制到该节点。
            根本原因：0.5 秒开始的主从切换提升了 replica-1，而 A 的锁尚未复制到该节点。
        "#]],
    );
}

#[test]
fn partitioned_watchdog() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, Some(10_001)).reads(A);
    run.at(500).executes(A, Phase::Renew, REDIS);
    run.at(1_000).partitioned(A).waits(B);
    run.at(10_001).expires(1);
    run.at(10_100).granted(B, Some(20_101)).enters(B).reads(B);
    run.at(11_000).writes(A);
    run.at(12_000).writes(B).releases(B, 2);
    run.at(13_000).fails_to_release(A);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: A could not get a renewal through, and its lease expired.
            Root cause: A could not get a renewal through, so its lease expired at 10.001s while it was still working. A ran `PING` → no reply at 0.5s.
        "#]],
        expect![[r#"
            原因：A 续期不成功，租约过期了。
            根本原因：A 的续期未能完成，租约在 10.001 秒过期，而它仍在执行业务。A 在 0.5 秒执行 `PING` → 无回复。
        "#]],
    );
}

#[test]
fn forward_clock_jump() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, Some(10_001));
    run.at(2_000).fault(FaultEvent::ClockJumped { machine: Machine::Node(REDIS), by: 60_000_000 }).expires(1);
    run.at(2_100).acquires(B, Some(12_101));
    run.at(6_000).releases(B, 2);
    run.at(9_000).fails_to_release(A);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: redis's clock jumped forward by 1 min, so A's 10 s lease expired early.
            Root cause: redis's clock jumped forward by 1 min, so A's lease expired early, at 2s.
        "#]],
        expect![[r#"
            原因：redis 的时钟向前跳了 1 分钟，A 为期 10 秒的租约因此提前过期。
            根本原因：redis 的时钟向前跳了 1 分钟，使 A 的租约提前在 2 秒过期。
        "#]],
    );
}

#[test]
fn self_deadlock() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, None);
    run.at(1_000).waits(A);
    run.at(40_000);
    assert_explanation(
        &run.end(EndReason::TimeLimit),
        expect![[r#"
            Why: A asked for a lock that it already held, and waited for itself.
            Root cause: A asked for a lock that it already held, and waited for itself.
        "#]],
        expect![[r#"
            原因：A 再次请求自己已持有的锁，结果自己把自己锁死了。
            根本原因：A 再次请求自己已持有的锁，结果自己把自己锁死了。
        "#]],
    );
}

#[test]
fn overselling_without_lock() {
    let mut run = HistoryBuilder::new();
    run.header.guarantees.exclusion = false;
    run.header.resources[0].kind = ResourceKind::Stock;
    run.header.resources[0].initial = 1;
    run.at(0).reads(A);
    run.at(1_000).reads(B);
    run.at(2_000).writes(A);
    run.at(3_000).writes(B);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            Why: A and B used the same data, and no lock kept them apart.
            Root cause: B's write conflicted with A's request at 2s, and no lock kept them apart.
        "#]],
        expect![[r#"
            原因：A 和 B 访问了同一份数据，而没有锁将两者隔开。
            根本原因：B 的写入与 A 在 2 秒的请求冲突，而没有锁将两者隔开。
        "#]],
    );
}

fn explanation(history: &History) -> Vec<locklab_core::i18n::Text> {
    locklab_core::explain::explain(history, &check(history)).texts()
}
