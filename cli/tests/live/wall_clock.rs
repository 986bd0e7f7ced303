//! On the wall clock a run takes real seconds, and comes to the same verdict.

use std::time::{Duration, Instant};

use crate::support::{GC_PAUSE, locklab};

#[test]
fn real_seconds_come_to_the_verdict_of_the_simulation() {
    let begun = Instant::now();
    let output = locklab(&["run", GC_PAUSE, "--live", "--time-scale", "5"]);
    assert_eq!(output.code, Some(0), "{}{}", output.stdout, output.stderr);
    assert!(begun.elapsed() >= Duration::from_secs(2 * 17 / 5), "two runs of 17 s, five times faster");
}

#[test]
fn a_scenario_is_not_hastened_beyond_what_a_machine_can_keep() {
    let output = locklab(&["run", GC_PAUSE, "--lock", "token-lua", "--live", "--time-scale", "500"]);
    assert_eq!(output.code, Some(2), "{}{}", output.stdout, output.stderr);
    assert!(
        output.stdout.contains("NOT APPLICABLE") && output.stdout.contains("use --time-scale 20"),
        "{}",
        output.stdout
    );
    assert!(output.stderr.contains("nothing could be played live"), "{}", output.stderr);
}

#[test]
fn what_cannot_be_played_so_is_left_out_of_a_pass_and_counted() {
    // The first cannot be hastened, the last follows no virtual clock; neither keeps the others from being played.
    for (clock, files) in [
        (["--time-scale", "10"], ["libraries/re-armed-after-the-release", "expiry/gc-pause"]),
        (["--clock", "virtual"], ["etcd/contended", "expiry/gc-pause"]),
    ] {
        let output = locklab(&[&["run", "--live"][..], &clock, &files].concat());
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{}", output.stdout);
        let lines: Vec<&str> = output.stdout.lines().collect();
        let of = |file: &str| lines.iter().filter(|line| line.contains(file)).copied().collect::<Vec<_>>();
        assert!(of(files[0]).iter().any(|line| line.contains("not applicable: ")), "{}", output.stdout);
        assert!(of(files[1]).iter().all(|line| line.starts_with('✓')), "{}", output.stdout);
        assert!(output.stdout.contains("not applicable (-v tells each in full)"), "{}", output.stdout);
    }
}

#[test]
fn where_a_millisecond_decides_the_wall_clock_is_not_applicable() {
    let output = locklab(&["run", "jobs/wait-taken-for-lease", "--lock", "set-nx-ex", "--live", "--clock", "wall"]);
    assert_eq!(output.code, Some(2), "{}{}", output.stdout, output.stderr);
    assert!(output.stdout.contains("a message that is 1 ms late changes the outcome"), "{}", output.stdout);
}

#[test]
fn an_address_is_replayed_on_real_servers_by_either_clock() {
    let simulated = locklab(&["run", GC_PAUSE, "--lock", "token-lua"]).stdout;
    let code = simulated.split_once("locklab replay ").unwrap().1.split_whitespace().next().unwrap();
    for (more, clock) in [("", "virtual clock"), (" --time-scale 5", "wall clock")] {
        let again = format!("replay {code} --live{more}");
        let output = locklab(&again.split(' ').chain(["-v"]).collect::<Vec<_>>());
        assert_eq!((output.code, output.stderr.as_str()), (Some(0), ""), "{}", output.stdout);
        assert!(output.stdout.contains(clock), "{}", output.stdout);
        // The command that repeats it, not the simulation of it.
        assert!(output.stdout.contains(&format!("\n  locklab {again}\n")), "{}", output.stdout);
    }
}
