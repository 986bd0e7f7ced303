use locklab_core::check::Verdict;
use locklab_core::i18n::Language;
use locklab_core::teach::story::STORY;
use locklab_web::{Action, State};

use crate::render;

#[test]
fn every_stop_fails_and_its_fix_helps_under_the_same_faults() {
    for stop in STORY.iter() {
        let state = State::new(Language::English).apply(Action::SelectStop(stop));
        let report = &state.loaded.run().expect("the lock is applicable").report;
        assert_eq!(state.loaded.stop(), Some(stop));
        assert!(report.verdict(stop.violates).is_violated(), "{}", stop.scenario);
        assert_eq!(render(state.clone()).contains("apply-fix"), stop.fix.is_some());
        let Some(fix) = &stop.fix else { continue };

        let fixed = state.apply(Action::ApplyFix(fix));
        let report = &fixed.loaded.run().expect("the fix is applicable").report;
        assert_eq!(*report.verdict(stop.violates), Verdict::Holds, "{}", stop.scenario);
        assert!(report.ineffective_faults.is_empty(), "{}", stop.scenario);
        let linked = State::new(Language::Chinese).apply(Action::Navigate(fixed.route().expect("a route")));
        assert!(render(linked).contains(fix.result.chinese()));
    }
}

#[test]
fn every_stop_uses_a_run_of_its_lesson() {
    for stop in STORY.iter() {
        let path = format!("{}/../docs/lessons/{}.md", env!("CARGO_MANIFEST_DIR"), stop.lesson);
        assert!(std::fs::read_to_string(&path).expect("the lesson exists").contains(stop.scenario), "{path}");
    }
}
