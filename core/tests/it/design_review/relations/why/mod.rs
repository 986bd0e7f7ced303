//! Checks *Why* against the table and the history of its run. The example of each generated design is checked too.

use locklab_core::api::explore::ExploreRequest;
use locklab_core::api::{self, CheckedRun, RunSpec, ScenarioSource};
use locklab_core::checker::Harm;
use locklab_core::choices::Choices;
use locklab_core::explain::{Absence, Action};
use locklab_core::history::{
    Access, ClientEvent, ClientStep, EventKind, GrantEnd, GrantEvent, History, LockEvent, Outcome, Phase,
};
use locklab_core::i18n::Language;
use locklab_core::scenario::{FaultKind, Scenario, library};
use locklab_core::search::Arrivals;
use locklab_core::simulator::{self, FaultBudget, FaultClass};
use locklab_core::time::Span;
use locklab_core::view::{Interleaving, RowDetail};
use locklab_core::wire::{ClientId, NodeId};

use super::diagnose;
use super::faults::{self, Provisos};
use super::generator::{Dice, Spelling, Template};
use crate::support::random_inputs;

/// Words by which a sentence says that something did not happen.
const DENIALS: [&str; 9] = [
    "nothing renewed",
    "did not try to remove",
    "did not unlock",
    "without unlocking",
    "never released",
    "nothing checked again",
    "not again under the lock",
    "did not check whether",
    "o lock kept",
];

macro_rules! input {
    ($name:literal) => {
        RunSpec::new(ScenarioSource::new($name, include_str!(concat!($name, ".toml"))))
    };
}

fn run(spec: &RunSpec) -> CheckedRun {
    api::run(spec).unwrap().checked().unwrap().clone()
}

fn why(run: &CheckedRun) -> String {
    run.explanation.why.text().unwrap_or_default().english().to_owned()
}

fn actor(kind: &EventKind) -> Option<ClientId> {
    match kind {
        EventKind::Sent { client, .. } | EventKind::Received { client, .. } | EventKind::Client { client, .. } => {
            Some(*client)
        }
        EventKind::Executed { client, .. } => *client,
        EventKind::Effect(effect) => Some(effect.client),
        _ => None,
    }
}

/// Returns whether the table reaches an event, and has a row of its client up to it. A row can stand for many events.
fn is_shown(event: usize, table: &Interleaving, history: &History) -> bool {
    let time = |event: usize| history.events[event].at;
    let client = actor(&history.events[event].kind);
    let is_own = |column: Option<ClientId>| client.is_none() || column == client;
    let is_reached = table.rows().any(|(row, column)| row >= event || (time(row) == time(event) && is_own(column)));
    is_reached && table.rows().any(|(row, column)| is_own(column) && time(row) <= time(event))
}

/// Looks for the action among the application's own steps, and not among the commands.
fn is_present(Absence { client, action, range }: &Absence, history: &History) -> bool {
    let events = history.events.iter().take(range.end).skip(range.start);
    events.filter(|event| actor(&event.kind) == Some(*client)).any(|event| match (&event.kind, *action) {
        (EventKind::Client { event: ClientEvent::Lock { event, .. }, .. }, Action::Command(phase)) => match event {
            LockEvent::Released => phase == Phase::Release,
            LockEvent::Renewed { .. } => phase == Phase::Renew,
            _ => false,
        },
        (EventKind::Effect(effect), Action::Read(cell)) => {
            (effect.access, effect.cell) == (Access::Read, cell) && matches!(effect.outcome, Outcome::Accepted(_))
        }
        (EventKind::Client { event: ClientEvent::Step { step }, .. }, Action::RowLock) => {
            matches!(step, ClientStep::Read { for_update: true, .. })
        }
        (
            EventKind::Client { event: ClientEvent::Lock { event: LockEvent::Acquired { .. }, .. }, .. },
            Action::Acquire,
        ) => history.header.guarantees.exclusion,
        _ => false,
    })
}

/// Returns whether the lease of the client that made the request at `event` had expired in its critical section.
fn has_lapsed(event: usize, history: &History) -> bool {
    let EventKind::Effect(effect) = &history.events[event].kind else { return false };
    let (mut lease, mut is_inside, mut has_expired) = (None, false, false);
    for earlier in &history.events[..event] {
        match &earlier.kind {
            EventKind::Grant { event: granted @ GrantEvent::Granted { .. }, .. }
                if granted.client() == Some(effect.client) =>
            {
                (lease, has_expired) = (Some(granted.grant()), false);
            }
            EventKind::Grant { event: ended @ GrantEvent::Ended { reason: GrantEnd::Expired, .. }, .. } => {
                has_expired |= lease == Some(ended.grant());
            }
            EventKind::Client { client, event: ClientEvent::Entered { .. } } if *client == effect.client => {
                is_inside = true
            }
            EventKind::Client { client, event: ClientEvent::Left { .. } } if *client == effect.client => {
                is_inside = false
            }
            _ => {}
        }
    }
    is_inside && has_expired
}

