//! The usual "what if?" questions, answered from the first timeline without the editor, on a laptop and on a phone.

use locklab_e2e::{Appearance, By, ElementQueryable, Language, Page, Size, sample, visit};

use self::Gesture::{Check, Click, Example, Lease, Lock, WhatIf};
use crate::workbench::ensure_in_viewport;

const SAFE: &str = "No damage";
const CORRUPTED: &str = "Data corrupted";

#[derive(Clone, Copy, Debug)]
enum Gesture {
    /// Presses the button of a fault.
    WhatIf(&'static str),
    /// Chooses a lock.
    Lock(&'static str),
    /// Chooses what checks a write.
    Check(&'static str),
    /// Clicks the handle of the lease, and chooses a length.
    Lease(&'static str),
    /// Opens a built-in scenario.
    Example(&'static str),
    /// Clicks the element that a selector matches.
    Click(&'static str),
}

impl Gesture {
    async fn perform(self, page: &Page<'_>) -> anyhow::Result<()> {
        match self {
            WhatIf(fault) => page.click(&format!("[data-add={fault}]")).await,
            Lock(lock) => page.choose("lock", lock).await,
            Check(check) => page.choose("check", check).await,
            Lease(length) => {
                page.click("[data-handle='lease 0']").await?;
                page.query(By::Css("[name=lease] option")).with_text(length).first().await?.click().await?;
                page.settle().await
            }
            Example(name) => page.select_scenario(name).await,
            Click(selector) => page.click(selector).await,
        }
    }
}

/// Some gestures, and the words that the verdict then has.
type Answer = (&'static [Gesture], &'static [&'static str]);

const QUESTIONS: [(&str, &[Answer]); 15] = [
    ("a longer lease", &[(&[Lease("30 s")], &[SAFE]), (&[WhatIf("pause")], &[CORRUPTED])]),
    ("slow work, and a watchdog", &[(&[WhatIf("work")], &[CORRUPTED]), (&[Lock("watchdog")], &[SAFE])]),
    ("a watchdog and a pause", &[(&[Lock("watchdog")], &[CORRUPTED, "so was its watchdog"])]),
    (
        "a watchdog without a connection",
        &[(
            &[Lock("watchdog"), WhatIf("work"), Click(".combine input"), WhatIf("partition"), Click(".combine input")],
            &[CORRUPTED, "renew"],
        )],
    ),
    ("a check before the write", &[(&[Check("lock")], &[SAFE]), (&[Click(".find-failure")], &[CORRUPTED])]),
    (
        "a crash between SETNX and EXPIRE",
        &[(&[Example("crash/between-setnx-and-expire")], &["Lock stuck", "before it had set the TTL"])],
    ),
    ("a late DEL and a third client", &[(&[Example("release/deletes-next-holder")], &[CORRUPTED, "DEL arrived late"])]),
    ("fencing that checks only writes", &[(&[Lock("fenced"), Click(".weak-fence")], &[CORRUPTED])]),
    ("a failover", &[(&[WhatIf("failover")], &[CORRUPTED, "not been replicated"])]),
    ("WAIT", &[(&[WhatIf("failover"), Lock("wait-replicas")], &[CORRUPTED, "replica-2"])]),
    (
        "two or three of Redlock's servers down",
        &[
            (&[Example("redlock/minority-down")], &[SAFE]),
            (&[Example("redlock/majority-down")], &["could not get the lock"]),
        ],
    ),
    (
        "a clock jump or a restart under Redlock",
        &[(&[Lock("redlock"), WhatIf("jump")], &[CORRUPTED]), (&[WhatIf("restart")], &[CORRUPTED])],
    ),
    ("ZooKeeper or etcd", &[(&[Lock("zookeeper")], &[CORRUPTED]), (&[Lock("etcd")], &[CORRUPTED])]),
    ("no lock", &[(&[Lock("none"), Check("version")], &[SAFE]), (&[Check("atomic")], &[SAFE])]),
    ("a late write", &[(&[WhatIf("delay")], &[CORRUPTED]), (&[Check("version")], &[SAFE])]),
];

#[test]
fn the_usual_questions_are_answered_without_the_editor() -> anyhow::Result<()> {
    visit(Appearance::default(), async |page| {
        let mut wrong = Vec::new();
        for (number, (question, answers)) in QUESTIONS.into_iter().enumerate() {
            page.select_scenario("tour/paused-seller").await?;
            for (part, (gestures, words)) in answers.iter().enumerate() {
                for gesture in *gestures {
                    gesture.perform(page).await?;
                }
                let verdict = page.text_of(".stage .verdict").await?;
                page.save_screenshot(&format!("question-{number}-{part}")).await?;
                if !words.iter().all(|word| verdict.contains(word)) {
                    wrong.push(format!("{question}, after {gestures:?}: {verdict}"));
                }
            }
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
        page.ensure_clean_console().await
    })
}

#[test]
fn a_phone_shows_the_picture_and_its_verdict_after_every_tap() -> anyhow::Result<()> {
    const TIMELINE: [&str; 3] =
        [".timelines > :first-child svg[role=img]", ".timelines > :last-child svg[role=img]", ".stage .verdict"];
    const ON_TIMELINE: [Gesture; 17] = [
        Click(".apply-fix"),
        Click(".find-failure"),
        Click("button.restore"),
        Click(".sheet-toggle"),
        WhatIf("work"),
        WhatIf("crash"),
        WhatIf("failover"),
        Lock("watchdog"),
        WhatIf("partition"),
        Lock("set-nx-ex"),
        WhatIf("release"),
        WhatIf("delay"),
        Click(".apply-fix"),
        Lock("redlock"),
        Click(".sheet-toggle"),
        WhatIf("jump"),
        Click(".sheet-toggle"),
    ];
    const FRONT_PAGE: [&str; 2] = ["front-picture figure", ".front-picture .moral"];
    const ON_FRONT_PAGE: [Gesture; 5] = [
        Click("[name=front-fault] [value=late-release-v4]"),
        Click("[name=front-lock] [value=late-release-v3]"),
        Click("[data-cell=crash-between-v2]"),
        Click("[data-cell=failover-redlock]"),
        Click("[data-cell=failover-fenced]"),
    ];
    for language in sample(Language::ALL) {
        visit(Appearance { size: Size::Phone, language, ..Appearance::default() }, async |page| {
            page.browser().reduce_motion().await?;
            let mut hidden = Vec::new();
            for (route, taps, parts) in
                [("timeline", &ON_TIMELINE[..], &TIMELINE[..]), ("compare", &ON_FRONT_PAGE, &FRONT_PAGE)]
            {
                page.goto("about:blank").await?;
                page.open(&format!("#{route}")).await?;
                hidden.extend(ensure_in_viewport(page, parts, route).await.err());
                for (number, tap) in taps.iter().enumerate() {
                    tap.perform(page).await?;
                    page.save_screenshot(&format!("tap-{route}-{number}-{}", language.tag())).await?;
                    hidden.extend(ensure_in_viewport(page, parts, &format!("tap {number}, {tap:?}")).await.err());
                }
                page.ensure_no_overflow().await?;
            }
            assert!(hidden.is_empty(), "{language:?}: {:#?}", Vec::from_iter(hidden.iter().map(ToString::to_string)));
            page.ensure_clean_console().await
        })?;
    }
    Ok(())
}
