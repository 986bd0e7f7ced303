use expect_test::expect;
use locklab_core::compare::{CellVerdict, FailureMode};
use locklab_core::i18n::Language;
use locklab_core::view::{Ladder, ResultMark};
use locklab_web::{Action, Grade, Mishap, Rung, Showcase, State};

#[test]
fn each_version_repairs_one_mishap() {
    let mut table = String::new();
    for (mishap, name, _) in Mishap::ALL {
        table += &format!("{name}\n");
        for row in Showcase::new(mishap).ladder().rows {
            table +=
                &format!("  {} {} {}\n", row.name, Showcase::new(mishap).grade(&row).style().0, row.outcome.english());
        }
    }
    expect![[r#"
        crash
          v1 ✕ Locked for ever
          v2 ✓ Not oversold
          v3 ✓ Not oversold
          v4 ✓ Not oversold
          v5 ✓ Not oversold
          redlock ✓ Not oversold
          fenced ✓ Not oversold
          none ✓ Not oversold
        crash-between
          v1 ✕ Locked for ever
          v2 ✕ Locked for ever
          v3 ✓ Not oversold
          v4 ✓ Not oversold
          v5 ✓ Not oversold
          redlock ✓ Not oversold
          fenced ✓ Not oversold
          none ✓ Not oversold
        late-release
          v1 ○ Stalled for 11s
          v2 ✕ Oversold
          v3 ✕ Oversold
          v4 ✓ Not oversold
          v5 ✓ Not oversold
          redlock ✓ Not oversold
          fenced ✓ Not oversold
          none ✓ Not oversold
        slow-work
          v1 ✓ Not oversold
          v2 ✕ Oversold
          v3 ✕ Oversold
          v4 ✕ Oversold
          v5 ✓ Not oversold
          redlock ✕ Oversold
          fenced ✓ Not oversold
          none ✓ Not oversold
        pause
          v1 ○ Stalled for 14s
          v2 ✕ Oversold
          v3 ✕ Oversold
          v4 ✕ Oversold
          v5 ✕ Oversold
          redlock ✕ Oversold
          fenced ✓ Not oversold
          none ✓ Not oversold
        failover
          v1 ✕ Oversold
          v2 ✕ Oversold
          v3 ✕ Oversold
          v4 ✕ Oversold
          v5 ✕ Oversold
          redlock ✓ Not oversold
          fenced ✕ Oversold
          none ✓ Not oversold
    "#]]
    .assert_eq(&table);
}

#[test]
fn every_row_opens_a_timeline_with_its_result() {
    let start = State::new(Language::English);
    for (mishap, ..) in Mishap::ALL {
        for length in [1, 7, 8, 10, Showcase::MAX_SECONDS] {
            let showcase = Showcase { mishap, seconds: Showcase::new(mishap).seconds.and(Some(length)) };
            for row in showcase.ladder().rows {
                let opened = start.apply(Action::Navigate(format!("{}/{}", showcase.route(), row.name)));
                assert_eq!((&opened.error, &opened.work), (&None, &None));
                assert_eq!(ResultMark::from(opened.loaded.run().unwrap().report.ending()), row.mark, "{showcase:?}");
            }
        }
    }
}

#[test]
fn at_every_length_the_pictures_and_the_words_agree_with_the_runs() {
    for (mishap, ..) in Mishap::ALL {
        let mut lengths: Vec<_> =
            (1..=Showcase::MAX_SECONDS).map(|n| Showcase::new(mishap).seconds.and(Some(n))).collect();
        lengths.dedup();
        let repair = Rung::ALL.iter().position(|rung| rung.lock == mishap.repaired_by()).unwrap();
        let name = Rung::ALL[repair].name.in_language(Language::English);
        let mut worst = Rung::ALL.map(|_| Grade::Survives);
        for showcase in lengths.into_iter().map(|seconds| Showcase { mishap, seconds }) {
            let ladder = showcase.ladder();
            let grades: Vec<Grade> = ladder.rows.iter().map(|row| showcase.grade(row)).collect();
            let names_the_repair = showcase.conclusion(&ladder).english().starts_with(&format!("**{name} "));
            assert_eq!(names_the_repair, grades.iter().any(|grade| *grade >= Grade::Lucky), "{showcase:?}");
            assert!(!names_the_repair || grades[repair - 1] >= Grade::Lucky, "{showcase:?}");
            assert_pictures_show_results(showcase, &ladder);
            worst.iter_mut().zip(grades).for_each(|(worst, grade)| *worst = grade.max(*worst));
        }
        assert_eq!(worst, Rung::ALL.map(|rung| rung.record[mishap as usize]), "{mishap:?}");
        assert_eq!(worst[repair], Grade::Survives, "{mishap:?}");
    }
    let flawless = Rung::ALL.iter().filter(|rung| rung.record == [Grade::Survives; 6]);
    assert_eq!(flawless.map(|rung| rung.lock).collect::<Vec<_>>(), ["none"]);
}

/// Even on a phone, exactly the rows that fail have red, with words, and rows with different results differ.
fn assert_pictures_show_results(showcase: Showcase, ladder: &Ladder) {
    let strips = ladder.strips(Language::English, 350);
    for (row, strip) in ladder.rows.iter().zip(&strips) {
        let (grade, context) = (showcase.grade(row), format!("{showcase:?}, {}", row.name));
        assert_eq!(strip.contains("broken"), grade == Grade::Fails, "{context}");
        assert_eq!(strip.contains(" sold of ") || strip.contains("for ever"), grade == Grade::Fails, "{context}");
        for (other, other_strip) in ladder.rows.iter().zip(&strips) {
            assert!(row.outcome == other.outcome || strip != other_strip, "{context} looks like {}", other.name);
        }
    }
}

#[test]
fn a_row_names_its_cause() {
    for (mishap, lock, cause) in [
        (Mishap::CrashBetween, "v2", "for ever, no TTL"),
        (Mishap::LateRelease, "v3", "deletes B&#39;s key"),
        (Mishap::LateRelease, "v4", "leaves B&#39;s key alone"),
        (Mishap::SlowWork, "v4", ">expires<"),
        (Mishap::SlowWork, "v5", ">renewed<"),
        (Mishap::Pause, "fenced", "refused: old token"),
        (Mishap::Failover, "fenced", "B · token 1"),
        (Mishap::Failover, "redlock", "1 of 5 nodes"),
    ] {
        let row = Rung::ALL.iter().position(|rung| rung.lock == lock).unwrap();
        let strip = &Showcase::new(mishap).ladder().strips(Language::English, 700)[row];
        assert!(strip.contains(cause), "{mishap:?}, {lock}: {strip}");
    }
}

#[test]
fn the_ladder_agrees_with_the_table_below_it() {
    let table = State::new(Language::English).matrix;
    for rung in Rung::ALL {
        let lock = locklab_core::locks::find(rung.lock).unwrap();
        let row = table.rows().into_iter().find(|row| row.lock.name == lock.name).unwrap();
        let cells = table.entries(&row).into_iter().flatten().filter(|cell| cell.fault != FailureMode::Reset);
        let grades = cells.map(|cell| match cell.result.verdict {
            CellVerdict::Safe => Grade::Survives,
            CellVerdict::NotApplicable { .. } if !lock.guarantees.exclusion => Grade::Survives,
            CellVerdict::Unavailable => Grade::Outage,
            _ => Grade::Fails,
        });
        assert_eq!(grades.collect::<Vec<_>>(), rung.record, "{}", rung.lock);
    }
}