/// Returns what is wrong with the *Why* of a failure, above its report.
pub fn contradiction(run: &CheckedRun) -> Option<String> {
    let CheckedRun { history, report, explanation, .. } = run;
    let table = Interleaving::new(history, report, &Vec::from_iter(explanation.cited_events()), RowDetail::Meaning);
    let (why, rows) = (why(run), table.text(Language::English, 200).to_string());
    let leading = report.leading_violations(&history.header);
    let harms = Vec::from_iter(leading.iter().map(|it| Harm::of(it, &history.header)));
    let clauses = || explanation.why.clauses();
    let events = || clauses().flat_map(|clause| clause.evidence.events.iter().copied());
    // The row with the ✗ stands for what its client did until the harm was evident.
    let is_marked = |event: usize| {
        event <= report.end_of_proof(history)
            && table.rows().last().is_some_and(|(_, it)| it == actor(&history.events[event].kind))
    };
    let denies = |text: &str| DENIALS.iter().any(|words| text.contains(words)) && history.header.locks.len() <= 1;
    let is_lapse_due = leading
        .first()
        .is_some_and(|it| it.property.is_accounted() && it.from == it.until && has_lapsed(it.event, history));
    let checks = [
        ("a clause cites nothing", clauses().all(|clause| !clause.evidence.events.is_empty())),
        ("an event is not in the table", events().all(|event| is_marked(event) || is_shown(event, &table, history))),
        (
            "a denial has no evidence",
            clauses().all(|it| !denies(it.text.english()) || !it.evidence.absences.is_empty()),
        ),
        ("a denial is false", clauses().flat_map(|it| &it.evidence.absences).all(|it| !is_present(it, history))),
        ("a row lock is denied", !(why.contains("o lock kept them") && rows.contains("'s lock on the row"))),
        ("the ✗ is for another harm", harms.iter().all(|harm| *harm == harms[0])),
        (
            "the harm is another",
            explanation.why.violation.zip(leading.first()).is_none_or(|(it, harm)| it.0 == harm.property),
        ),
        ("a lapse is not told", !is_lapse_due || ["lease", "expired"].iter().any(|word| why.contains(word))),
    ];
    let (problem, _) = checks.into_iter().find(|(_, holds)| !holds && report.run_verdict.is_failure())?;
    let (headline, command) = (report.headline(history).text(), run.replay_command("").unwrap_or_default());
    Some(format!("=== {problem}\n{}\nWhy: {why}\n{rows}{command}\n", headline.english()))
}

/// Checks the failures among `runs`. Nearly all of them must have a *Why*, or it would be easy to be right.
fn assert_confirmed(runs: impl IntoIterator<Item = CheckedRun>, least: usize) {
    let failures = Vec::from_iter(runs.into_iter().filter(|run| run.report.run_verdict.is_failure()));
    let contradictions = String::from_iter(failures.iter().filter_map(contradiction));
    assert!(contradictions.is_empty(), "{contradictions}");
    let unexplained =
        Vec::from_iter(failures.iter().filter(|run| why(run).is_empty()).filter_map(|run| run.replay_command("")));
    assert!(
        failures.len() >= least && unexplained.len() * 20 <= failures.len(),
        "of {}: {unexplained:#?}",
        failures.len()
    );
}

fn random_file(dice: &mut Dice) -> Scenario {
    Template::random(dice).spec(Spelling::PLAIN).load().unwrap().0.scenario
}

