//! The story: its static article, and what its text says about its runs.

use expect_test::expect;
use locklab_core::history::Access::{self, Read, Write};
use locklab_core::history::EventKind;
use locklab_core::i18n::Language;
use locklab_core::teach::game::LEVELS;
use locklab_web::{Deck, Runner, STORY, StoryPage, StoryProperties, opening_slides, story};

use crate::{open, render, render_component};

fn decks() -> impl Iterator<Item = (&'static str, Deck)> {
    STORY.iter().map(|part| (part.stem.as_str(), Deck::of_lesson(part, &mut Runner::default()).expect(&part.stem)))
}

#[test]
fn the_articles_lead_to_every_level_and_back() {
    for language in Language::ALL {
        let html = render_component::<StoryPage>(StoryProperties { language });
        assert!(LEVELS.iter().all(|level| html.contains(&format!("#game/{}\"", level.name))));
    }
    assert!(render(open("game/v4")).contains("./story.html#v4"));
}

/// Claims check only the runs in question. If one of these lines changes, read its part again.
#[test]
fn every_run_ends_as_the_text_says() {
    let mut endings = String::new();
    for (stem, deck) in decks() {
        for slides in deck.runs() {
            let run = slides[0].loaded.run().unwrap();
            let totals = run.report.totals(&run.history.header).unwrap_or_default();
            endings += format!("{stem}: {}. {}", run.headline.text().english(), totals.english()).trim_end();
            endings.push('\n');
        }
    }
    expect![[r#"
        no-lock: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        v1: No damage: B was turned away with "sold out". The stock went from 1 to 0, and 1 was sold.
        v1: Lock stuck: A crashed while holding the lock, and the lock never expires.
        v2: No damage: B waited 9 s for the lock. The stock went from 1 to 0, and 1 was sold.
        v2: Lock stuck: A crashed while holding the lock, and the lock never expires.
        v3: No damage: B waited 9 s for the lock. The stock went from 1 to 0, and 1 was sold.
        v3: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        v4: No damage: C was turned away with "sold out". The stock went from 1 to 0, and 1 was sold.
        v4: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        v5: No damage: B was turned away with "sold out". The stock went from 1 to 0, and 1 was sold.
        v5: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        failover: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        redlock: No damage: B was turned away with "sold out". The stock went from 1 to 0, and 1 was sold.
        redlock: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        fencing: No damage: A and B both held the lock, but the store rejected A's late write. The stock went from 1 to 0, and 1 was sold.
        fencing: Data corrupted: 1 item was oversold. The stock went from 1 to 0, but 2 were sold.
        conditional-update: No damage: A was turned away with "sold out". The stock went from 1 to 0, and 1 was sold.
        double-charge: Work repeated: A was charged twice. The stock went from 1 to 0, and 1 was sold.
        double-charge: No damage: the third party ignored A's repeated call. The stock went from 1 to 0, and 1 was sold.
        how-to-choose: No damage: A and B both held the lock, but the work may be repeated.
    "#]]
    .assert_eq(&endings);
}

#[test]
fn every_part_lists_only_redis_commands_that_its_lock_has() {
    const COMMANDS: [&str; 7] = ["SETNX", "SET", "EXPIRE", "GET", "DEL", "EVAL", "INCR"];
    for (stem, deck) in decks() {
        let slide = &deck.slides[0];
        let definition = format!("{:?}", slide.loaded.run().unwrap().history.header.definition);
        let lines = slide.listing.as_ref().expect(stem).english().lines();
        let about_lock = lines.filter(|line| !line.starts_with('-') && line.contains(" lock"));
        for command in about_lock.flat_map(|line| line.split([' ', '+'])).filter(|word| COMMANDS.contains(word)) {
            assert!(definition.contains(command), "{stem}: {command}");
        }
    }
}

/// The sentences under the opening say who read what. This checks them against the order of the events.
#[test]
fn the_opening_sells_twice_exactly_if_b_reads_before_a_writes() {
    let html = render_component::<StoryPage>(StoryProperties { language: Language::English });
    let verdicts = html.split("<strong>Sold ").skip(1).map(|rest| rest.split('.').next().unwrap());
    let mut seen = Vec::new();
    for (slide, verdict) in opening_slides(&story(Language::English)).iter().zip(verdicts) {
        let accesses = slide.loaded.run().unwrap().history.events.iter().filter_map(|event| match &event.kind {
            EventKind::Effect(effect) => Some(effect.access),
            _ => None,
        });
        let expected: &[Access] = if verdict == "twice" { &[Read, Read, Write, Write] } else { &[Read, Write, Read] };
        assert_eq!(Vec::from_iter(accesses), expected);
        seen.push(verdict);
    }
    let counts = Vec::from_iter(seen.chunk_by(|left, right| left == right).map(|same| (same[0], same.len())));
    expect![[r#"[("once", 7), ("once, by luck", 3), ("twice", 6)]"#]].assert_eq(&format!("{counts:?}"));
}
