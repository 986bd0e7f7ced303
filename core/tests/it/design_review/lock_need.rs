//! Whether the data needs the lock, and attacks on the answer that it does not.

use std::collections::BTreeSet;

use locklab_core::api::RunSpec;
use locklab_core::checker::{Harm, Property, check};
use locklab_core::choices::Choices;
use locklab_core::design_review::{Budget, DesignReport, DesignRequest, Review, Scope, Stage, TestBed, review_design};
use locklab_core::locks::Unreliability;
use locklab_core::scenario::{Scenario, set};
use locklab_core::search::{Arrivals, Search, SearchAnswer, SearchOptions};
use locklab_core::simulator::{FaultBudget, FaultClass};
use locklab_core::sweep::FailureMode;
use proptest::sample::select;
use proptest::test_runner::TestRunner;

use crate::design_review::designs::scenario;
use crate::design_review::search::{design, finish_stage, system};
use crate::support::{is_full_tier, pick, sample};

const VERSION: &str = "guard=version ; on_write_rejected=retry";
const LEDGER: &str = "resource.kind=ledger ; resource.minimum=none";
/// The settings of each task, and its updates. About half of them are safe without a lock.
const TASKS: [(&str, &str); 10] = [
    ("resource.kind=register", "write"),
    (VERSION, "write"),
    (VERSION, "call, write"),
    ("guard=version ; resource.kind=stock ; initial=1", "write, call"),
    ("resource.kind=stock ; initial=1", "atomic"),
    (LEDGER, "atomic"),
    ("resource.kind=rows ; resource.limit=1", "insert"),
    ("resource.kind=rows ; resource.limit=1 ; resource.unique_index=true", "insert"),
    ("resource.kind=job ; skip_if_done=true ; guard=unique-key", "call, write"),
    ("resource.kind=job ; skip_if_done=true ; guard=unique-key ; third_party.idempotency_key=true", "call, write"),
];

const PROGRAMS: [&str; 7] = [
    "lock, read, 2s, UPDATE, unlock",
    "read, lock, 2s, UPDATE, unlock",
    "lock, read, 2s, check, UPDATE, unlock",
    "lock, read, UPDATE, 2s, check, unlock",
    "lock, read, UPDATE, 2s, unlock",
    "read, UPDATE, lock, 2s, unlock",
    "begin, lock, read, 2s, UPDATE, unlock, commit",
];

const REACTIONS: [&str; 6] = [
    "wait=0s",
    "on_acquire_failure=continue",
    "on_acquire_failure=retry",
    "on_lock_lost=stop",
    "redeliver_after=5s ; deliveries=2",
    "redeliver_after=5s ; deliveries=2 ; on_lock_lost=stop",
];

const FAULTS_OF_THE_LOCK: [&str; 5] = [
    "evict='lock'",
    "command='FLUSHALL'",
    "partition='A',from='redis',for='SIZE'",
    "partition='B',from='redis',for='SIZE'",
    "clock='redis',step='+SIZE'",
];

fn can_lose_lock(scenario: &Scenario) -> bool {
    TestBed::new(system(scenario)).unwrap().withstands_failure_of_lock(300_000)
}

fn report(scenario: &Scenario) -> DesignReport {
    let request =
        DesignRequest { only: vec![FailureMode::Evict.into()], ..DesignRequest::new(RunSpec::from(scenario)) };
    review_design(&request).unwrap()
}

#[test]
fn a_guard_makes_the_lock_unneeded() {
    assert!(!can_lose_lock(&scenario("")));
    assert!(can_lose_lock(&scenario(VERSION)));
    assert!(can_lose_lock(&scenario("guard=version")));
}

#[test]
fn a_counter_stands_in_only_for_tokens_that_are_taken_first() {
    let can_count = |steps, setting| can_lose_lock(&design(steps, &["lock.kind=etcd ; guard=fencing", setting]));
    assert!(can_count("lock, read, 1s, write, unlock", "lock.kind=etcd"));
    assert!(can_count("lock, read, 1s, write, unlock", "lock.kind=zookeeper"));
    assert!(!can_count("read, lock, 1s, write, unlock", "lock.kind=etcd"));
    // The older token writes between the newer one's read and its write.
    assert!(!can_count("lock, read, 1s, write, unlock", "resource.fence_reads=false"));
}