/// Generates designs, and returns several copies of each that have one random fault.
pub fn random_attacks(designs: usize) -> impl Iterator<Item = Scenario> {
    (0..designs as u64).flat_map(|seed| {
        let mut dice = Dice::new(seed);
        let mut file = random_file(&mut dice);
        // The designs have sound locks.
        if &*file.lock.kind == "token-lua" {
            file.lock.kind = dice.pick(&["setnx-expire", "set-nx-ex", "token-lua"]).into();
        }
        let provisos = Provisos { longest_fault: None, timeout: Some(Span::from_secs(60)) };
        // Long polling would take most of the time.
        let is_short = file
            .lock
            .spec()
            .and_then(|lock| simulator::run(&file, &lock, Choices::defaults()).ok())
            .is_some_and(|run| run.history.events.len() < 1_000);
        file.lock.retry = file.lock.retry.max(Span(file.lock.ttl.0 / 10));
        let attacks = if is_short { 0..8 } else { 0..0 };
        Vec::from_iter(attacks.filter_map(|_| faults::with_random_fault(&file, &provisos, &mut dice)))
    })
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn why_is_confirmed_in_each_built_in_scenario() {
    assert_confirmed(library::all().iter().filter_map(|built_in| faults::run(&built_in.scenario())), 80);
}

#[test]
fn why_is_confirmed_if_the_lock_is_lost_at_any_step() {
    let text = "title = 'T'\nnetwork.latency = '1ms'\nclient = [\
        { name = 'A', starts = '2s', steps = ['lock', '1s', 'unlock'] }, { name = 'B', steps = ['lock', '1s', 'unlock'] }]";
    let runs = ["setnx-expire", "token-lua", "redisson", "advisory-lock"].into_iter().flat_map(|lock| {
        let source = ScenarioSource::new("loss", &format!("{text}\nlock.kind = '{lock}'"));
        let file = RunSpec::new(source).load().unwrap().0.scenario;
        let losses = [
            FaultKind::Down { node: NodeId(0), restart: Some(Span::from_secs(5)), data_kept: Some(false) },
            FaultKind::Evict { node: NodeId(0), key: file.expanded_keys()[0].clone() },
        ];
        losses.into_iter().flat_map(move |loss| faults::at_each_step(&file, &loss))
    });
    assert_confirmed(runs.filter_map(|attack| faults::run(&attack)), 20);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn why_is_confirmed_in_random_runs() {
    let runs = random_attacks(random_inputs(400)).filter_map(|attack| faults::run(&attack));
    assert_confirmed(runs, 100);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn why_is_confirmed_in_the_examples_of_searches() {
    let classes = [FaultClass::Pause, FaultClass::Crash, FaultClass::Delay, FaultClass::DropReply, FaultClass::Evict];
    let locks = ["setnx-del", "setnx-expire", "set-nx-ex", "token-lua"];
    let runs = locks.into_iter().flat_map(|lock| classes.map(|class| (lock, class))).flat_map(|(lock, class)| {
        let spec = RunSpec {
            lock: Some(lock.to_owned()),
            ..RunSpec::from(&library::find("expiry/gc-pause").unwrap().scenario())
        };
        let request = ExploreRequest {
            faults: Some(FaultBudget::default().with(class, 1)),
            arrivals: Arrivals::Scripted,
            ..ExploreRequest::new(spec.clone())
        };
        let report = api::explore(&request).unwrap();
        let replays = report.counterexamples().map(|(_, example)| example.replay(&spec.scenario).unwrap());
        Vec::from_iter(replays.filter_map(|result| result.checked().cloned()))
    });
    assert_confirmed(runs, 20);
}

#[test]
fn why_names_the_cause_that_comes_before_the_harm() {
    let reviewed = |spec| diagnose(spec).unwrap().example.unwrap().before;
    for (run, present, absent) in [
        (run(&input!("slow-call-under-plain-del")), "its 30 s lease expired", "DEL"),
        (run(&input!("unlock-after-timeout")), "skipped the run, because its acquire timed out", "remove"),
        (run(&input!("write-after-unlock")), "unlocked before it wrote and committed", "wrote after"),
        (run(&input!("failover-after-expiry")), "A's work took longer than its 5 s lease", "failover"),
        (run(&input!("redelivery-after-expiry")), "A's work took longer than its 5 s lease", "DEL"),
        (run(&input!("lagging-sentinel")), "lagged by 3 s", "expired"),
        (reviewed(input!("hold-longer-than-the-interval")), "hold of 6 min outlasted the interval of 5 min", "stopped"),
        (reviewed(input!("check-before-row-lock")), "nothing checked again", "No lock"),
        (reviewed(input!("lock-inside-a-transaction")), "unlocked before it committed", "wrote after"),
        (reviewed(input!("two-unguarded-updates")), "no lock kept them apart", "wallet"),
    ] {
        assert_eq!(contradiction(&run), None);
        assert!(why(&run).contains(present) && !why(&run).contains(absent), "{}", why(&run));
    }
}

#[test]
fn the_classic_cases_give_the_figure_that_they_turn_on() {
    for (subject, present, absent) in [
        ("setnx-expire", "before it had set the TTL", "also mattered"),
        ("set-nx-ex", "longer than its 30 s lease", "delayed"),
        ("failover", "lagged by 2 s", "trigger"),
        ("redlock", "10 s lease", "trigger"),
    ] {
        let why = why(&faults::run(&library::classic_case(subject).unwrap().scenario()).unwrap());
        assert!(why.contains(present) && !why.contains(absent), "{why}");
    }
}

#[test]
fn a_call_is_the_job_unless_the_file_has_a_third_party() {
    let job = include_str!("slow-call-under-plain-del.toml");
    for (more, words) in
        [("", "do the job twice"), ("[third_party]\nidempotency_key = false", "repeat the third-party call")]
    {
        let summary = diagnose(RunSpec::new(ScenarioSource::new("job", &format!("{job}\n{more}")))).unwrap().summary;
        assert!(summary.english().contains(words), "{}", summary.english());
    }
}
