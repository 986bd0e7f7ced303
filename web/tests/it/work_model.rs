//! Plays random gestures in two tabs that share a storage, and checks that no work is lost.

use std::collections::BTreeMap;

use locklab_core::api::ScenarioSource;
use locklab_core::history::Guard;
use locklab_core::i18n::Language;
use locklab_core::scenario::Scenario;
use locklab_core::sweep::Protection;
use locklab_core::time::{Span, Time};
use locklab_web::{
    Action, Answer, Check, Chosen, DesignAction, DocumentAction, Documents, DragHandle, Edit, FormEdit, ImportAction,
    Input, Item, NewFault, Question, Route, RunOptions, State, Task, View, Work,
};
use proptest::prelude::Rng;
use proptest::test_runner::{RngAlgorithm, TestRng};

/// A tab with its session history, as the page's effects keep that.
struct Tab {
    state: State,
    entries: Vec<(String, Option<Work>)>,
    /// The last text of each stretch in which it changed one document.
    edited: Vec<(Option<String>, String)>,
}

fn load(tab: u32, seed: u32, documents: &Documents, (route, work): (String, Option<Work>)) -> State {
    let state = State { tab, created: seed, documents: documents.clone().into(), ..State::new(Language::English) };
    state.apply(Action::Start(Some(route.into()), work, None))
}

fn answer(answer: Answer) -> Action {
    Action::Design(DesignAction::Edit(FormEdit::Answer(answer)))
}

fn questions(state: &State) -> Vec<Question> {
    state.design_file().parse().map_or(Vec::new(), |scenario| Question::all(&scenario))
}

/// Checks that an accepted answer is in the stored design, that a refused one changes nothing, and that Undo works.
fn assert_answered(before: &State, after: &State, given: &Answer, place: &str) {
    let text = |state: &State| state.design_file().text().into_owned();
    if after.error.is_some() {
        return assert_eq!(text(after), text(before), "{place}");
    }
    let stored = after.shown_work().document.map(|id| after.documents[&id].text.clone());
    let design = Scenario::parse("stored", &stored.filter(|_| text(after) != text(before)).unwrap_or(text(after)));
    match (design.unwrap(), given) {
        (design, Answer::Lock(name)) => assert_eq!(*design.lock.kind, **name, "{place}"),
        (design, _) => assert!(Question::all(&design).iter().any(|it| it.answer == *given), "{place}: {given:?}"),
    }
    if text(after) != text(before) {
        let undone = after.apply(Action::Undo);
        assert_eq!([text(&undone), text(&undone.apply(Action::Redo))], [text(before), text(after)], "{place}");
    }
}

fn gesture(state: &State, link: String, pick: &mut impl FnMut(usize) -> usize) -> Action {
    let span = Span::from_secs([5, 10, 30, 4 + pick(20) as u64][pick(4)]);
    let lock = ["token-lua", "fenced", "redlock", "redisson", "etcd", "shedlock"][pick(6)];
    match (pick(14), state.view) {
        (0, View::Design) => answer(Answer::Lock(lock.into())),
        // The link of a cell in a review's table.
        (11, View::Design) => Action::Navigate(crate::with_run("expiry/gc-pause", lock).fragment().unwrap().into()),
        (11, _) => Action::Undo,
        (12, _) => {
            let texts = ["", "[package]", "[[client]]", &Task::all().nth(pick(9)).unwrap().design().to_toml()];
            Action::Import(ImportAction::File { name: "dropped.toml".into(), text: texts[pick(4)].into() })
        }
        (13, View::Run) => Action::Navigate("design".into()),
        (0, _) => Action::Choose(Chosen::Lock(lock.into())),
        (1, _) => Action::Navigate(
            [link, "design".into(), "timeline".into(), "compare/pause/13/v4".into()][pick(4)].clone().into(),
        ),
        (2, _) => state
            .documents
            .keys()
            .nth(pick(3))
            .map_or(Action::Undo, |id| Action::Document(DocumentAction::Open(id.clone()))),
        (3 | 4, View::Design) => Action::Design(DesignAction::StartTask(Task::all().nth(pick(9)).unwrap())),
        (_, View::Design) => {
            let questions = questions(state);
            match questions.get(pick(questions.len() + 1)).map(|question| &question.input) {
                Some(Input::Choice(choices)) => answer(choices[pick(choices.len())].0.clone()),
                Some(Input::Duration(variant)) => answer(variant([Some(span), None][pick(2)])),
                _ => answer(Answer::Lock(lock.into())),
            }
        }
        (3, _) => Action::Choose(Chosen::Fault([NewFault::SlowWork, NewFault::Crash, NewFault::Failover][pick(3)])),
        (4, _) => {
            Action::Choose(Chosen::Check(Check::Store(Protection::Guard([Guard::Version, Guard::None][pick(2)]))))
        }
        (5, _) => Action::Choose(Chosen::Lease(span)),
        (6, _) => Action::EditText(format!("{}# {}\n{}", state.editor_text(), pick(1_000), ["", "", "oops"][pick(3)])),
        (7, _) => Action::SelectScenario(["expiry/gc-pause", "tour/paused-seller"][pick(2)]),
        (8, _) => Action::Edit(Edit::AddClient),
        _ => Action::Edit(Edit::Move(DragHandle::Whole(Item::Lease), Time::START + span)),
    }
}

