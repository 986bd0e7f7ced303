//! Playing with the timeline: faults, clients, the fix and the store's check.

use expect_test::expect;
use locklab_core::catalog::MAIN_SCENARIOS;
use locklab_core::choices::{ChoiceKind, Choices};
use locklab_core::history::{Guard, Machine};
use locklab_core::scenario::Scenario;
use locklab_core::sweep::Protection;
use locklab_core::time::{Span, Time};
use locklab_core::view::{Element, LaneOwner};
use locklab_core::wire::ClientId;
use locklab_web::{
    Action, Answer, Check, Chosen, DesignAction, DragHandle, Edit, FormEdit, Item, NewFault, PointerTarget, Selection,
    State,
};

use crate::{open, render, text_of, what_if, with_run};

const A: ClientId = ClientId(0);
const PAUSE: Item = Item::Fault(0);

fn edited(state: &State, edits: &[Edit]) -> State {
    let state = edits.iter().fold(state.clone(), |state, edit| state.apply(Action::Edit(*edit)));
    assert_eq!(state.error, None);
    state
}

fn with_check(state: &State, check: Check) -> State {
    state.apply(Action::Choose(Chosen::Check(check)))
}

fn headline(state: &State) -> String {
    state.loaded.run().expect("the lock applies").headline.text().english().to_owned()
}

fn at(millis: u64) -> Time {
    Time::START + Span::from_millis(millis)
}

#[test]
fn a_fault_before_another_one_takes_effect() {
    let on_a = |new| Edit::AddFault(new, Machine::Client(A), at(1_700));
    let crashed = edited(&open("timeline"), &[on_a(NewFault::Crash)]);
    assert!(headline(&crashed).contains("A's pause came while A was not running"), "{}", headline(&crashed));
    assert!(text_of(&render(crashed)).contains("A's pause: 15 s (no effect: A is not running then)"));
    assert_eq!(headline(&edited(&open("timeline"), &[on_a(NewFault::Pause)])), "Data corrupted: 1 item was oversold");
}

#[test]
fn a_drag_holds_the_axis_and_is_undone_at_once() {
    let start = open("timeline");
    let drag = |state: State, handle, times: &[u64]| {
        let moves =
            times.iter().flat_map(|to| [Action::Drag(handle, at(*to)), Action::Edit(Edit::Move(handle, at(*to)))]);
        moves.fold(state, |state, action| state.apply(action))
    };
    let shorter = drag(start.clone(), DragHandle::End(0), &[12_000, 9_000, 8_300]);
    assert_eq!(shorter.linear_end(), start.linear_end());
    assert_eq!(shorter.loaded.placed_faults()[0].label.english(), "A's pause: 5.8 s");
    let shorter = shorter.apply(Action::EndDrag);
    assert!(shorter.linear_end() < start.linear_end() && headline(&shorter).starts_with("No damage"));
    let again = drag(shorter.clone(), DragHandle::End(0), &[5_000]).apply(Action::EndDrag);
    assert_eq!(again.apply(Action::Undo).loaded.text, shorter.loaded.text);
    assert_eq!(shorter.apply(Action::Undo).loaded.text, start.loaded.text);

    let earlier = drag(start, DragHandle::Start(0), &[1_500]).loaded.placed_faults().remove(0);
    assert_eq!((earlier.from, earlier.length), (at(1_500), Some(Span::from_secs(16))));
}

#[test]
fn the_lease_has_a_handle() {
    assert!(render(open("timeline")).contains("data-handle=\"lease 0\""));
    let longer = edited(&open("timeline"), &[Edit::Move(DragHandle::Whole(Item::Lease), at(30_000))]);
    assert_eq!((longer.loaded.as_run.lock.ttl, longer.selected), (Span::from_secs(30), Some(Item::Lease)));
    assert!(headline(&longer).starts_with("No damage"));
}

#[test]
fn a_fault_without_effect_can_be_moved_back() {
    for to in [0, 6_000, 60_000] {
        let away = edited(&open("timeline"), &[Edit::Move(DragHandle::Whole(PAUSE), at(to))]);
        assert!(to == 0 || away.loaded.placed_faults()[0].no_effect.is_some(), "{to}");
        assert!(render(away.clone()).contains("data-handle=\"fault 0\""), "{to}");
        let back = edited(&away, &[Edit::Move(DragHandle::Whole(PAUSE), at(2_500))]);
        assert_eq!(headline(&back), "Data corrupted: 1 item was oversold");
    }
}

