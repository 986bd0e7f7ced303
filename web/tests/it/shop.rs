//! The story, the levels and the first timeline have one shop.

use std::rc::Rc;

use locklab_core::ClientId;
use locklab_core::history::{Access, ClientEvent, EventKind, FaultEvent, History, KeyChange};
use locklab_core::teach::game::{LEVELS, Level, Move, Play};
use locklab_web::{Chapter, Deck, LoadedRun, Runner};

use crate::{open, render, text_of};

/// Returns the last run in the level's part of the story that reaches the level's goal.
fn attack_in_story(level: &Level) -> Rc<LoadedRun> {
    let deck = Deck::of_lesson(&Chapter::find(level.name).unwrap().unwrap(), &mut Runner::default()).unwrap();
    let mut runs = deck.slides.into_iter().map(|slide| slide.loaded);
    runs.rfind(|loaded| loaded.run().unwrap().report.verdict(level.goal).is_violated()).expect(level.name)
}

/// Lists the faults of machines, the expiries and the requests to the data, without their times.
fn plot(history: &History) -> Vec<String> {
    let describe = |kind: &EventKind| match kind {
        // The story delays a reply only to make room for a crash in its picture.
        EventKind::Fault(FaultEvent::Reply { .. }) => None,
        EventKind::Fault(FaultEvent::Paused { client, .. }) => Some(format!("{client:?} is paused")),
        EventKind::Fault(fault) => Some(format!("{fault:?}")),
        EventKind::Key { change: KeyChange::Expired, .. } => Some("a key expires".to_owned()),
        EventKind::Effect(effect) => Some(format!("{:?} {:?}", effect.client, effect.access)),
        _ => None,
    };
    history.events.iter().filter_map(|event| describe(&event.kind)).collect()
}

#[test]
fn the_attack_of_the_story_wins_its_level_unless_the_link_says_what_is_different() {
    for level in LEVELS.iter().filter(|level| level.difference_from_story().is_none()) {
        let moves = match level.name {
            // The hint lets B write first, which is shorter to say.
            "failover" => Move::parse_all("s0s0f0s1s1s0s1"),
            _ => level.solution(),
        };
        let play = Play::replay(level, &moves.expect(level.name)).filter(Play::is_won).expect(level.name);
        let story = attack_in_story(level);
        assert_eq!(plot(&play.history()), plot(&story.run().unwrap().history), "{}", level.name);
        assert_eq!(*level.scenario().lock.kind, *story.lock);
        assert_eq!(level.scenario().servers, story.scenario.servers);
    }
}

#[test]
fn the_story_the_levels_and_the_first_timeline_have_the_same_numbers() {
    let shop = &attack_in_story(Level::find("v5").unwrap()).scenario;
    let first = open("timeline").loaded.scenario.clone();
    assert_eq!(first.faults, shop.faults);
    for other in LEVELS.iter().map(Level::scenario).chain([first]) {
        assert_eq!((other.lock.ttl, other.lock.retry), (shop.lock.ttl, shop.lock.retry), "{}", other.name);
        // That level pays for an order, and sells nothing.
        if &*other.name != "level-double-charge" {
            assert_eq!((&other.clients, &other.resources), (&shop.clients, &shop.resources), "{}", other.name);
        }
    }
}

/// Returns whether a line of a level's code stands for the request that this event sends.
fn stands_for(code: &str, event: &EventKind) -> bool {
    match event {
        EventKind::Sent { command, .. } => {
            code.split(' ').next() == Some(command.name().as_str()) || code.ends_with("lock()")
        }
        EventKind::Client { event: ClientEvent::ResourceRequest { access, .. }, .. } => match access {
            Access::Read => code.contains("read_stock()") || code.starts_with("if paid"),
            Access::Call => code.starts_with("charge"),
            _ => code.contains("n - 1") || code == "paid = 1",
        },
        _ => false,
    }
}

#[test]
fn each_step_of_a_level_executes_its_line_and_the_last_line_ends_the_client() {
    let step = Move::parse_all("s0").unwrap()[0];
    for level in &LEVELS {
        let play = std::iter::successors(Some(Play::new(level)), |play| play.after(step)).last().unwrap();
        let (lines, history) = (play.listing(ClientId(0)).lines, play.history());
        assert_eq!(lines.len(), play.moves().len(), "{}", level.name);
        for line in lines {
            assert!(stands_for(line.code, &history.events[line.sent[0]].kind), "{}: {}", level.name, line.code);
        }
    }
}

#[test]
fn the_board_and_its_news_have_the_code_of_the_story() {
    let html = render(open("game/fencing/s0"));
    let text = text_of(html.split_once("level-pictures").unwrap().0);
    assert!(text.contains("A: t = lock() → 1") && !text.contains("EVAL"), "{text}");
}