fn play(seed: u8) {
    let mut random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
    let mut pick = move |count: usize| random.next_u32() as usize % count;
    let (mut storage, first) = (Documents::new(), ("timeline".to_owned(), None));
    let mut tabs = [1, 2].map(|tab| Tab {
        state: load(tab, 0, &storage, first.clone()),
        entries: vec![first.clone()],
        edited: vec![],
    });
    // The design that was last shown for each document by the tab that edited it.
    let mut designs = BTreeMap::<String, ScenarioSource>::new();
    for step in 1..=40 {
        let (index, kind) = (pick(2), pick(8));
        let link = tabs[1 - index].entries.last().unwrap().0.clone();
        let tab = &mut tabs[index];
        tab.state.now = u64::from(step) * 600;
        let before = tab.state.clone();
        let mut is_edit = false;
        if kind == 0 {
            tab.state = load(before.tab, step * 100, &storage, tab.entries.last().unwrap().clone());
            if before.work.is_some() {
                assert_eq!(tab.state.design_file(), before.design_file(), "seed {seed}, reload at step {step}");
            }
        } else if kind == 1 && tab.entries.len() > 1 {
            tab.entries.pop();
            tab.state = before.apply(match tab.entries.last().unwrap().clone() {
                (route, Some(work)) => Action::Return(route.into(), work),
                (route, None) => Action::Navigate(route.into()),
            });
            assert_eq!(tab.state.documents, before.documents, "seed {seed}, step {step}: Back has stored something");
        } else {
            let action = gesture(&before, link, &mut pick);
            is_edit = matches!(
                action,
                Action::Edit(_) | Action::EditText(_) | Action::Undo | Action::Design(DesignAction::Edit(_))
            );
            let is_link = matches!(action, Action::Navigate(_));
            tab.state = before.apply(action.clone());
            if let Action::Design(DesignAction::Edit(FormEdit::Answer(given))) = &action {
                assert_answered(&before, &tab.state, given, &format!("seed {seed}, step {step}"));
            }
            if before.view == View::Design
                && matches!(&action, Action::Navigate(Route::Run(_, options)) if *options == RunOptions::default())
            {
                let back = tab.state.apply(Action::Navigate("design".into()));
                assert_eq!(back.design_file().text(), before.design_file().text(), "seed {seed}, step {step}: a look");
            }
            assert!(!is_link || tab.state.documents == before.documents, "seed {seed}, step {step}: a link has stored");
            if is_link || tab.state.visits > before.visits {
                tab.entries.push(first.clone());
            }
        }
        let work = tab.state.shown_work();
        if let Some(id) = work.document.clone().filter(|_| is_edit && work.text() != before.shown_work().text()) {
            // A change replaces the text that this tab showed in that document, whichever tab had made it.
            let replaced = (work.document.clone(), before.shown_work().text());
            let is_shown_there = tabs[1 - index].state.shown_work().text() == replaced.1;
            tabs[index].edited.retain(|it| *it != replaced);
            tabs[1 - index].edited.retain(|it| *it != replaced || is_shown_there);
            tabs[index].edited.push((work.document.clone(), work.text()));
            if work.choice == Default::default() {
                designs.insert(id, tabs[index].state.design_file());
            } else {
                // Undo has also brought back a choice, which is no part of the document.
                designs.remove(&id);
            }
        } else {
            let is_kept = |(id, document)| tab.state.documents.get(id) == Some(document);
            assert!(storage.iter().all(is_kept), "seed {seed}, step {step}: looking has written");
        }
        for writer in [index, 1 - index] {
            for (id, document) in Documents::clone(&tabs[writer].state.documents) {
                if storage.insert(id.clone(), document.clone()).as_ref() != Some(&document) {
                    let other = &mut tabs[1 - writer].state;
                    *other = other.apply(Action::Document(DocumentAction::Changed(id, Some(document))));
                }
            }
        }
        for Tab { state, entries, edited } in &mut tabs {
            let place = entries.last_mut().unwrap();
            *place = (state.fragment().unwrap_or_else(|| place.0.clone()), state.work.clone());
            edited.retain_mut(|(id, text)| {
                let is_own_text = |work: &Work| work.text() == *text && work.is_changed_here;
                let stored = storage.iter().find(|(_, document)| document.text == *text).map(|(id, _)| id.clone());
                // Another tab may go on with a document that this one has left or only looks at.
                let is_continued =
                    storage[id.as_ref().unwrap()].tab != state.tab && !state.work.iter().any(is_own_text);
                assert!(stored.is_some() || is_continued, "seed {seed}, step {step}: lost\n{text}");
                *id = stored;
                id.is_some()
            });
        }
        let restarted = load(9, 0, &storage, ("design".into(), None));
        for (id, design) in &designs {
            let opened = restarted.apply(Action::Document(DocumentAction::Open(id.clone())));
            assert_eq!(opened.design_file().text(), design.text(), "seed {seed}, step {step}: {id}");
        }
        let state = &tabs[index].state;
        if state.view == View::Run && state.invalid_draft().is_none() {
            let digest = |state: &State| state.loaded.run().ok().map(|run| run.history.steps_digest());
            let fresh = load(9, 0, &storage, ("timeline".into(), Some(Work { document: None, ..state.shown_work() })));
            assert_eq!(digest(&fresh), digest(state), "seed {seed}, step {step}");
            if let Some(route) = state.fragment() {
                assert_eq!(digest(&crate::open(&route)), digest(state), "seed {seed}, step {step}: the URL");
            }
        }
    }
}

#[test]
fn no_sequence_of_gestures_loses_work_or_keeps_an_earlier_choice() {
    let seeds = if std::env::var_os("LOCKLAB_TEST_ALL").is_some() { 20 } else { 6 };
    (0..seeds).for_each(play);
}
