use expect_test::expect;
use locklab_core::i18n::Language;
use locklab_core::view::ResultMark;
use locklab_web::{Action, Mishap, Showcase, State};

#[test]
fn each_version_repairs_one_mishap() {
    let mut table = String::new();
    for (mishap, name, _) in Mishap::ALL {
        table += &format!("{name}\n");
        for row in Showcase::new(mishap).ladder().rows {
            table += &format!("  {} {} {}\n", row.name, row.mark.symbol(), row.outcome.english());
        }
    }
    expect![[r#"
        crash
          v1 ✗ Locked for ever
          v2 ✓ Sold once; B waited 9.5s
          v3 ✓ Sold once; B waited 9.5s
          v4 ✓ Sold once; B waited 9.5s
          v5 ✓ Sold once; B waited 9.5s
          redlock ✓ Sold once; B waited 9.5s
          fenced ✓ Sold once; B waited 9.5s
        crash-between
          v1 ✗ Locked for ever
          v2 ✗ Locked for ever
          v3 ✓ Sold once; B waited 9.5s
          v4 ✓ Sold once; B waited 9.5s
          v5 ✓ Sold once; B waited 9.5s
          redlock ✓ Sold once; B waited 9.5s
          fenced ✓ Sold once; B waited 9.5s
        late-release
          v1 ✓ Sold once; B waited 11s
          v2 ✗ Sold twice
          v3 ✗ Sold twice
          v4 ✓ Sold once; B waited 9.5s
          v5 ✓ Sold once; B waited 9.5s
          redlock ✓ Sold once; B waited 2s
          fenced ✓ Sold once; B waited 9.5s
        slow-work
          v1 ✓ Sold once; B waited 14s
          v2 ✗ Sold twice
          v3 ✗ Sold twice
          v4 ✗ Sold twice
          v5 ✓ Sold once; B waited 14s
          redlock ✗ Sold twice
          fenced ✓ Late write refused
        pause
          v1 ✓ Sold once; B waited 14s
          v2 ✗ Sold twice
          v3 ✗ Sold twice
          v4 ✗ Sold twice
          v5 ✗ Sold twice
          redlock ✗ Sold twice
          fenced ✓ Late write refused
        failover
          v1 ✗ Sold twice
          v2 ✗ Sold twice
          v3 ✗ Sold twice
          v4 ✗ Sold twice
          v5 ✗ Sold twice
          redlock ✓ Sold once; B waited 5s
          fenced ✗ Sold twice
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
