//! The comparison on made-up runs: what it must report, and what it must leave out.

use proptest::prelude::*;

use super::*;
use crate::step::Key;
use crate::test_support::baseline;
use crate::trace::Answer;

/// The start of the first run: 2026-12-29 21:40:15.
const START: i64 = 1_798_580_415;

/// Parses these parts, with ` | ` between them:
///
/// - `name: columns; row; row` is a table whose first column is its primary key. `#name: ...` has no primary key.
/// - `key=value` is a Redis string, `key~value` one with a TTL, and `key[a,b]` a list.
/// - `POST /path key body` is an API call with an idempotency key, or with `-` for none.
/// - `A output` is an answer, and `state:line;line` the output of `state`.
fn contents(text: &str, time: i64) -> Contents {
    let mut contents = Contents { time, ..Contents::default() };
    for part in text.split(" | ").filter(|part| !part.is_empty()) {
        let (name, rest) = part.split_at(part.find([':', '=', '~', '[', ' ']).unwrap());
        let (marker, rest) = rest.split_at(1);
        let key = Key { database: 0, name: name.into() };
        match (name, marker) {
            ("A" | "B", _) => {
                let actor = if name == "A" { Actor::A } else { Actor::B };
                contents.answers[actor] = Some(Answer { status: 0, output: rest.into() });
            }
            ("state", _) => contents.state = Some(rest.replace(';', "\n")),
            (_, ":") => contents.tables.push(table(name, rest)),
            (_, " ") => {
                let [path, key, body] = Vec::from_iter(rest.split(' ').map(str::to_owned)).try_into().unwrap();
                let idempotency_key = Some(key).filter(|key| key != "-");
                contents.calls.push(ApiCall { method: name.into(), path, body, idempotency_key, ..ApiCall::default() });
            }
            (_, "[") => {
                let value = Stored::List(rest.trim_end_matches(']').split(',').map(str::to_owned).collect());
                contents.entries.push(RedisEntry { key, expires: false, value });
            }
            _ => contents.entries.push(RedisEntry { key, expires: marker == "~", value: Stored::Text(rest.into()) }),
        }
    }
    contents
}

fn table(name: &str, text: &str) -> TableRows {
    let mut lines = text.split(';').map(str::trim);
    let columns = lines.next().unwrap().split(' ').map(str::to_owned).collect();
    let mut rows: Vec<String> = lines.map(|row| row.replace(' ', "\t")).collect();
    rows.sort();
    let primary_key = if name.starts_with('#') { vec![] } else { vec![0] };
    TableRows { name: name.trim_start_matches('#').into(), columns, primary_key, rows }
}

/// Runs that start from the same contents, ten seconds apart.
struct Runs {
    comparison: Comparison,
    before: String,
    time: i64,
}

impl Runs {
    /// Adds four serial runs in alternating order, A first. Their outcomes cycle through `serial`.
    fn new(before: &str, serial: &[&str], ignore: &[&str]) -> Runs {
        let ignore: Vec<String> = ignore.iter().map(|entry| entry.to_string()).collect();
        let mut runs = Runs { comparison: Comparison::new(&ignore, false), before: before.into(), time: START };
        for (index, after) in serial.iter().cycle().take(4).enumerate() {
            let changes = runs.changes(after);
            runs.comparison.add_serial(Actor::BOTH[index % 2], changes);
        }
        runs
    }

    /// Returns the changes of one more run. In `after`, `NOW` stands for its time, and `LATER` for 30 days later.
    fn changes(&mut self, after: &str) -> Changes {
        self.time += 10;
        let [now, later] = [0, 30 * 86_400].map(|offset| (self.time + offset).to_string());
        let after = contents(&after.replace("NOW", &now).replace("LATER", &later), self.time + 1);
        self.comparison.changes(&contents(&self.before, self.time), &after)
    }

    fn differences(&mut self, after: &str) -> Vec<Difference> {
        let changes = self.changes(after);
        self.comparison.differences(&changes, &baseline("A GET n, A SET n"), &Secrets::default())
    }

    fn describe(&mut self, after: &str) -> Vec<String> {
        self.differences(after).iter().map(|difference| difference.description.english().to_owned()).collect()
    }

