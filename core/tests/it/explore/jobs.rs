//! Tests of the jobs in `jobs`: scheduling, serialization and conclusions.

use std::fmt::Debug;

use locklab_core::api::explore::{ExploreJob, ExploreRequest};
use locklab_core::api::{Job, RunSpec, ScenarioSource, run_job};
use locklab_core::checker::{Property, RunVerdict};
use locklab_core::simulator::parse_budget;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Two clients and a short lease, which keeps the state space small.
const SMALL: &str = include_str!("../../../crates/search/tests/it/small.toml");

fn spec(lock: &str) -> RunSpec {
    RunSpec { lock: Some(lock.into()), ..RunSpec::new(ScenarioSource::new("small", SMALL)) }
}

fn one_pause(lock: &str) -> ExploreRequest {
    ExploreRequest { faults: parse_budget("pause=1").ok(), ..ExploreRequest::new(spec(lock)) }
}

fn complete<J: Job>(mut job: J) -> J::Report {
    run_job(&mut job, &mut |_| None);
    job.report().unwrap()
}

/// Asserts that executing each batch backwards and serializing the report do not change the result.
fn assert_reproducible<J: Job<Report: Debug + PartialEq + Serialize + DeserializeOwned>>(new_job: impl Fn() -> J) {
    let mut job = new_job();
    while let Some(batch) = Some(job.next_batch()).filter(|batch| !batch.is_empty()) {
        let outputs: Vec<_> = batch.into_iter().rev().map(|task| job.execute(task, &mut |_| None)).collect();
        outputs.into_iter().rev().for_each(|output| job.record(output));
    }
    let json = serde_json::to_string(&job.report().unwrap()).unwrap();
    assert_eq!(serde_json::from_str::<J::Report>(&json).unwrap(), complete(new_job()));
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn reports_are_independent_of_task_order_and_round_trip_through_json() {
    assert_reproducible(|| {
        ExploreJob::new(&ExploreRequest { faults: parse_budget("pause=1,crash=1").ok(), ..one_pause("token-lua") })
            .unwrap()
            .with_threads(3)
    });
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn data_is_reported_safe_only_if_every_data_property_was_checked() {
    let search = |lock, properties: &[Property]| {
        complete(ExploreJob::new(&ExploreRequest { properties: properties.to_vec(), ..one_pause(lock) }).unwrap())
    };
    let unfenced = search("token-lua", &[]);
    assert_eq!(unfenced.run_verdict, RunVerdict::DataCorrupted);
    assert_eq!(unfenced.properties[0].property, Property::NoLostUpdate, "corruption ranks before earlier violations");
    assert_eq!(search("fenced", &[]).run_verdict, RunVerdict::NoDamage);
    assert_eq!(search("fenced", &[Property::NoOverrun, Property::NoStaleWrite]).run_verdict, RunVerdict::LockFailed);
    assert_eq!(search("fenced", &[Property::NoStaleWrite]).run_verdict, RunVerdict::NoDamage);
}
