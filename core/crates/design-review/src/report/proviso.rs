//! What "safe" rests on, where the file may describe less than the user's code does.

use locklab_checker::Action;
use locklab_edits::{Design, can_repeat, effect_steps};
use locklab_history::{ClientStep, Mode, UpdateRule};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_scenario::{ResourceSettings, SkippedRun};
use locklab_servers::database::Engine;

use super::unjudged;
use super::wording::data_name;
use crate::test_case::{Premise, never_plentiful};
use crate::{Assessment, DeliveryWindow};

/// A condition of the verdict "safe".
pub(crate) struct Proviso {
    /// What it is about, whatever the file calls its data.
    pub topic: &'static str,
    /// The size up to which the verdict holds, if it has one.
    pub margin: Option<u64>,
    /// The clause after "Safe if".
    pub clause: Text,
    /// How to change the file so that the review tests it.
    pub hint: Text,
}

/// Returns what follows "safe if", unless nothing does.
pub(super) fn conditions(assessment: &Assessment) -> Option<Text> {
    let clauses = provisos(assessment).into_iter().map(|proviso| proviso.clause);
    clauses.reduce(|left, right| tr!("{left}, and if {right}", left, right))
}

pub(crate) fn provisos(assessment: &Assessment) -> Vec<Proviso> {
    let read = outdated_input(assessment).or_else(|| read_before_atomic_update(assessment));
    let design = &assessment.design;
    let premises = assessment.failed_premises().into_iter().map(|premise| denial(premise, design));
    let of_file = [finite_deliveries(assessment), same_row(design), last_item(design), foreign_key(design)];
    premises.chain(read).chain(of_file.into_iter().flatten()).collect()
}

/// A test that assumes more than the file says has failed.
fn denial(premise: Premise, design: &Design) -> Proviso {
    match premise {
        Premise::Repeat => Proviso {
            topic: "repeat",
            margin: None,
            clause: tr!("no request arrives twice"),
            hint: tr!("If a request can arrive twice, say so with `count = 2` in its [[client]]."),
        },
        Premise::OtherKey => {
            let name = design.updated_resources().first().map_or("", |resource| &resource.cells[0]).to_owned();
            Proviso {
                topic: "other-key",
                margin: None,
                clause: tr!("the idempotency key is made from the id of `{name}`", name),
                hint: tr!(
                    "If your idempotency key is made from the data's id, say so with `operation = \"{operation}\"`. If not, add a [[client]] with another `operation`.",
                    operation = format!("action:{{{name}}}")
                ),
            }
        }
        Premise::OtherRows(status) => {
            let name = design.scenario.cell(status).map_or("", |(name, _)| name).to_owned();
            Proviso {
                topic: "other-rows",
                margin: None,
                clause: tr!("all requests that change `{name}` use the same rows", name),
                hint: tr!(
                    "If a different request can change `{name}`, add a [[client]] with another `operation`.",
                    name
                ),
            }
        }
        Premise::OtherOrder => Proviso {
            topic: "row-order",
            margin: None,
            clause: tr!("no two requests take the same rows in opposite orders"),
            hint: tr!(
                "If two can, add a [[client]] for the opposite order. If your code sorts by id, put `sort_keys = true` in [lock]."
            ),
        },
    }
}

/// Under some fault, a request has acted on a value that it only reads, and that had changed.
fn outdated_input(assessment: &Assessment) -> Option<Proviso> {
    let read = assessment.findings.iter().find_map(|finding| unjudged::in_names_of_file(finding, assessment))?;
    let name = if let Action::Keep(entry) = &read.action { entry } else { &read.cell };
    Some(Proviso {
        topic: "outdated-read",
        margin: None,
        clause: tr!("an outdated value of `{name}` does no harm", name),
        hint: read.hint(),
    })
}

/// `read counter, insert invoices, atomic counter` counts correctly, but may give two invoices one number. A read of a
/// stock, a status or a job only decides whether to go on, and the tests judge that.
fn read_before_atomic_update(assessment: &Assessment) -> Option<Proviso> {
    let Design { scenario, lock, .. } = &assessment.design;
    let is_value = |it: &ResourceSettings| {
        !it.kind.is_always_limited() && !it.kind.stands_for_work() && it.kind.update_rule() != UpdateRule::SetState
    };
    let may_overlap = !lock.is_transaction_scoped() || scenario.lock.keys.iter().any(|key| !key.is_literal());
    let steps =
        scenario.clients.iter().flat_map(|it| (0..it.steps.len()).map(move |index| (it.cell, &it.steps[index..])));
    let name = steps.filter(|_| may_overlap).find_map(|(own, steps)| {
        let [read @ ClientStep::Read { for_update: false, .. }, later @ ..] = steps else { return None };
        let (name, resource) = scenario.cell(read.cell(own)?)?;
        let is_atomic = matches!(later.iter().find(|it| it.cell(own) == read.cell(own))?, ClientStep::Atomic { .. });
        let may_use_value =
            |it: &ClientStep| matches!(it, ClientStep::Call(_) | ClientStep::Insert { .. } | ClientStep::Write { .. });
        (is_atomic && later.iter().any(may_use_value) && is_value(resource)).then_some(name)
    })?;
    Some(Proviso {
        topic: "value-of-read",
        margin: None,
        clause: tr!("nothing stores or sends the value that was read from `{name}`", name),
        hint: tr!(
            "If a step uses the value that was read from `{name}`, test that with `write` in the place of its `atomic`.",
            name
        ),
    })
}

