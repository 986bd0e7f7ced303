//! Scenarios, comparisons, searches and reviews share one vocabulary of faults.

use locklab_core::api::{Job, run_job};
use locklab_core::catalog::Topic;
use locklab_core::explain::CauseKind;
use locklab_core::lock_review::{ReviewExtent, ReviewJob, ReviewRequest, ReviewedLock};
use locklab_core::scenario::{FaultType, Scenario, library};
use locklab_core::simulator::{FaultClass, parse_budget};
use locklab_core::sweep::FailureMode;

fn trials(filter: &str) -> Vec<String> {
    let request =
        ReviewRequest { only: vec![filter.to_owned()], ..ReviewRequest::new(ReviewedLock::BuiltIn("v4".into())) };
    let mut job = ReviewJob::new(&request).unwrap().limited_to(ReviewExtent::Sweep);
    run_job(&mut job, &mut |_| None);
    job.report().unwrap().trials.into_iter().map(|trial| trial.id).collect()
}

#[test]
fn a_failure_mode_is_selected_by_its_name_and_its_titles() {
    for mode in FailureMode::ALL {
        for name in [mode.name().as_str(), mode.title().english(), mode.title().chinese()] {
            // A partition can also drop packets without an error.
            let namesake = (name == "partition").then_some(FailureMode::PartitionSilent);
            assert_eq!(FailureMode::select(name), Ok(Vec::from_iter([mode].into_iter().chain(namesake))), "{name}");
        }
    }
}

#[test]
fn a_name_from_another_command_is_accepted_or_leads_to_the_cases_of_its_type() {
    for mode in FailureMode::ALL {
        for class in FaultClass::ALL {
            if mode.case().is_none_or(|(fault, _)| fault != class.case().0) {
                continue;
            }
            if let Err(error) = parse_budget(&mode.name()) {
                assert!(error.hint.english().contains(&class.name()), "{mode}");
            }
            if let Err(error) = FailureMode::select(&class.name()) {
                assert!(error.hint().english().contains(&mode.base().name()), "{class:?}");
            }
        }
    }
}

#[test]
fn a_limit_has_the_name_of_the_fault_that_causes_it() {
    use CauseKind::{Delay, Eviction, Failover, Pause, Restart, ServerClock};
    for kind in [Pause, Delay, Failover, Restart, ServerClock, Eviction] {
        assert!(FailureMode::select(kind.id()).is_ok(), "{kind:?}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_type_selects_its_cases() {
    assert_eq!(FailureMode::select("delay"), Ok(vec![FailureMode::DelayRequest, FailureMode::DelayRelease]));
    assert_eq!(parse_budget("drop").unwrap().to_string(), "drop-request=1,drop-reply=1");
    assert_eq!(trials("crash-mid-call"), ["acquire-1/crash", "release-1/crash"]);
    assert_eq!(trials("clock").len(), 3);
    assert_eq!(trials("clock-client"), ["client/clock-ahead", "client/clock-behind"]);
}

#[test]
fn a_printed_name_is_a_key_of_a_scenario() {
    let base = library::find("basics/uncontended").unwrap().text;
    for fault in [FaultType::RefuseWrites, FaultType::FlushScripts] {
        let text = format!("{base}\n[[fault]]\n{}", fault.example().replace(fault.key(), &fault.name()));
        assert_eq!(Scenario::parse("example", &text).unwrap().faults[0].kind.fault_type(), fault);
    }
}

#[test]
fn a_listed_case_in_a_scenario_gets_what_to_write() {
    let base = library::find("basics/uncontended").unwrap().text;
    for entry in Topic::Faults.entries().iter().filter(|entry| FaultType::from_name(&entry.name).is_none()) {
        let text = format!("{base}\n[[fault]]\n'{}' = 'A'\nat = '1s'", entry.name);
        let error = Scenario::parse("example", &text).unwrap_err().to_string();
        assert!(error.contains("write ") && !error.contains("unknown"), "{error}");
    }
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn the_review_of_a_lock_takes_a_listed_fault_or_names_another_command() {
    for entry in Topic::Faults.entries() {
        let request =
            ReviewRequest { only: vec![entry.name], ..ReviewRequest::new(ReviewedLock::BuiltIn("v4".into())) };
        let mut job = ReviewJob::new(&request).unwrap().limited_to(ReviewExtent::Sweep);
        run_job(&mut job, &mut |_| None);
        if let Err(error) = job.report() {
            assert!(format!("{error:?}").contains("locklab "), "{error:?}");
        }
    }
}