#[test]
fn a_moved_fault_keeps_its_trigger_and_a_late_message_goes_to_another_message() {
    let moved = edited(&with_run("expiry/gc-pause", "token-lua"), &[Edit::Move(DragHandle::Whole(PAUSE), at(1_000))]);
    assert!(moved.loaded.text.contains("at    = \"A.acquired + 1s\""), "{}", moved.loaded.text);
    let late = what_if(&open("timeline"), NewFault::Delay);
    assert!(late.loaded.text.contains("A.write-sent"), "{}", late.loaded.text);
    assert!(edited(&late, &[Edit::Nudge(DragHandle::Whole(PAUSE), 1)]).loaded.text.contains("A.release-sent"));
}

#[test]
fn clients_can_be_added_moved_and_removed_down_to_the_last() {
    let third = Item::Client(ClientId(2));
    let state = edited(&open("timeline"), &[Edit::AddClient, Edit::Move(DragHandle::Whole(third), at(11_600))]);
    assert_eq!(state.loaded.position(DragHandle::Whole(third)), Some(at(11_600)));
    let last = edited(&state, &[Edit::Remove(Item::Client(A)); 4]).loaded.as_run.clone();
    assert_eq!((&*last.clients[0].name, last.clients.len(), last.faults.len()), ("C", 1, 0));
}

#[test]
fn a_bar_offers_the_faults_of_its_lane() {
    let state = open("timeline");
    let target = PointerTarget::Element(Element::Bar(0));
    let html = render(state.apply(Action::Pin(Some(Selection { timeline_index: 0, target, x: 0, y: 80 }))));
    assert!(html.contains("data-add-fault=\"pause\"") && !html.contains("data-add-fault=\"failover\""));
}