    fn scope(&self) -> ComparedScope {
        self.comparison.scope(&baseline("A GET n, A SET n"), &Secrets::default())
    }
}

fn describe(before: &str, serial: &[&str], found: &str) -> Vec<String> {
    Runs::new(before, serial, &[]).describe(found)
}

const NONE: [&str; 0] = [];

#[test]
fn extra_rows_come_first_and_text_is_not_shown() {
    let before = "orders: id | #stock: sku on_hand note; mug 10 -";
    let serial = "orders: id; 1 | #stock: sku on_hand note; mug 4 private";
    let expected = [
        "`orders`: 2 new rows, but 1 in either serial order",
        "`stock.on_hand`: 7, but 4 in either serial order",
        "`stock.note`: other text than in either serial order",
    ];
    assert_eq!(describe(before, &[serial], "orders: id; 1; 2 | #stock: sku on_hand note; mug 7 secret"), expected);
}

#[test]
fn a_value_that_only_one_side_changed_has_its_old_value() {
    assert_eq!(describe("t: id n; 1 5", &["t: id n; 1 5"], "t: id n; 1 6"), ["`t.n`: 6, but 5 in either serial order"]);
    assert_eq!(describe("n=5", &["n=7", "n=8"], "n=5"), ["`n`: 5, but 7 or 8 in a serial order"]);
}

#[test]
fn the_whole_outcome_must_be_that_of_one_order() {
    let serial = ["x=1 | y=1", "x=2 | y=2"];
    assert_eq!(describe("", &serial, "x=2 | y=2"), NONE);
    let mixed = "`y`: 2, but 1 after A and then B; in the other order, `x` differs";
    assert_eq!(describe("", &serial, "x=1 | y=2"), [mixed]);
}

#[test]
fn ids_may_swap_and_skip_but_not_repeat() {
    let run = |first: u32, second: u32, line: u32| {
        format!("orders: id who; {first} ann; {second} bob | #lines: order; {first}; {line} | order/{first}=x")
    };
    let serial = [run(1, 2, 2), run(3, 4, 4), run(5, 6, 6), run(7, 8, 8)];
    let mut runs = Runs::new("", &serial.each_ref().map(String::as_str), &[]);
    assert_eq!(runs.describe(&run(12, 10, 10)), NONE);
    assert!(runs.describe(&run(12, 10, 12))[0].starts_with("`lines.order`: a value that occurs 2 times, but a"));
}

