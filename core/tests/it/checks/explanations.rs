//! Snapshots of explanations in both languages.

use expect_test::{Expect, expect};
use locklab_core::check::check;
use locklab_core::history::{
    EndReason, FaultEvent, GrantEnd, Guard, History, Machine, NodeInfo, NodeRole, Phase, ResourceKind, Token,
};
use locklab_core::wire::NodeId;

use crate::history_builder::{A, B, C, HistoryBuilder, REDIS, gc_pause};
use crate::support;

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
            At 0s, A acquired the lock with a 10 s lease.
            At 1s, B tried to acquire the lock, but it was already held.
            At 2s, A was paused for 15 s in the critical section. It could not finish its work or renew its lease until it resumed.
            At 10.001s, A's lease expired while A was still paused.
            At 10.1s, the lock service granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            At 12.1s, B wrote to the resource.
            At 17s, A resumed and wrote to the resource, still believing that it held the lock. The write was based on a value read at 0s, before B's write. The resource has no fencing check, so it accepted this stale write after serving the newer holder, B. B's update was lost: the value is now "A".
            Critical sections overlapped for 2 s in total: A and B from 10.1s to 12.1s.
            A was in the critical section without a lease from 10.001s (total overrun: 6.999 s).
            At 17s, A's release detected that it no longer held the lock. That check protects other holders' locks, but came too late to prevent the write.
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            1 秒时，B 尝试获取锁，但锁已被占用。
            2 秒时，A 在临界区内暂停了 15 秒。恢复之前，它既无法完成工作，也无法续期。
            10.001 秒时，A 的租约到期，而暂停中的 A 仍处于临界区内。
            10.1 秒时，锁服务将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            12.1 秒时，B 写入了资源。
            17 秒时，A 恢复运行，仍以为自己持有锁，并写入了资源。这次写入基于 0 秒时读到的值，当时 B 尚未写入。资源不校验防护令牌，因此在处理过新持有者 B 的请求后，仍接受了这次过期写入。B 的更新因此丢失：现在的值是“A”。
            临界区重叠总计 2 秒：A 和 B（10.1 秒到 12.1 秒）。
            A 从 10.001 秒起在没有租约的情况下处于临界区（超期总计 6.999 秒）。
            17 秒时，A 在释放时发现自己已不再持有锁。这项检查能避免误删他人的锁，但无法阻止已经发生的写入。
        "#]],
    );
}