#[test]
fn a_lock_that_can_repeat_tokens_or_has_the_data_is_never_unneeded() {
    for settings in [
        "lock.kind=fenced ; guard=fencing",
        "guard=version ; stored_in=redis",
        "guard=version ; stored_in=postgresql ; lock.kind=for-update",
    ] {
        assert!(!can_lose_lock(&scenario(settings)), "{settings}");
    }
}

/// Overlap does no harm in any of these. Each stops between its two effects, if its lock fails in one way.
#[test]
fn each_failure_of_a_lock_is_tried_where_the_real_one_can_have_it() {
    for (steps, settings, can_stop) in [
        ("atomic, lock, call, unlock", "on_acquire_failure=stop", true),
        ("atomic, lock, call, unlock", "on_acquire_failure=continue", false),
        ("lock, atomic, check, call, unlock", "lock.kind=token-lua", true),
        ("lock, atomic, extend, call, unlock", "lock.kind=redis-py ; on_lock_lost=stop", true),
        ("lock, atomic, 1s, call, unlock", "lock.kind=watchdog ; on_lock_lost=stop", true),
        ("lock, atomic, 1s, call, unlock", "lock.kind=redisson ; on_lock_lost=stop", false),
    ] {
        let expected = !can_stop;
        assert_eq!(can_lose_lock(&design(steps, &[LEDGER, settings])), expected, "{steps} with {settings}");
    }
}

/// With these start times, the requests meet only if the first has to wait for its lock.
#[test]
fn a_lock_can_delay_a_client() {
    let overlaps = |steps| {
        let design = design(steps, &["B.starts=10s"]);
        let lock = design.lock.spec().unwrap().unreliable(Unreliability::Overlap, false);
        let mut search = Search::new(&design, &lock, FaultBudget::default(), &Property::INTEGRITY).unwrap();
        search.advance(5_000);
        search.answers().any(|(_, answer)| matches!(answer, SearchAnswer::Violated(_)))
    };
    assert!(!overlaps("read, write, lock, unlock"));
    assert!(overlaps("read, lock, write, unlock"));
    assert!(overlaps("lock, read, 1s, write, unlock"));
}

#[test]
fn a_design_does_not_depend_on_a_lock_whose_delay_does_the_harm() {
    let waits_with_row =
        design("call, begin, atomic, lock, unlock, commit", &[LEDGER, "stored_in=postgresql ; timeout=5s"]);
    assert!(!can_lose_lock(&waits_with_row));
}

/// The stand-in saves only searches. The runs with the real lock and the file's own clients still decide.
#[test]
fn a_crowd_that_uses_up_the_attempts_is_found_although_two_requests_need_no_lock() {
    let steps = "call, read, 1s, write, lock, unlock";
    let [pair, crowd] =
        ["A.count=1", "A.count=4 ; B.starts=0s"].map(|it| design(steps, &[VERSION, "write_attempts=2", it]));
    assert!(can_lose_lock(&design("lock, call, read, 1s, write, unlock", &[VERSION, "write_attempts=2"])));
    assert_eq!([&pair, &crowd].map(|it| report(it).current().is_flawed), [false, true]);
}

/// Returns a queue's consumer whose job survives any overlap, and so is searched with the stand-in.
fn consumer(steps: &str, wait: &str, redelivery: &str) -> Scenario {
    let text = format!(
        "title = 'T'
        lock = {{ kind = 'token-lua', ttl = '5s', wait = '{wait}' }}
        third_party = {{ idempotency_key = true }}
        resource = {{ kind = 'job', stored_in = 'postgresql', guard = 'unique-key' }}
        client = [{{ name = 'A', steps = ['{}'], skip_if_done = true, redeliver_after = '{redelivery}' }}]",
        steps.replace(", ", "','")
    );
    let scenario = Scenario::parse("consumer", &text).unwrap();
    assert!(can_lose_lock(&scenario), "{text}");
    scenario
}

