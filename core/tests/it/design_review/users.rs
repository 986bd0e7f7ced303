//! Attacks the review of random designs with several cells: by renaming, and by files that spell out two users.
//!
//! Those files are written here, as text, and share no code with the review's own tests.

use locklab_core::checker::check;
use locklab_core::choices::Choices;
use locklab_core::design_review::{Condition, TestBed};
use locklab_core::scenario::Scenario;
use locklab_core::sweep::FailureMode;
use proptest::sample::{select, subsequence};
use proptest::test_runner::TestRunner;
use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Table, value};

use crate::design_review::search::{best_under, system};
use crate::support::pick;

/// A resource, and the ways to update each of its cells. Names are in capitals, so that they can be replaced.
type Data = (&'static str, &'static [&'static [&'static str]]);

const DATA: [Data; 5] = [
    ("name = 'ITEM', kind = 'stock', initial = 1", &[&["atomic ITEM", "read ITEM, WORK, write ITEM"]]),
    (
        "name = 'PURSE', kind = 'ledger', initial = 100, minimum = 0",
        &[&["atomic PURSE amount=-80", "read PURSE for-update, WORK, write PURSE amount=-80"]],
    ),
    ("name = 'SEATS', kind = 'rows', limit = 1", &[&["read SEATS, WORK, insert SEATS"]]),
    ("name = 'NOTE'", &[&["read NOTE, WORK, write NOTE", "read NOTE for-update, WORK, write NOTE"]]),
    (
        "cells = ['PAYER', 'PAYEE'], kind = 'ledger', initial = 100, minimum = 0",
        &[
            &["atomic PAYER amount=-60", "read PAYER, WORK, write PAYER amount=-60"],
            &["atomic PAYEE amount=60", "read PAYEE, WORK, write PAYEE amount=60"],
        ],
    ),
];

const PLAIN_NAMES: [(&str, &str); 9] = [
    ("ITEM", "item"),
    ("PURSE", "purse"),
    ("SEATS", "seats"),
    ("NOTE", "note"),
    ("PAYER", "payer"),
    ("PAYEE", "payee"),
    ("USER", "A"),
    ("ACTION", "purchase"),
    ("PREFIX", "lock"),
];

