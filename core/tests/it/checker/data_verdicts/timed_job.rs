//! A job without a call or an update is its timed work.

use locklab_core::api;
use locklab_core::checker::{Harm, Target};
use locklab_core::view::LaneOwner;

use super::harm::harms;
use super::reports::{opening, spec};

const CRON: &str = include_str!("../../data/cron-steps-refused.toml");

/// B tries while A is at work.
const PAIR: &str = "
    title = 'Pair'
    lock = { kind = 'token-lua', ttl = '5s', wait = '0s' }
    resource = { kind = 'job' }
    client = [
      { name = 'A', steps = ['lock', '1s', '2s', 'unlock'] },
      { name = 'B', steps = ['lock', '1s', '2s', 'unlock'], starts = '2s' },
    ]";

const TWICE: Harm = Harm::Repeat(Target::Resource(0));

#[test]
fn a_slow_clock_repeats_a_plain_cron_job() {
    let [headline, why] = opening(CRON, &[]);
    assert!(headline.contains("done twice"), "{headline}");
    assert!(why.contains("server-3's clock was 1.5 s behind server-1's"), "{why}");
    assert_eq!(harms(CRON, &["ttl=30s", "server.steps=['lock', '1s']"]), []);
    let result = api::run(&spec(CRON, &[])).unwrap();
    assert!(result.checked().unwrap().scene().lanes.iter().all(|lane| !matches!(lane.owner, LaneOwner::Resource(_))));
}

#[test]
fn only_completed_work_is_a_run() {
    let crash = "fault=[{ crash = 'A', at = '1500ms' }]";
    assert_eq!(harms(PAIR, &[]), []);
    assert_eq!(harms(PAIR, &[crash]), [Harm::MissedRun]);
    assert_eq!(harms(PAIR, &[crash, "B.starts=6s"]), []);
    assert_eq!(harms(PAIR, &["B.starts=6s"]), [TWICE]);
    assert_eq!(harms(PAIR, &["B.starts=6s", "resource.duplicate=wastes-work"]), [Harm::Waste]);
}

#[test]
fn each_repeat_has_its_own_cause() {
    let cases: [(&[&str], &str); 5] = [
        (&["B.starts=6s"], "A had finished, so B found the lock free"),
        (&["ttl=1500ms"], "longer than its 1.5 s lease"),
        (&["B.starts=6s", "fault=[{ pause = 'A', at = '2s', for = '20s' }]"], "paused for 20 s"),
        (&["B.starts=6s", "fault=[{ pause = 'A', at = 'A.acquired', for = '20s' }]"], "paused for 20 s"),
        (&["fault=[{ crash = 'A', at = 'A.released', restart_after = '1s' }]"], "after its crash and restart"),
    ];
    for (settings, cause) in cases {
        let [headline, why] = opening(PAIR, settings);
        assert!(headline.contains("done twice") && why.contains(cause), "{settings:?}: {headline}: {why}");
    }
}