const CONSUMERS: [&str; 2] =
    ["lock, read, call, 1s, write, unlock", "lock, read, call, begin, 1s, write, commit, unlock"];

/// Returns the harms that the tests of a design find, with the default limits.
fn harms(scenario: &Scenario, only: &[FailureMode]) -> BTreeSet<Harm> {
    harms_in(TestBed::new(system(scenario)).unwrap(), only, Budget::default())
}

/// The same, with longer searches that use the real lock.
fn harms_without_stand_in(scenario: &Scenario, only: &[FailureMode]) -> BTreeSet<Harm> {
    harms_in(TestBed::new(system(scenario)).unwrap().without_stand_in(), only, Budget::per_search(4_000))
}

fn harms_in(test_bed: TestBed, only: &[FailureMode], budget: Budget) -> BTreeSet<Harm> {
    let scope = Scope { only: only.iter().copied().map(Into::into).collect(), budget, ..Scope::default() };
    let review = finish_stage(Review::new(test_bed, scope), Stage::Diagnosis);
    review.current().findings.iter().flat_map(|finding| finding.harms.keys().copied()).collect()
}

/// The worker restarts at once and gets the second delivery, so that the third also meets its own former lease.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_missed_run_is_found_although_the_data_needs_no_lock() {
    for steps in CONSUMERS {
        let found = harms(&consumer(steps, "0s", "4s"), &[FailureMode::CrashHolding]);
        // A crash between the call and its record leaves the job half done.
        assert!(found.contains(&Harm::MissedRun) && found.iter().all(|it| it.is_unfinished_work()), "{steps}");
    }
}

/// The third delivery comes 4.4 s after the crash. Its wait outlasts the lease only if it polls until the end.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_run_is_not_missed_only_because_a_search_polls_less_often() {
    let found = harms(&consumer(CONSUMERS[0], "900ms", "3500ms"), &[FailureMode::CrashHolding]);
    assert_eq!(found, BTreeSet::new());
}