#[test]
fn noise_hides_only_its_own_word_field_or_row() {
    let run = |token: &str, count: u32| {
        let json = format!(r#"{{"id":"{token}","n":{count}}}"#);
        format!("settings: name value; token {token}; count {count} | cart={json} | A {token} {count} left")
    };
    let serial = ["kqzw-abxy", "plmo-ertz", "aaaa-bbbb", "cccc-dddd"].map(|token| run(token, 2));
    let mut runs = Runs::new("settings: name value", &serial.each_ref().map(String::as_str), &[]);
    assert_eq!(runs.describe(&run("other-token", 2)), NONE);
    let names: Vec<String> = runs.differences(&run("other-token", 1)).into_iter().map(|it| it.name).collect();
    assert_eq!(names, ["settings.value", "cart.n", "answers"]);
}

#[test]
fn a_time_keeps_its_distance_from_the_run() {
    let mut runs = Runs::new("t: id seen until; 1 1600000000 0", &["t: id seen until; 1 NOW LATER"], &[]);
    assert_eq!(runs.describe("t: id seen until; 1 NOW LATER"), NONE);
    assert_eq!(runs.describe("t: id seen until; 1 NOW NOW"), ["`t.until`: now, but now+30d in either serial order"]);
    assert_eq!(Vec::from_iter(&runs.scope().left_out[&Reason::Time]), ["t.seen", "t.until"]);
}

#[test]
fn a_key_with_a_ttl_may_be_missing_but_not_stale() {
    let mut runs = Runs::new("", &["n=2", "n=2 | cache~2"], &[]);
    assert_eq!(runs.describe("n=2"), NONE);
    assert_eq!(runs.describe("n=2 | cache~2 | other~1"), NONE);
    assert_eq!(runs.describe("n=2 | cache~1"), ["`cache`: 1, but 2 in either serial order"]);
    assert_eq!(describe("", &["hits~2"], "hits=2"), ["`hits`: no TTL, but a TTL in either serial order"]);
    assert_eq!(
        describe("session~1", &[""], "session~2"),
        ["`session`: the key exists, but not in either serial order"]
    );
    assert_eq!(describe("", &["ann~1", "bob~1"], "ann~1 | bob~1").len(), 1);
}

#[test]
fn calls_with_one_idempotency_key_count_once() {
    let mut runs = Runs::new("", &["POST /charges k 9"], &[]);
    assert_eq!(runs.describe("POST /charges k 9 | POST /charges k 9"), NONE);
    let twice = "`POST /charges`: 2 calls, but 1 in either serial order";
    assert_eq!(runs.describe("POST /charges k 9 | POST /charges - 9"), [twice]);
}

#[test]
fn a_list_has_its_length_and_its_order() {
    assert_eq!(describe("", &["log[a,b]"], "log[a]"), ["`log`: 1 item, but 2 in either serial order"]);
    assert!(describe("", &["log[a,b]"], "log[b,a]")[0].contains("in another order"));
}

#[test]
fn the_name_of_each_difference_accepts_it() {
    let (serial, found) = ("t: id n; 1 2 | u: id | k1=2 | A ok", "t: id n; 1 1 | u: id; 1 | k1=1 | POST /a - 1 | A no");
    let names: Vec<String> = Runs::new("", &[serial], &[]).differences(found).into_iter().map(|it| it.name).collect();
    assert_eq!(names, ["u", "POST /a", "t.n", "k1", "answers"]);
    for ignore in [names.iter().map(String::as_str).collect(), vec!["u", "/a", "t", "k*", "answers", "typo"]] {
        let mut runs = Runs::new("", &[serial], &ignore);
        assert_eq!(runs.describe(found), NONE);
        assert_eq!(runs.scope().unmatched, ignore[5..]);
    }
}

#[test]
fn state_has_a_diff_without_its_noise() {
    let serial = ["state:id 11;a;2", "state:id 12;a;2", "state:id 13;a;2", "state:id 14;a;2"];
    let difference = &Runs::new("", &serial, &[]).differences("state:id 15;a;1")[0];
    assert_eq!(difference.diff.as_deref(), Some("@@ -2,2 +2,2 @@\n a\n-2\n+1\n"));
}

#[test]
fn a_random_number_that_the_requests_build_on_rules_out_a_pass() {
    assert_eq!(Runs::new("n=0", &["n=17", "n=9", "n=4", "n=30"], &[]).scope().blurred, ["n"]);
    assert_eq!(Runs::new("m=0", &["m=17", "m=9", "m=4", "m=30"], &[]).scope().blurred, NONE);
}

#[test]
fn a_counter_is_a_generator_only_if_names_follow_it() {
    for (after_skip, is_noise) in [("next=102 | order/101=a | order/102=b", true), ("next=102 | order/1=a", false)] {
        let mut runs = Runs::new("", &["next=2 | order/1=a | order/2=b"], &[]);
        let skipped = "next=3 | order/1=a | order/3=b";
        let differences = runs.differences(skipped);
        for experiment in runs.comparison.experiments(&differences, &baseline("A INCR next")) {
            if matches!(experiment.skips, Some(Generator::Counter(_))) {
                let changes = runs.changes(after_skip);
                runs.comparison.record(&experiment, changes);
            }
        }
        assert_eq!(runs.describe(skipped).is_empty(), is_noise);
    }
}

#[test]
fn an_id_is_still_one_after_its_sequence_has_been_restored() {
    let run = |id: u32, other: u32| format!("#lines: order; {id}; {other}");
    let mut runs = Runs::new("", &[&run(1, 2)], &[]);
    for (index, id) in [101, 101, 1, 1].into_iter().enumerate() {
        let changes = runs.changes(&run(id, id + 1));
        runs.comparison.add_serial(Actor::BOTH[index % 2], changes);
    }
    assert_eq!((runs.describe(&run(3, 1)).len(), runs.describe(&run(2, 2)).len()), (0, 1));
}

#[test]
fn a_token_keeps_its_number_and_its_copies() {
    let token = |run: u64| format!("{:016x}", run.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let run = |own: u64, copy: u64, count: u32| {
        format!("x={} | y={} | z={}-{count}", token(own), token(copy), token(own + 9))
    };
    let serial = [1, 2, 3, 4].map(|own| run(own, own, 2));
    let mut runs = Runs::new("", &serial.each_ref().map(String::as_str), &[]);
    assert_eq!([run(5, 5, 2), run(5, 6, 2), run(5, 5, 1)].map(|found| runs.describe(&found).len()), [0, 2, 1]);
}

#[test]
fn an_encoded_value_with_a_time_in_it_rules_out_a_pass() {
    let serial = [1, 2, 3, 4].map(|run| format!("n=eyJuIjogMiwgImF0IjogMTc5ODU4MD{run}"));
    assert_eq!(Runs::new("", &serial.each_ref().map(String::as_str), &[]).scope().blurred, ["n"]);
}

#[test]
fn replaced_encoded_data_rules_out_a_pass_beside_a_compared_value() {
    let serial = [1, 2, 3, 4].map(|run| format!(r#"n={{"data":"eyJuIjogMiwgImF0IjogMTc5ODU4MD{run}","flag":1}}"#));
    let serial = serial.each_ref().map(String::as_str);
    assert_eq!(Runs::new(r#"n={"data":"e30","flag":0}"#, &serial, &[]).scope().blurred, ["n.data"]);
    assert_eq!(Runs::new("", &serial, &[]).scope().blurred, ["n.data"]);
}

#[test]
fn a_token_with_a_fixed_prefix_or_a_counter_may_not_repeat() {
    for (prefix, suffix) in [("eyJhbGciOiJIUzI1NiJ9", ""), ("", "-1")] {
        let token = |seed: u64| format!("{prefix}{:016x}{suffix}", seed.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let run = |first, second| format!("#tickets: token; {}; {}", token(first), token(second));
        let serial = [run(1, 2), run(3, 4), run(5, 6), run(7, 8)];
        let mut runs = Runs::new("", &serial.each_ref().map(String::as_str), &[]);
        assert_eq!(runs.describe(&run(9, 10)), NONE);
        assert_ne!(runs.describe(&run(11, 11)), NONE);
    }
}

/// Writes orders of these amounts and a stock, with generated ids, times and tokens that depend on `run`.
fn shop(run: u64, amounts: &[u8], stock: u8) -> String {
    let token = |index: usize| format!("{:016x}", (run * 31 + index as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let id = |index: usize| run * 10 + index as u64;
    let rows =
        amounts.iter().enumerate().map(|(index, amount)| format!("; {} {} NOW {amount}", id(index), token(index)));
    let keys = amounts.iter().enumerate().map(|(index, amount)| format!(" | receipt/{}={amount}", token(index)));
    let (rows, keys): (String, String) = (rows.collect(), keys.collect());
    format!("orders: id token at amount{rows} | stock: id n version; 1 {stock} {}{keys}", token(99))
}

proptest! {
    #[test]
    fn with_any_noise_an_outcome_passes_exactly_if_a_serial_order_has_its_data(
        outcomes in prop::array::uniform3((prop::collection::vec(1..3_u8, 1..3), 0..3_u8)),
    ) {
        let serial = [0, 1, 2, 3].map(|run: usize| shop(run as u64, &outcomes[run % 2].0, outcomes[run % 2].1));
        let mut runs = Runs::new("stock: id n version; 1 2 ffffffffffffffff", &serial.each_ref().map(String::as_str), &[]);
        let plain = |index: usize| (samples::sorted(&outcomes[index].0), outcomes[index].1);
        let is_serial = plain(2) == plain(0) || plain(2) == plain(1);
        prop_assert_eq!(runs.differences(&shop(7, &outcomes[2].0, outcomes[2].1)).is_empty(), is_serial);
    }
}