#[test]
fn the_classic_failures_can_be_built_and_fixed() {
    let mut table = String::new();
    for (lock, fault) in [
        ("setnx-del", NewFault::Crash),
        ("setnx-expire", NewFault::LateRelease),
        ("set-nx-ex", NewFault::Delay),
        ("token-lua", NewFault::SlowWork),
        ("watchdog", NewFault::Pause),
        ("token-lua", NewFault::Failover),
        ("redlock", NewFault::ClockJump),
    ] {
        let broken = what_if(&open("timeline").apply(Action::Choose(Chosen::Lock(lock.into()))), fault);
        let fixed = edited(&broken, &[Edit::Fix]);
        assert_eq!((&fixed.compared, fixed.shows_fix), (&vec![broken.loaded.clone()], true), "{lock}");
        assert!(fixed.offers_search() && render(fixed.clone()).contains("Before the fix"), "{lock}");
        assert!(fixed.apply(Action::Undo).compared.is_empty());
        let reset = fixed.apply(Action::Reset);
        assert_eq!((&reset.error, reset.loaded.is_changed), (&None, false), "{lock}");
        table += &format!("{lock}: {}\n  {}\n", headline(&broken), headline(&fixed));
    }
    expect![[r#"
        setnx-del: Lock stuck: A crashed while holding the lock, and the lock never expires
          No damage: B waited 9 s for the lock
        setnx-expire: Data corrupted: 1 item was oversold
          No damage: C was turned away with "sold out"
        set-nx-ex: Data corrupted: 1 item was oversold
          No damage: A and B both held the lock, but each update checked and changed the value in one step
        token-lua: Data corrupted: 1 item was oversold
          No damage: B was turned away with "sold out"
        watchdog: Data corrupted: 1 item was oversold
          No damage: A and B both held the lock, but each update checked and changed the value in one step
        token-lua: Data corrupted: 1 item was oversold
          No damage: A and B both held the lock, but each update checked and changed the value in one step
        redlock: Data corrupted: 1 item was oversold
          No damage: A and B both held the lock, but each update checked and changed the value in one step
    "#]]
    .assert_eq(&table);
}

#[test]
fn every_check_can_follow_every_other() {
    let checks = [Guard::Fencing, Guard::Version, Guard::Owner].map(Protection::Guard);
    let checks = [&checks[..], &[Protection::Atomic, Protection::NOTHING]].concat();
    let checks = Vec::from_iter(checks.into_iter().map(Check::Store).chain([Check::Lock]));
    for (first, second) in checks.iter().flat_map(|first| checks.iter().map(move |second| (*first, *second))) {
        let state = with_check(&with_check(&open("timeline"), first), second);
        assert_eq!(state.loaded.check(), Some(second), "after {first:?}");
        assert_eq!(
            headline(&state).starts_with("Data corrupted"),
            second == Check::Store(Protection::NOTHING),
            "{second:?}"
        );
    }
}

#[test]
fn the_code_panel_has_the_program_with_its_read_and_write() {
    let program = |state: State| {
        let html = render(state);
        let panel = html.split("card programs").nth(1).and_then(|rest| rest.split("</section>").next()).unwrap();
        let lines =
            panel.split("<code").skip(1).map(|line| text_of(&format!("<{}", line.split("</code>").next().unwrap())));
        lines.collect::<Vec<_>>().join("\n").replace("&gt;", ">").replace("&lt;", "<")
    };
    assert!(!render(open("timeline")).contains("lock-source"));
    let checks =
        [Protection::NOTHING, Protection::Guard(Guard::Fencing), Protection::Guard(Guard::Version), Protection::Atomic];
    let listings = checks.map(|check| program(with_check(&open("timeline"), Check::Store(check))));
    expect![[r#"
        SET lock my_id NX PX 10000
        n = read_stock()
        if n > 0: write_stock(n - 1)
        unlock(my_id)

        t = lock()
        n = read_stock(fence = t)
        if n > 0: write_stock(n - 1, if_fence <= t)
        unlock(my_id)

        SET lock my_id NX PX 10000
        n, v = read_stock()
        if n > 0: write_stock(n - 1, if_unchanged = v)
        unlock(my_id)

        SET lock my_id NX PX 10000
        n = read_stock()
        UPDATE SET stock = stock - 1
            WHERE stock > 0
        unlock(my_id)"#]]
    .assert_eq(&listings.join("\n\n"));
}

#[test]
fn the_code_panel_keeps_a_steps_lease_and_a_keys_placeholder() {
    let code = |lock: &str, step: &str| {
        let client = |name| format!("{{ name = '{name}', steps = ['{step}', 'read', 'write', 'unlock'] }}");
        let text = format!("title = 'T'\nlock = {{ {lock} }}\nclient = [{}, {}]", client("A"), client("B"));
        text_of(&render(open("timeline").apply(Action::EditText(text))))
    };
    assert!(code("kind = 'v3'", "lock ttl=2s").contains("SET lock my_id NX EX 2"));
    assert!(code("kind = 'watchdog'", "lock', 'extend ttl=2s").contains("extend_lock(ttl = 2s)"));
    assert!(code("kind = 'v3', key = 'k:{client}'", "lock").contains("unlock(k:{client})"));
}

/// Draws any edit. Its fault or client may not exist.
fn random_edit(state: &State, choices: &mut Choices) -> Edit {
    let scenario = &state.loaded.as_run;
    let mut below = |count: usize| choices.choose(ChoiceKind::Order, count.max(1) as u32) as usize;
    let (fault, client) = (below(scenario.faults.len() + 1), ClientId(below(scenario.clients.len() + 1) as u16));
    let end = state.linear_end().unwrap_or(at(10_000));
    let time = Time(end.0 / 100 * below(130) as u64);
    let item = [Item::Fault(fault), Item::Client(client), Item::Lease][below(3)];
    let handle = [DragHandle::Whole(item), DragHandle::Start(fault), item.end()][below(3)];
    let (new, _) = NewFault::ALL[below(NewFault::ALL.len())];
    let victims = NewFault::Crash.victims(scenario);
    let victim = victims[below(victims.len())];
    let moments = state.loaded.moments(fault);
    let moment = moments.get(below(moments.len() + 1)).map(|(client, moment, _)| (*client, *moment));
    let edits = [
        Edit::AddFault(new, victim, time),
        Edit::AddFault(new, new.victims(scenario).first().copied().unwrap_or(victim), time),
        Edit::AddFault(NewFault::Crash, victim, time),
        Edit::AddClient,
        Edit::Move(handle, time),
        Edit::Move(handle, time),
        Edit::Nudge(handle, [-5, 5][below(2)]),
        Edit::Remove(item),
        Edit::SetVictim(fault, victim),
        Edit::SetMoment(fault, moment),
        Edit::Fix,
    ];
    edits[below(edits.len())]
}

#[test]
fn random_gestures_give_no_error_hide_no_fault_and_can_be_undone() {
    const GESTURES: usize = 8;
    let mut changes = 0;
    for (seed, name) in (0..).zip(MAIN_SCENARIOS) {
        let mut state = open("timeline").apply(Action::SelectScenario(name));
        let (mut choices, mut texts, mut edits) = (Choices::seeded(seed), vec![state.loaded.text.clone()], Vec::new());
        for _ in 0..GESTURES {
            edits.push(random_edit(&state, &mut choices));
            let next = state.apply(Action::Edit(*edits.last().unwrap())).apply(Action::EndDrag);
            let context = format!("{name}: {edits:?}\n{}", next.loaded.text);
            assert_eq!((&next.error, next.loaded.run().err()), (&None, None), "{context}");
            let faults = Scenario::parse(name, &next.loaded.text).expect(&context).faults.len();
            assert_eq!(render(next.clone()).matches("class=\"fault-handle").count(), faults, "{context}");
            if next.undo_history.current() > state.undo_history.current() {
                texts.push(next.loaded.text.clone());
                changes += 1;
            }
            state = next;
        }
        for text in texts.iter().rev() {
            assert_eq!(state.loaded.text, *text, "{name}: {edits:?}");
            state = state.apply(Action::Undo);
        }
    }
    assert!(changes > MAIN_SCENARIOS.len() * GESTURES / 2, "only {changes} gestures changed anything");
}

#[test]
fn the_handle_of_a_slow_third_party_is_on_the_lane_that_shows_it() {
    let state = open("timeline").apply(Action::SelectScenario("expiry/slow-api"));
    assert_eq!(state.loaded.placed_faults()[0].lane, LaneOwner::ThirdParty);
}

#[test]
fn a_changed_example_loses_its_expectations_but_the_user_keeps_theirs() {
    let example = open("timeline");
    let own = example.apply(Action::EditText(example.editor_text().replace(", \"no-oversell\"", "")));
    for edit in [Edit::Fix, Edit::AddClient] {
        assert!(!example.apply(Action::Edit(edit)).loaded.text.contains("[expect"), "{edit:?}");
    }
    let answer = FormEdit::Answer(Answer::Ttl(crate::form::seconds(30)));
    let reviewed = example.apply(Action::Design(DesignAction::ReviewRun));
    assert!(!crate::form::edit(&reviewed, answer).design_file().text().contains("[expect"));
    assert!(own.apply(Action::Edit(Edit::AddClient)).loaded.text.contains("[expect.token-lua]"));
}

#[test]
fn every_control_means_the_same_work() {
    let steps = |work: &str| format!("['20s', 'lock', 'read', '{work}', 'write', 'unlock', '30s', 'call']");
    let with_work = |work: &str| crate::with_setting(&open("timeline"), &format!("A.steps={}", steps(work)));
    let steps_of = |state: &State| state.loaded.as_run.clients[0].steps.clone();
    let (state, wanted) = (with_work("2s"), steps_of(&with_work("17s")));
    assert_eq!(steps_of(&crate::with_setting(&state, "work=17s")), wanted);
    let state = state.apply(Action::Edit(Edit::Remove(Item::Fault(0))));
    assert_eq!(steps_of(&what_if(&state, NewFault::SlowWork)), wanted);
    let drag = Edit::Move(DragHandle::Work(A), Time(37_000_000));
    assert_eq!(steps_of(&state.apply(Action::Edit(drag))), wanted);
    let answer = FormEdit::Answer(Answer::Work(crate::form::seconds(17)));
    assert_eq!(crate::form::edit(&state, answer).design_file().parse().unwrap().clients[0].steps, wanted);
}