#[test]
fn a_server_that_has_lost_its_data_is_back_for_the_last_delivery() {
    let design = consumer(CONSUMERS[0], "10s", "10s");
    assert_eq!(harms_without_stand_in(&design, &[FailureMode::CrashDataLoss]), BTreeSet::new());
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_job_gets_the_same_verdict_with_the_stand_in_as_with_its_real_lock() {
    let mut outcomes = BTreeSet::new();
    for (wait, redelivery) in sample([("0s", "4s"), ("0s", "10s"), ("3s", "2s"), ("10s", "4s")]) {
        let design = consumer(CONSUMERS[1], wait, redelivery);
        let (real, stand_in) = (harms_without_stand_in(&design, &[]), harms(&design, &[]));
        assert_eq!(real, stand_in, "{}", design.to_toml());
        outcomes.insert(real.is_empty());
    }
    assert_eq!(outcomes.len(), 2, "some must pass, and some fail");
}

#[test]
fn a_report_names_a_fault_of_the_file_that_was_not_searched() {
    let names_it = |fault: &str| {
        let coverage = report(&scenario(&format!("{VERSION} ; fault=[{{{fault},at='A.read'}}]"))).coverage;
        coverage.iter().any(|remark| remark.english().contains("the search cannot inject"))
    };
    assert!(names_it("command='PEXPIRE lock 1'"));
    assert!(!names_it("evict='lock'"));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_failure_of_the_real_lock_damages_a_random_design_that_does_not_need_it() {
    let runner = &mut TestRunner::deterministic();
    let (mut passed, mut damaged_in_runs, mut damaged_in_search) = (0, 0, 0);
    let designs = if is_full_tier() { 60 } else { 8 };
    for _ in 0..designs {
        let design = random_design(runner);
        let (run, is_refuted) = (damaging_run(&design, runner), search_finds_damage(&design));
        if can_lose_lock(&design) {
            assert_eq!((&run, is_refuted), (&None, false), "{}", design.to_toml());
            passed += 1;
        }
        damaged_in_runs += usize::from(run.is_some());
        damaged_in_search += usize::from(is_refuted);
    }
    let enough = designs / 4;
    assert!(passed >= enough && damaged_in_search >= enough, "{passed} passed and {damaged_in_search} were damaged");
    assert!(damaged_in_runs * 2 >= damaged_in_search, "the runs are too weak: they damaged {damaged_in_runs}");
}

/// The counter's answer is attacked with the real lock, under each fault that the counter spares a search.
#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn no_failure_of_a_consensus_store_damages_a_fenced_design_that_withstands_a_counter() {
    use FaultClass::{CrashServer, Partition, PartitionSilent, Pause};
    let (mut passed, mut damaged) = (0, 0);
    for (lock, guard) in
        [("etcd", "fencing"), ("zookeeper", "fencing"), ("etcd", "fencing ; resource.fence_reads=false")]
    {
        for steps in ["lock, read, 2s, write, unlock", "lock, write, unlock", "lock, read, unlock, 1s, write"] {
            let design = design(steps, &[&format!("lock.kind={lock} ; guard={guard}"), LEDGER]);
            let is_damaged = finds_damage(&design, &[CrashServer, Partition, PartitionSilent, Pause]);
            let withstands = can_lose_lock(&design);
            assert!(!(withstands && is_damaged), "{}", design.to_toml());
            (passed, damaged) = (passed + usize::from(withstands), damaged + usize::from(is_damaged));
        }
    }
    assert!(passed >= 2 && damaged >= 2, "{passed} passed and {damaged} were damaged");
}

fn random_design(runner: &mut TestRunner) -> Scenario {
    let ((task, update), program, reaction) = pick((select(&TASKS), select(&PROGRAMS), select(&REACTIONS)), runner);
    let (lock, store) = pick((select(&["token-lua", "watchdog"]), select(&["postgresql", "mysql"])), runner);
    let system = format!("lock.kind={lock} ; ttl=3s ; retry=2s ; stored_in={store}");
    design(&program.replace("UPDATE", update), &[&system, task, reaction])
}

/// Returns the file of a run that does damage, among many with three faults of the lock's server.
fn damaging_run(design: &Scenario, runner: &mut TestRunner) -> Option<String> {
    let (lock, text) = (design.lock.spec().unwrap(), design.to_toml());
    (0..30).find_map(|_| {
        let faults = [0..1_500, 1_500..3_000, 3_000..8_000].map(|times| {
            let (fault, size, time) = pick((select(&FAULTS_OF_THE_LOCK), 1..6_000, times), runner);
            format!("{{{},at='{time}ms'}}", fault.replace("SIZE", &format!("{size}ms")))
        });
        let settings = [
            format!("fault=[{}]", faults.join(",")),
            format!("B.starts={}ms", pick(0..3_000, runner)),
            "retry=100ms".to_owned(),
            "network.latency=300ms".to_owned(),
        ];
        let text = settings.iter().fold(text.clone(), |text, setting| set(&text, setting).unwrap());
        let attack = Scenario::parse("attack", &text).unwrap();
        let history = locklab_core::simulator::run(&attack, &lock, Choices::defaults()).unwrap().history;
        check(&history).harms(&history.header).iter().any(|harm| harm.is_damage()).then_some(text)
    })
}

/// Searches the simplest runs with the real lock and one fault of its server.
fn search_finds_damage(design: &Scenario) -> bool {
    finds_damage(design, &[FaultClass::Evict, FaultClass::CrashDataLoss, FaultClass::Partition])
}

fn finds_damage(design: &Scenario, classes: &[FaultClass]) -> bool {
    classes.iter().any(|&class| {
        let options = SearchOptions::with_budget(FaultBudget::default().with(class, 1), Arrivals::Free);
        let lock = design.lock.spec().unwrap();
        let mut search = Search::with_options(design, &lock, options, &Property::INTEGRITY).unwrap();
        search.advance(5_000);
        search.accept_best();
        search.answers().any(|(_, answer)| matches!(answer, SearchAnswer::Violated(_)))
    })
}
