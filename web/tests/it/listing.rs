//! The code on a slide.

use locklab_core::history::{Access, ClientEvent, EventKind};
use locklab_web::COURSE;

use crate::open;
use similar::ChangeTag;

fn changes(route: &str) -> Vec<String> {
    let excerpt = open(route).excerpt().unwrap();
    let lines = excerpt.lines().filter(|line| line.change != ChangeTag::Equal);
    lines.map(|line| format!("{}{}", line.change, line.source.trim())).collect()
}

/// Returns the lines of the lock as the slide displays them.
fn displayed(route: &str) -> Vec<String> {
    let lock = open(route).excerpt().unwrap().lock;
    let lines = lock.iter().map(|line| line.tokens.iter().map(|(_, token)| token.as_str()).collect::<String>());
    lines.map(|line| line.trim().to_owned()).collect()
}

#[test]
fn a_lesson_shows_commands_instead_of_the_definition_language() {
    assert_eq!(displayed("lessons/v5")[..2], ["acquire:", "SET lock A-1 NX PX 10000"]);
    assert_eq!(displayed("lessons/fencing")[1], "EVAL @acquire 2 lock {lock}:fence A-1 10000");
    // Nobody sends the last two.
    let setnx_and_expire = ["acquire:", "SETNX lock B-1", "EXPIRE lock 10", "release:", "DEL lock"];
    assert_eq!(displayed("lessons/v2/99"), setnx_and_expire);
    for route in COURSE.iter().flat_map(|chapter| [1, 99].map(|slide| format!("lessons/{}/{slide}", chapter.stem))) {
        let code = displayed(&route).join("\n");
        assert!(["->", "{key", "{token", "{ttl"].iter().all(|syntax| !code.contains(syntax)), "{route}: {code}");
    }
}

#[test]
fn a_slide_marks_what_differs_from_the_previous_run() {
    assert_eq!(changes("lessons/11-lock-misuse/99"), ["+lock", "+unlock"]);
    assert!(changes("lessons/01-get-then-del/99").join("\n").contains("+EVAL @release"));
    assert!(changes("lessons/fencing").is_empty());
}

#[test]
fn a_client_is_marked_at_the_command_or_write_that_it_sends() {
    for route in COURSE.iter().flat_map(|chapter| [1, 99].map(|slide| format!("lessons/{}/{slide}", chapter.stem))) {
        let mut state = open(&route);
        let history = state.loaded.run().unwrap().history.clone();
        for (index, event) in history.events.iter().enumerate().take(300) {
            state.cursor.events = index + 1;
            match &event.kind {
                EventKind::Sent { client, location: Some(location), .. } => {
                    let lock = state.excerpt().unwrap().lock;
                    let marked = lock.iter().find(|line| line.clients.contains(&client.0.into()));
                    assert_eq!(marked.map(|line| line.number), Some(location.line.into()), "{route}, {index}");
                }
                EventKind::Client { client, event: ClientEvent::ResourceRequest { access: Access::Write, .. } } => {
                    let excerpt = state.excerpt().unwrap();
                    let lines = excerpt.lines();
                    let marked = lines.filter(|line| line.clients.contains(&client.0.into()));
                    assert_eq!(marked.map(|line| &line.source).collect::<Vec<_>>(), ["write"], "{route}, {index}");
                }
                _ => {}
            }
        }
    }
}

#[test]
fn the_command_that_a_slide_is_about_is_in_view_with_its_script() {
    let excerpt = open("lessons/fencing/3").excerpt().unwrap();
    let shown: Vec<&str> = excerpt.lock[excerpt.subject.unwrap()..].iter().map(|line| line.source.as_str()).collect();
    assert!(shown[0].contains("@acquire") && shown[1].contains("redis.call"), "{shown:?}");
}