#[test]
fn pause_with_fencing() {
    let mut run = HistoryBuilder::new();
    run.header.resource.guard = Guard::Fencing;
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
            At 0s, A acquired the lock with a 10 s lease.
            At 1s, B tried to acquire the lock, but it was already held.
            At 2s, A was paused for 15 s in the critical section. It could not finish its work or renew its lease until it resumed.
            At 10.001s, A's lease expired while A was still paused.
            At 10.1s, the lock service granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            At 12.1s, B wrote to the resource.
            At 17s, A resumed and tried to write, still believing that it held the lock. The resource rejected the request: fencing token 33 is older than 34, the highest it had seen.
            Critical sections overlapped for 2 s in total: A and B from 10.1s to 12.1s.
            A was in the critical section without a lease from 10.001s (total overrun: 6.999 s).
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            1 秒时，B 尝试获取锁，但锁已被占用。
            2 秒时，A 在临界区内暂停了 15 秒。恢复之前，它既无法完成工作，也无法续期。
            10.001 秒时，A 的租约到期，而暂停中的 A 仍处于临界区内。
            10.1 秒时，锁服务将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            12.1 秒时，B 写入了资源。
            17 秒时，A 恢复运行，仍以为自己持有锁，并尝试写入，但被资源拒绝：防护令牌 33 比已见过的最大令牌 34 旧。
            临界区重叠总计 2 秒：A 和 B（10.1 秒到 12.1 秒）。
            A 从 10.001 秒起在没有租约的情况下处于临界区（超期总计 6.999 秒）。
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
            At 0s, A acquired the lock with a 10 s lease.
            At 1s, B tried to acquire the lock, but it was already held.
            At 1s, C tried to acquire the lock, but it was already held.
            A's work took longer than its lease, which expired at 10.001s while A was still in the critical section.
            At 10.001s, the lock service granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            At 12s, A's release deleted the lock that B now held.
            At 12s, the lock service granted the lock to C with a 10 s lease, while B remained in the critical section, unaware of the new holder.
            Critical sections overlapped for 3.999 s in total: A and B from 10.001s to 12s; B and C from 12s to 14s.
            A was in the critical section without a lease for 1.999 s, starting at 10.001s (total overrun across clients: 4.999 s).
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            1 秒时，B 尝试获取锁，但锁已被占用。
            1 秒时，C 尝试获取锁，但锁已被占用。
            A 的工作耗时超过了租约：租约在 10.001 秒时到期，而 A 仍在临界区内。
            10.001 秒时，锁服务将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            12 秒时，A 的释放操作误删了 B 持有的锁。
            12 秒时，锁服务将锁授予 C，租约 10 秒；而 B 仍在临界区内，且并不知情。
            临界区重叠总计 3.999 秒：A 和 B（10.001 秒到 12 秒）；B 和 C（12 秒到 14 秒）。
            A 从 10.001 秒起在没有租约的情况下处于临界区，共 1.999 秒（所有客户端超期总计 4.999 秒）。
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
            At 0s, A acquired the lock with no TTL.
            At 0.5s, B tried to acquire the lock, but it was already held.
            At 1s, A crashed without releasing the lock, which has no TTL.
            The lock is held forever: A will never release it, and it has no TTL.
            Starting at 1s, B waited for an unused lock and did not acquire it within 30 s.
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，没有 TTL。
            0.5 秒时，B 尝试获取锁，但锁已被占用。
            1 秒时，A 未释放锁就崩溃了，而锁没有 TTL。
            锁被永久占用：A 不会再释放它，而它没有 TTL。
            B 从 1 秒起等待一把无人使用的锁，未能在 30 秒内获取。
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
            At 0s, A acquired the lock with a 10 s lease.
            At 0.002s, redis went down.
            At 0.5s, replica-1 was promoted to master.
            A's lock had not been replicated to replica-1, so it was lost in the failover. A was not notified.
            At 0.6s, replica-1 granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            Critical sections overlapped for 3.4 s in total: A and B from 0.6s to 4s.
            A was in the critical section without a lease from 0.5s (total overrun: 8.5 s).
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            0.002 秒时，redis 宕机。
            0.5 秒时，replica-1 被提升为主节点。
            A 的锁尚未复制到 replica-1，因此在故障转移中丢失，而 A 没有收到通知。
            0.6 秒时，replica-1 将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            临界区重叠总计 3.4 秒：A 和 B（0.6 秒到 4 秒）。
            A 从 0.5 秒起在没有租约的情况下处于临界区（超期总计 8.5 秒）。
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
            At 0s, A acquired the lock with a 10 s lease.
            At 1s, a network partition separated A from redis.
            At 1s, B tried to acquire the lock, but it was already held.
            A could not reach redis to renew its lease, which expired at 10.001s while A was still in the critical section.
            At 10.1s, the lock service granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            At 11s, A wrote to the resource, still believing that it held the lock. The resource has no fencing check, so it accepted this stale write after serving the newer holder, B.
            At 12s, B wrote to the resource. The write was based on a value read at 10.1s, before A's write. A's update was lost: the value is now "B".
            Critical sections overlapped for 1.9 s in total: A and B from 10.1s to 12s.
            A was in the critical section without a lease from 10.001s (total overrun: 2.999 s).
            At 13s, A's release detected that it no longer held the lock. That check protects other holders' locks, but came too late to prevent the write.
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            1 秒时，A 与 redis 之间发生网络分区。
            1 秒时，B 尝试获取锁，但锁已被占用。
            由于 A 无法连接 redis 进行续期，它的租约在 10.001 秒时到期，而 A 仍在临界区内。
            10.1 秒时，锁服务将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            11 秒时，A 仍以为自己持有锁，并写入了资源。资源不校验防护令牌，因此在处理过新持有者 B 的请求后，仍接受了这次过期写入。
            12 秒时，B 写入了资源。这次写入基于 10.1 秒时读到的值，当时 A 尚未写入。A 的更新因此丢失：现在的值是“B”。
            临界区重叠总计 1.9 秒：A 和 B（10.1 秒到 12 秒）。
            A 从 10.001 秒起在没有租约的情况下处于临界区（超期总计 2.999 秒）。
            13 秒时，A 在释放时发现自己已不再持有锁。这项检查能避免误删他人的锁，但无法阻止已经发生的写入。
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
            At 0s, A acquired the lock with a 10 s lease.
            At 2s, redis's clock jumped forward by 1 min.
            Because redis's clock had jumped forward, A's lease expired at 2s, while A was still in the critical section.
            At 2.1s, the lock service granted the lock to B with a 10 s lease, while A remained in the critical section, unaware of the new holder.
            Critical sections overlapped for 3.9 s in total: A and B from 2.1s to 6s.
            A was in the critical section without a lease from 2s (total overrun: 7 s).
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            2 秒时，redis 的时钟向前跳了 1 分钟。
            由于 redis 的时钟向前跳变，它在 2 秒时就认为 A 的租约已到期，而 A 仍在临界区内。
            2.1 秒时，锁服务将锁授予 B，租约 10 秒；而 A 仍在临界区内，且并不知情。
            临界区重叠总计 3.9 秒：A 和 B（2.1 秒到 6 秒）。
            A 从 2 秒起在没有租约的情况下处于临界区（超期总计 7 秒）。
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
            At 0s, A acquired the lock with no TTL.
            At 1s, A tried to acquire the lock again while already in the critical section.
            A deadlocked at 1s: it is waiting for a lock that it already holds.
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，没有 TTL。
            1 秒时，A 已在临界区内，却再次尝试获取锁。
            A 从 1 秒起陷入死锁：它在等待自己已持有的锁。
        "#]],
    );
}

