//! The placeholders of a lock key, which say which requests share it.

use locklab_core::checker::{Property, check};
use locklab_core::scenario::Scenario;
use locklab_core::simulator::Plan;

use crate::support;

const SHOP: &str = "
    title = 'Shop'
    lock = { kind = 'watchdog', KEY }
    resource = [{ name = 'stock', kind = 'stock', initial = 5 }, { cells = ['ann', 'bob'], kind = 'ledger' }]
    client = [
        { name = 'A', cell = 'ann', operation = 'order-1', steps = ['lock', 'atomic', 'atomic stock', 'unlock'] },
        { name = 'B', steps = ['lock', 'atomic bob', 'unlock'] },
    ]";

fn shop(key: &str) -> String {
    SHOP.replace("KEY", &format!("key = '{key}'"))
}

fn keys_of_clients(scenario: &Scenario) -> Vec<String> {
    let plan = Plan::new(scenario, &scenario.lock.spec().unwrap()).unwrap();
    plan.clients.iter().map(|client| plan.params[usize::from(client.worker.locks[0].0.0)].key.to_string()).collect()
}

fn error(text: &str) -> String {
    Scenario::parse("test", text).unwrap_err().render(locklab_core::i18n::Language::English)
}

#[test]
fn each_placeholder_is_expanded_and_survives_being_written() {
    for (key, expected) in [
        ("lock:order-1", ["lock:order-1", "lock:order-1"]),
        ("lock:{stock}", ["lock:stock", "lock:stock"]),
        ("lock:{cell}", ["lock:ann", "lock:bob"]),
        ("user:{client}", ["user:A", "user:B"]),
        ("{{shop}}:{operation}", ["{shop}:order-1", "{shop}:B"]),
        ("{{{cell}}}", ["{ann}", "{bob}"]),
    ] {
        let scenario = support::scenario("test", &shop(key));
        assert_eq!(keys_of_clients(&scenario), expected, "{key}");
        assert_eq!(Scenario::parse("test", &scenario.to_toml()), Ok(scenario), "{key}");
    }
}

#[test]
fn the_worker_that_gets_a_redelivery_has_the_key_of_its_client() {
    let text = shop("user:{client}").replace("name = 'B',", "name = 'B', visibility_timeout = '1s', deliveries = 2,");
    assert_eq!(keys_of_clients(&support::scenario("test", &text)), ["user:A", "user:B", "user:B"]);
}

#[test]
fn a_key_that_does_not_say_who_shares_it_is_an_error() {
    for (text, expected) in [
        (shop("user:{userId}"), "{stock}, {ann}, {bob}, {cell}, {client}, {operation}"),
        (shop("user:{userId}"), "`{{userId}}`"),
        (shop("user:{client"), "invalid key"),
        (shop("{cell}").replace("'atomic bob'", "'atomic bob', 'atomic stock'"), "no single cell"),
        (shop("{client}").replace("bob", "client"), "both a placeholder and a cell's name"),
        (shop("{operation}").replace("name = 'B',", "name = 'B', runs = 16,"), "too many runs"),
        (
            SHOP.replace("KEY", "keys = ['stock', '{stock}']")
                .replacen("'lock'", "'lock stock'", 1)
                .replacen("'lock'", "'lock {stock}'", 1)
                .replace(", 'unlock'", ""),
            "would have the same text",
        ),
        (shop("lock").replace("initial = 5", "belongs_to = 'shop'"), "ann, bob"),
        (shop("lock").replace("initial = 5", "belongs_to = ['ann', 'bob']"), "different lengths"),
    ] {
        assert!(error(&text).contains(expected), "{}", error(&text));
    }
}

#[test]
fn a_fault_can_name_a_key_as_the_file_writes_it() {
    for key in ["lock:{register}", "{{shop}}:lock"] {
        for fault in [format!("evict = '{key}'"), format!("command = 'DEL {key}'")] {
            let text = format!(
                "title = 'T'\nlock = {{ kind = 'token-lua', key = '{key}' }}\nclient = [{{ name = 'A', count = 2, work = '2s' }}]\n\
                 fault = [{{ {fault}, at = '1s' }}]"
            );
            let run = support::run(&support::scenario("test", &text), "token-lua");
            assert!(check(&run.history).verdict(Property::NoLostUpdate).is_violated(), "{fault}");
        }
    }
}

#[test]
fn sorted_keys_cannot_deadlock() {
    let opposite = "
        title = 'Transfers'
        time_limit = '1m'
        lock = { kind = 'watchdog', keys = ['{ann}', '{bob}'], sort_keys = SORTS }
        resource = { cells = ['ann', 'bob'], kind = 'ledger' }
        client = [
            { name = 'A', steps = ['lock {ann}', '1s', 'lock {bob}', 'atomic ann', 'unlock {bob}', 'unlock {ann}'] },
            { name = 'B', steps = ['lock {bob}', '1s', 'lock {ann}', 'atomic bob', 'unlock {ann}', 'unlock {bob}'] },
        ]";
    for sorts in [false, true] {
        let run = support::run(&support::scenario("test", &opposite.replace("SORTS", &sorts.to_string())), "watchdog");
        assert_eq!(check(&run.history).verdict(Property::NoDeadlock).is_violated(), !sorts);
    }
}

#[test]
fn a_key_may_be_called_like_a_mode() {
    for (step, is_shared) in [("shared", false), ("shared shared", true), ("exclusive", false)] {
        let text = format!(
            "title = 't'\nlock = {{ kind = 'redisson-read-write', keys = ['exclusive', 'shared'] }}\n\
             client = [{{ name = 'A', steps = ['lock {step}', 'read', 'unlock {step}'] }}]"
        );
        let scenario = support::scenario("test", &text);
        assert_eq!(keys_of_clients(&scenario), [step.split(' ').next().unwrap()]);
        assert_eq!(scenario.first_reader().is_some(), is_shared);
        assert_eq!(support::scenario("test", &scenario.to_toml()), scenario);
    }
}

#[test]
fn long_names_run_and_an_error_names_the_one_rule_that_is_broken() {
    let file = |key: &str, name: &str| {
        format!(
            "title = 't'\nlock = {{ kind = 'token-lua', key = \"{key}\" }}\nresource.name = 'r{name}'\n\
             client = [{{ name = '{name}', count = 2, work = '1s' }}]"
        )
    };
    let (key, name) = ("k".repeat(500), "N".repeat(99));
    let history = support::run(&support::scenario("test", &file(&key, &name)), "token-lua").history;
    assert_eq!(check(&history).violated().count(), 0);
    for (key, name, rule) in [
        (&*format!("{key}k"), "A", "allowed: 1 to 500 characters\n"),
        ("my lock", "A", "allowed: a key without spaces\n"),
        ("k", &*format!("{name}N"), "allowed: 1 to 100 characters\n"),
        ("k", "app.Job", "allowed: ASCII letters, digits, - and _\n"),
        ("k", "1st", "allowed: a name that begins with a letter\n"),
        (r"App\Jobs\Sync", "A", "use single quotes"),
        (r"App\tasks", "A", "use single quotes"),
        (r"App\users", "A", "use single quotes"),
    ] {
        let message = error(&file(key, name)) + "\n";
        assert!(message.contains(rule), "{message}");
    }
}
