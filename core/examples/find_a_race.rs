//! Builds a scenario for a custom lock, runs it, searches it for a violation and prints the cause.
//!
//! Run it with `cargo run --package locklab-core --example find_a_race`.

use std::error::Error;

use locklab_core::api::explore::ExploreRequest;
use locklab_core::api::{self, RunSpec};
use locklab_core::checker::Property;
use locklab_core::scenario::{ClientSettings, Scenario, parse_custom_lock};
use locklab_core::time::Span;
use locklab_core::{FaultBudget, FaultClass};

/// The release checks the owner and deletes the key in two commands.
const DEFINITION: &str = "\
acquire:
    SET {key} {token} NX PX {ttl_ms}  -> OK: next, nil: retry
release:
    GET {key}                         -> {token}: next, *: lost
    DEL {key}
";

fn main() -> Result<(), Box<dyn Error>> {
    let lock = parse_custom_lock("order.lock", "order", DEFINITION)?;
    let mut scenario = Scenario::new("two-workers", &lock);
    scenario.lock.ttl = Span::from_secs(2);
    scenario.add_client(ClientSettings::new("A", Span::from_secs(1)));
    scenario.add_client(ClientSettings::new("B", Span::from_secs(1)).starting_at(Span::from_millis(500)));
    let spec = RunSpec::from(&scenario);

    let result = api::run(&spec)?;
    let run = result.checked().ok_or("the lock does not fit the scenario")?;
    println!("Without faults: {}", run.report.headline(&run.history).text().english());

    let search = api::explore(&ExploreRequest {
        faults: Some(FaultBudget::default().with(FaultClass::Pause, 1)),
        properties: vec![Property::NoForeignRelease],
        ..ExploreRequest::new(spec)
    })?;
    println!("With one pause: {}", search.headline().english());

    let (_, counterexample) = search.counterexamples().next().ok_or("the search found no violation")?;
    for cause in &counterexample.root_causes {
        println!("Cause: {}", cause.summary.english());
        if let Some(fix) = &cause.fix {
            println!("Fix: {}", fix.english());
        }
    }
    println!("See the timeline: locklab replay {}", counterexample.replay_code);
    Ok(())
}

#[test]
fn the_example_finds_a_violation() -> Result<(), Box<dyn Error>> {
    main()
}