#[test]
fn overselling_without_lock() {
    let mut run = HistoryBuilder::new();
    run.header.guarantees.exclusion = false;
    run.header.resource.kind = ResourceKind::Stock;
    run.header.resource.initial = 1;
    run.at(0).reads(A);
    run.at(1_000).reads(B);
    run.at(2_000).writes(A);
    run.at(3_000).writes(B);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            At 2s, A wrote to the resource.
            At 3s, B wrote to the resource. The write was based on a value read at 1s, before A's write. A's update was lost: the value is now "B". This sale exceeded the stock.
            In total, sales exceeded the stock by 1.
        "#]],
        expect![[r#"
            2 秒时，A 写入了资源。
            3 秒时，B 写入了资源。这次写入基于 1 秒时读到的值，当时 A 尚未写入。A 的更新因此丢失：现在的值是“B”。这次售出超过了库存。
            总计超卖 1 件。
        "#]],
    );
}

#[test]
fn no_violations() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, Some(10_001)).reads(A);
    run.at(1_000).writes(A).releases(A, 1);
    run.at(1_100).acquires(B, Some(11_101)).reads(B);
    run.at(2_000).writes(B).releases(B, 2);
    assert_explanation(
        &run.finish(),
        expect![[r#"
            At 0s, A acquired the lock with a 10 s lease.
            At 1s, A wrote to the resource.
            After A released it, B acquired the lock at 1.1s with a 10 s lease.
            At 2s, B wrote to the resource.
            No property was violated: the lock was acquired 2 times, with no conflicting critical sections.
        "#]],
        expect![[r#"
            0 秒时，A 获得锁，租约 10 秒。
            1 秒时，A 写入了资源。
            A 释放之后，B 在 1.1 秒时获得锁，租约 10 秒。
            2 秒时，B 写入了资源。
            未发现违例：成功获取锁 2 次，临界区没有冲突。
        "#]],
    );
}

#[test]
fn releases_are_attributed_per_lock() {
    let scenario = support::scenario(
        "two locks",
        r#"
        title = "Two locks"
        [lock]
        kind = "token-lua"
        ttl = "10s"
        keys = ["stock", "order"]
        [[client]]
        name = "A"
        steps = ["lock stock", "2s", "unlock stock"]
        [[client]]
        name = "B"
        steps = ["lock order", "3s", "unlock order"]
        [[client]]
        name = "C"
        starts = "1s"
        steps = ["lock order", "1s", "lock stock", "1s", "unlock stock", "unlock order"]
        [expect]
        happens = ["C.finished"]
        "#,
    );
    let sentences = explanation(&support::run(&scenario, "token-lua").history);
    let handovers = sentences.iter().filter_map(|sentence| Some(sentence.english().split_once(':')?.0));
    let handovers: Vec<&str> = handovers.skip_while(|clause| !clause.contains("released")).take(4).collect();
    assert_eq!(
        handovers,
        [
            "At 2s, A released the lock \"stock\"",
            "At 3s, B released the lock \"order\"",
            "At 3s, C acquired the lock \"order\" with a lease of 10 s",
            "At 4s, C acquired the lock \"stock\" with a lease of 10 s"
        ]
    );
}

#[test]
fn lists_every_lost_update() {
    let mut run = HistoryBuilder::new();
    run.header.guarantees.exclusion = false;
    run.at(0).enters(A).reads(A).enters(B).reads(B).enters(C).reads(C);
    run.at(1_000).writes(A).at(2_000).writes(B).at(3_000).writes(C);
    let sentences = explanation(&run.finish());
    let contains = |text: &str| sentences.iter().any(|sentence| sentence.english() == text);
    assert!(contains("Also lost: B's write (overwritten by C at 3s)."), "{sentences:#?}");
}

#[test]
fn reports_ttl_unit_mismatch() {
    let mut run = HistoryBuilder::new();
    run.at(0).acquires(A, Some(10_000_001)).at(1_000).releases(A, 1);
    let sentences = explanation(&run.finish());
    assert!(
        sentences.iter().any(|sentence| sentence.english().contains("a command that expects seconds")),
        "{sentences:#?}"
    );
}

fn explanation(history: &History) -> Vec<locklab_core::i18n::Text> {
    locklab_core::explain::explain(history, &check(history)).texts()
}