/// No test leaves work undone by a fault that outlasts the queue. That needs no saying if such work may be lost.
fn finite_deliveries(assessment: &Assessment) -> Option<Proviso> {
    let (design, DeliveryWindow(time)) = (&assessment.design, assessment.runnable()?.window?);
    let may_lose_all = design.updated_resources().iter().all(|it| it.skipped_run == SkippedRun::Acceptable)
        && design.writers().all(|client| effect_steps(client).len() <= 1);
    (!may_lose_all).then(|| Proviso {
        topic: "deliveries",
        margin: Some(time.0),
        clause: tr!("no fault outlasts the queue's deliveries ({time})", time),
        hint: tr!("To get through a longer fault, raise `deliveries` or the time between them."),
    })
}

/// The tests never let one request's `sender` be another's `receiver`, unless those are cells of one resource.
fn same_row(design: &Design) -> Option<Proviso> {
    let mut rows = design.updated_resources();
    rows.retain(|resource| resource.kind.is_balance());
    let mut pairs =
        rows.iter().enumerate().flat_map(|(index, one)| rows[index + 1..].iter().map(move |other| (one, other)));
    let (one, other) = pairs.find(|(one, other)| {
        let is_child =
            |child: &ResourceSettings, parent: &ResourceSettings| child.belongs_to.contains(&parent.cells[0]);
        (one.kind, one.stored_in) == (other.kind, other.stored_in) && !is_child(one, other) && !is_child(other, one)
    })?;
    let (one, other) = (&one.cells[0], &other.cells[0]);
    Some(Proviso {
        topic: "same-row",
        margin: None,
        clause: tr!("no request's {other} is another's {one}", one, other),
        hint: tr!(
            "If `{one}` and `{other}` are rows of one table, make them one resource with `cells = [\"{one}\", \"{other}\"]`.",
            one,
            other
        ),
    })
}

/// For a foreign key, InnoDB share-locks the parent of each inserted row. Two transactions that have both inserted then
/// deadlock when they lock that parent. The model has no foreign keys.
fn foreign_key(Design { scenario, lock, .. }: &Design) -> Option<Proviso> {
    let in_mysql = |cell| scenario.cell(cell).filter(|(_, it)| it.engine == Engine::Mysql).map(|(name, _)| name);
    let (child, parent) = scenario.clients.iter().find_map(|client| {
        transactions(&client.steps, lock).find_map(|steps| {
            steps.iter().enumerate().find_map(|(index, step)| {
                let child = step.cell(client.cell).filter(|_| matches!(step, ClientStep::Insert { .. }))?;
                let parent = scenario.parent_of(child)?;
                let locks_parent = |step: &ClientStep| {
                    let locks_row = step.is_update() || matches!(step, ClientStep::Read { for_update: true, .. });
                    locks_row && step.cell(client.cell) == Some(parent)
                };
                // A lease can end early, and so does not count.
                let excludes_others = |step: &ClientStep| {
                    let ClientStep::Lock { slot, .. } = step else { return false };
                    let (key, mode) = client.locks[usize::from(*slot)];
                    let key = scenario.key_of(key, client);
                    let is_shared = key.placeholders().all(|it| scenario.cell_named(it.name()) == Some(parent));
                    lock.is_transaction_scoped() && mode == Mode::Exclusive && is_shared
                };
                let is_locked = steps[..index].iter().any(|it| locks_parent(it) || excludes_others(it));
                in_mysql(child).zip(in_mysql(parent)).filter(|_| !is_locked && steps[index..].iter().any(locks_parent))
            })
        })
    })?;
    Some(Proviso {
        topic: "foreign-key",
        margin: None,
        clause: tr!("`{child}` has no foreign key to `{parent}`", child, parent),
        hint: tr!(
            "With a foreign key, MySQL deadlocks if two transactions insert into `{child}` and then update `{parent}`. Put `read {parent} for-update` right after `begin`.",
            child,
            parent
        ),
    })
}

/// Iterates over the steps of each transaction, which `begin` or a lock of a transaction starts.
fn transactions<'a>(steps: &'a [ClientStep], lock: &'a LockSpec) -> impl Iterator<Item = &'a [ClientStep]> {
    let is_own = lock.is_transaction_scoped();
    let ends = move |it: &ClientStep| *it == ClientStep::Commit || (is_own && matches!(it, ClientStep::Unlock { .. }));
    let begins = move |it: &ClientStep| *it == ClientStep::Begin || (is_own && matches!(it, ClientStep::Lock { .. }));
    steps.split(ends).filter_map(move |steps| Some(&steps[steps.iter().position(begins)?..]))
}

/// Says how to test a larger stock, if the last item hides a repeated request.
pub fn last_item_hint(design: &Design) -> Option<Text> {
    last_item(design).map(|proviso| proviso.hint)
}

/// An empty stock refuses a repeated request that a larger one would serve twice.
fn last_item(design: &Design) -> Option<Proviso> {
    let may_repeat = design.writers().any(|client| can_repeat(client) || client.operation.is_some());
    let resource = never_plentiful(design).into_iter().find(|resource| may_repeat && !resource.idempotency_key)?;
    let (name, amount) = (data_name(resource), resource.initial.to_string());
    Some(Proviso {
        topic: "last-item",
        margin: resource.initial.try_into().ok(),
        clause: tr!("{name} never has more than {amount}", name, amount),
        hint: tr!("In the tests, {name} never had more than {amount}. To test more, raise `initial`.", name, amount),
    })
}