/// These suggest relations that the file does not state, and sort in another order.
const MISLEADING_NAMES: [(&str, &str); 9] = [
    ("ITEM", "order-1"),
    ("PURSE", "parent"),
    ("SEATS", "other-order-1"),
    ("NOTE", "job"),
    ("PAYER", "zoe"),
    ("PAYEE", "other-zoe"),
    ("USER", "rival"),
    ("ACTION", "order-1"),
    ("PREFIX", "order-1:rival"),
];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn renaming_changes_no_diagnosis() {
    let runner = &mut TestRunner::deterministic();
    let mut harmed = 0;
    for _ in 0..60 {
        let design = random_design(runner);
        let [plain, misleading] = [PLAIN_NAMES, MISLEADING_NAMES].map(|names| {
            let measured = TestBed::new(system(&named(&design, &names))).unwrap();
            [Condition::NoFault, Condition::Mode(FailureMode::CommandDelete)]
                .map(|condition| Vec::from_iter(measured.evaluate(condition).harms.into_keys()))
        });
        assert_eq!(plain, misleading, "{design}");
        harmed += usize::from(!plain[0].is_empty());
    }
    assert!((10..=50).contains(&harmed), "both answers must occur, but {harmed} of 60 designs were harmed");
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn a_pass_survives_two_users_who_share_any_one_cell() {
    let runner = &mut TestRunner::deterministic();
    let (mut passes, mut cured) = (0, 0);
    for _ in 0..28 {
        let original = named(&random_design(runner), &PLAIN_NAMES);
        let (best, does_pass) = best_under(&original, &[FailureMode::CommandDelete]);
        if does_pass {
            assert_eq!(harmful_file(&best.scenario), None, "the review of\n{}", original.to_toml());
            passes += 1;
            cured += usize::from(harmful_file(&original).is_some());
        }
    }
    assert!(passes >= 12 && cured >= 6, "the attack must be able to do harm: {passes} passes, {cured} cured");
}

/// Returns a file with two pieces of data, a transaction and perhaps a lock.
fn random_design(runner: &mut TestRunner) -> String {
    let data = pick(subsequence(&DATA[..], 2), runner);
    let updates = data.iter().flat_map(|(_, cells)| *cells).map(|ways| pick(select(*ways), runner));
    let body = Vec::from_iter(updates).join(", ").replace("WORK", "20ms");
    let cells = Vec::from_iter(PLAIN_NAMES.iter().map(|(name, _)| *name).filter(|name| body.contains(name)));
    let scopes = ["", ":{client}", ":{operation}"].map(str::to_owned).into_iter();
    let scope = pick(select(Vec::from_iter(scopes.chain(cells.iter().map(|cell| format!(":{{{cell}}}"))))), runner);
    let (lock, steps) = match pick(select(&["none", "advisory-xact", "advisory-xact"]), runner) {
        "none" => ("kind = 'none'".to_owned(), format!("begin, {body}, commit")),
        kind => (format!("kind = '{kind}', key = 'PREFIX{scope}'"), format!("begin, lock, {body}, commit")),
    };
    let mut resources = Vec::from_iter(data.iter().map(|(keys, _)| format!("{keys}, stored_in = 'postgresql'")));
    if pick(0..3, runner) == 0 {
        resources[1] += &format!(", belongs_to = '{}'", cells[0]);
    }
    format!(
        "title = 'Random'\nlock = {{ {lock} }}\nresource = [{{ {} }}]\n\
         client = [{{ name = 'USER', operation = 'ACTION:{{client}}', steps = ['{}'] }}]",
        resources.join(" }, { "),
        steps.replace(", ", "', '")
    )
}

fn named(design: &str, names: &[(&str, &str)]) -> Scenario {
    let text = names.iter().fold(design.to_owned(), |text, (old, new)| text.replace(old, new));
    Scenario::parse("random", &text).unwrap_or_else(|errors| panic!("{text}\n{errors:?}"))
}

/// Returns a file with two users of `design` whose run does harm, if there is one.
fn harmful_file(design: &Scenario) -> Option<String> {
    let roles = design
        .resources
        .iter()
        .flat_map(|it| it.cells.iter().flat_map(|one| it.cells.iter().map(move |other| (one, other))));
    let mut files =
        roles.flat_map(|(theirs, shared)| [0, 5, 25, 45].map(|start| two_users(design, theirs, shared, start)));
    files.find(|text| {
        let scenario = Scenario::parse("two-users", text).unwrap_or_else(|errors| panic!("{text}\n{errors:?}"));
        let run = locklab_core::simulator::run(&scenario, &scenario.lock.spec().unwrap(), Choices::defaults()).unwrap();
        !check(&run.history).harms(&run.history.header).is_empty()
    })
}

/// Adds a user who starts `start` ms later. Its cell `theirs` is the first user's `shared`, and so are the cells to
/// which those belong. For each other cell `x`, it has its own `x-2`.
fn two_users(design: &Scenario, theirs: &str, shared: &str, start: u32) -> String {
    let mut file: DocumentMut = design.to_toml().parse().unwrap();
    let mut common = vec![(theirs.to_owned(), shared.to_owned())];
    let mut child = theirs;
    while let Some(parent) = design
        .resources
        .iter()
        .find(|it| it.cells.iter().any(|cell| **cell == *child))
        .and_then(|it| it.belongs_to.first())
    {
        common.push((parent.to_string(), parent.to_string()));
        child = parent;
    }
    let for_second_user = |word: &str| match common.iter().find(|(own, _)| own == word) {
        Some((_, shared)) => shared.clone(),
        None if design.cells().any(|(name, _)| **name == *word) => format!("{word}-2"),
        None => word.to_owned(),
    };

    for (table, resource) in file["resource"].as_array_of_tables_mut().unwrap().iter_mut().zip(&design.resources) {
        table.retain(|key, _| !["name", "belongs_to"].contains(&key));
        table["cells"] = list(resource.cells.iter().flat_map(|name| [name.to_string(), format!("{name}-2")]));
    }
    // Both keys are written as the literal text that the server would get.
    let template = file["lock"].as_table_mut().unwrap().remove("key");
    let template = template.as_ref().and_then(Item::as_str).unwrap_or("lock");
    let key = |user: &str, cell: &dyn Fn(&str) -> String| {
        let parts = template.split(['{', '}']).enumerate();
        String::from_iter(parts.map(|(index, part)| match part {
            _ if index % 2 == 0 => part.to_owned(),
            "client" | "operation" => user.to_owned(),
            name => cell(name),
        }))
    };
    let mut keys = vec![key("first", &str::to_owned), key("second", &for_second_user)];
    let client: Table = file["client"].as_array_of_tables().unwrap().get(0).unwrap().clone();
    let user = |name: &str, key: &str, cell: &dyn Fn(&str) -> String| {
        let steps = client["steps"].as_array().unwrap().iter().map(|step| match step.as_str().unwrap() {
            verb @ ("lock" | "unlock") => format!("{verb} {key}"),
            step => Vec::from_iter(step.split(' ').map(cell)).join(" "),
        });
        let mut user = client.clone();
        (user["name"], user["operation"], user["steps"]) = (value(name), value(name), list(steps));
        user
    };
    let (first, mut second) = (user("first", &keys[0], &str::to_owned), user("second", &keys[1], &for_second_user));
    second["starts"] = value(format!("{start}ms"));
    keys.dedup();
    file["lock"]["keys"] = list(keys);
    file["client"] = Item::ArrayOfTables(ArrayOfTables::from_iter([first, second]));
    format!("{file}\n[network]\nlatency = '1ms'\n")
}

fn list(items: impl IntoIterator<Item = String>) -> Item {
    value(Array::from_iter(items))
}
