//! What a colleague has to write: the steps of a design, their SQL or Lua, and what to do on each answer.

use locklab_application::{Reaction, Redelivery, WorkerPlan};
use locklab_history::{Access, ClientStep, Guard, ResourceKind};
use locklab_i18n::{Text, tr};
use locklab_locks::LockSpec;
use locklab_resource::{CellSpec, KeyUse, ResourceStore, Template};
use locklab_scenario::step_names;
use locklab_servers::database::Engine;
use locklab_simulator::Plan;
use locklab_view::whole_diff;
use serde::Serialize;

use super::wording::paragraph;
use crate::System;

/// The code of a design.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct DesignCode {
    /// The statements that create its tables. Empty if it has none.
    pub schema: String,
    /// The program of each kind of client that updates the data.
    pub programs: Vec<Program>,
    /// What the placeholders stand for, and how other stores differ.
    pub notes: Text,
}

/// What some clients do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Program {
    /// Their names.
    pub clients: Vec<String>,
    /// Their steps, one on each line, as a diff from those in the file.
    pub diff: String,
    /// The steps that send a request.
    pub requests: Vec<RequestCode>,
    /// What to do if a request has no answer.
    pub on_timeout: Text,
}

/// One step that sends a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RequestCode {
    /// The step as a file has it.
    pub step: String,
    /// Its SQL or its Redis command. Empty for a call.
    pub code: String,
    /// What to do on each answer other than success.
    pub answers: Text,
}

impl DesignCode {
    /// Returns the code of `design`, which is `current` with some edits.
    pub(super) fn new(current: &System, design: &System) -> Option<DesignCode> {
        let old_plan = Plan::new(&current.scenario, &current.lock).ok()?;
        let plan = Plan::new(&design.scenario, &design.lock).ok()?;
        let mut programs: Vec<Program> = Vec::new();
        for (name, members) in design.scenario.client_groups() {
            let index = members.start;
            let (client, worker) = (&design.scenario.clients[index], &plan.clients[index].worker);
            let program = Program {
                clients: vec![name.to_owned()],
                diff: whole_diff(&listing(current, &old_plan, index), &listing(design, &plan, index)),
                requests: requests(design, worker, step_names(client, &design.scenario)),
                on_timeout: on_timeout(worker),
            };
            match programs.iter_mut().find(|known| known.is_like(&program)) {
                Some(known) => known.clients.extend(program.clients),
                None if program.is_changed() || design.writers().any(|writer| writer.name == client.name) => {
                    programs.push(program)
                }
                None => {}
            }
        }
        let is_used = |word: &str| programs.iter().flat_map(|it| &it.requests).any(|it| it.code.contains(word));
        let tables = plan.data.cells.iter().filter(|spec| spec.store != ResourceStore::Redis && is_used(&spec.table));
        let mut schema: Vec<String> = tables.map(Template::schema).collect();
        schema.dedup();
        Some(DesignCode { schema: schema.join("\n"), notes: notes(&plan, &is_used), programs })
    }
}

impl Program {
    /// Returns whether the steps differ from those in the file.
    pub fn is_changed(&self) -> bool {
        self.diff.lines().any(|line| !line.starts_with(' '))
    }

    fn is_like(&self, other: &Program) -> bool {
        (&self.diff, &self.requests, &self.on_timeout) == (&other.diff, &other.requests, &other.on_timeout)
    }
}

/// Returns a client's steps, each with the settings that belong to it, in the words of a scenario file.
fn listing(system: &System, plan: &Plan, index: usize) -> String {
    let (client, worker) = (&system.scenario.clients[index], &plan.clients[index].worker);
    let mut lines = Vec::new();
    for (index, name) in step_names(client, &system.scenario).into_iter().enumerate() {
        let mut settings = Vec::new();
        match (client.steps[index], worker.requests.of_step(index)) {
            (step, _) if step.slot().is_some() && system.lock.is_no_op() => continue,
            (ClientStep::Work(_), _) => {
                lines.push("work".to_owned());
                continue;
            }
            (ClientStep::Lock { .. }, _) => {
                settings.push(system.lock.name.to_string());
                let is_fixed = system.scenario.lock.extra.contains_key(LockSpec::EXPLICIT_LEASE);
                let key = if is_fixed { LockSpec::EXPLICIT_LEASE } else { "ttl" };
                settings.extend(system.lock.has_lease.then(|| format!("{key} = {}", system.ttl())));
            }
            (ClientStep::Call, _) if system.scenario.third_party.idempotency_key => {
                settings.push("idempotency_key".into())
            }
            (_, Some((Access::Read, spec))) if skips(worker, spec) => settings.push("skip_if_done".into()),
            (_, Some((access, spec))) if access.is_update() => {
                let guard = locklab_compare::Protection::from(spec.guard).name();
                settings.extend((spec.guard != Guard::None).then(|| format!("guard = {guard}")));
                settings.extend((spec.keys == KeyUse::Idempotent).then(|| "idempotency_key".into()));
            }
            _ => {}
        }
        lines.push(if settings.is_empty() { name } else { format!("{name} ({})", settings.join(", ")) });
    }
    lines.extend(client.redelivery.map(|redelivery| format!("(redeliver_after = {})", redelivery.after)));
    lines.iter().map(|line| format!(" {line}\n")).collect()
}

fn requests(design: &System, worker: &WorkerPlan, names: Vec<String>) -> Vec<RequestCode> {
    let mut requests = Vec::new();
    let mut in_transaction = worker.transaction_holds_lock;
    for (index, step) in names.into_iter().enumerate() {
        if matches!(worker.steps[index], ClientStep::Lock { .. }) && design.takes_lock() {
            requests.extend(lock_code(design, worker, &step));
        }
        let Some((access, spec)) = worker.requests.of_step(index) else { continue };
        let for_update = matches!(worker.steps[index], ClientStep::Read { for_update: true, .. });
        let template = Template {
            spec,
            access,
            for_update,
            in_transaction: in_transaction && spec.store == ResourceStore::Database,
        };
        let (code, answers) = match access {
            Access::Call => (String::new(), paragraph([call_answers(design), on_refusal(&worker.steps[..index])])),
            Access::Read => (template.code(), read_answers(worker, spec)),
            Access::Write | Access::Replace | Access::Atomic => (template.code(), update_answers(worker, template)),
            Access::Begin | Access::Commit | Access::Rollback => {
                in_transaction = access == Access::Begin;
                (template.code(), if in_transaction { begin_answers(worker) } else { Text::default() })
            }
        };
        requests.push(RequestCode { step, code, answers });
    }
    requests
}

/// Returns the commands of a lock that is new, or that is the transaction of the other steps.
fn lock_code(design: &System, worker: &WorkerPlan, step: &str) -> Option<RequestCode> {
    let (code, answers) = if worker.transaction_holds_lock {
        let lines = design
            .lock
            .source
            .lines()
            .map(|line| line.split('#').flat_map(|code| code.split(" -> ")).next().unwrap_or(line).trim_end());
        let code = lines.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
        (code, tr!("Run the other statements in this same transaction, on this connection. The release commits them."))
    } else if design.changes_lock() {
        (String::new(), tr!("`locklab explain {lock}` has the commands of this lock.", lock = design.lock.name))
    } else {
        return None;
    };
    Some(RequestCode { step: step.to_owned(), code, answers })
}

fn begin_answers(worker: &WorkerPlan) -> Text {
    match worker.on_write_rejected {
        Reaction::Retry => {
            tr!("If the database reports a deadlock: stop, and start again. One order of rows avoids that.")
        }
        _ => tr!("If the database reports a deadlock: stop, and report that. One order of rows avoids that."),
    }
}

fn skips(worker: &WorkerPlan, spec: &CellSpec) -> bool {
    worker.skip_if_done && spec.kind == ResourceKind::Job
}

fn call_answers(design: &System) -> Text {
    if design.scenario.third_party.idempotency_key {
        tr!("Send the operation's id as the idempotency key, the same each time. \"Already done\" is a success.")
    } else {
        tr!("It has no idempotency key, so every call takes effect.")
    }
}

fn on_refusal(earlier: &[ClientStep]) -> Text {
    if earlier.iter().any(|step| step.is_write()) {
        tr!("A refusal, such as a declined card, is not modelled. After one, undo the earlier steps, only once.")
    } else {
        Text::default()
    }
}

fn read_answers(worker: &WorkerPlan, spec: &CellSpec) -> Text {
    let mut answers = Vec::new();
    if spec.guard == Guard::Fencing && spec.fence_reads {
        answers.push(on_rejection(worker, spec, unmatched(spec, "rejected")));
    }
    if skips(worker, spec) {
        answers.push(tr!("If the key is there, the job is done: stop, and report success."));
    }
    answers.extend((spec.kind == ResourceKind::Stock).then(|| match spec.keys {
        KeyUse::Idempotent => tr!("If the value is 0 and the key is not there: stop, and report \"sold out\"."),
        _ => tr!("If the value is 0: stop, and report \"sold out\"."),
    }));
    paragraph(answers)
}

fn update_answers(worker: &WorkerPlan, Template { spec, access, in_transaction, .. }: Template) -> Text {
    let is_sql = spec.store != ResourceStore::Redis;
    let mut answers = Vec::new();
    match spec.keys {
        KeyUse::Idempotent if is_sql => {
            answers.push(tr!("If the INSERT adds no row, this was done before: skip only the UPDATE, and go on."))
        }
        KeyUse::Idempotent => answers.push(tr!("If the reply is `repeated`, this was done before: go on.")),
        KeyUse::Unique if is_sql => answers.push(on_rejection(worker, spec, tr!("the INSERT adds no row"))),
        KeyUse::Unique => answers.push(on_rejection(worker, spec, unmatched(spec, "rejected"))),
        KeyUse::Ignored | KeyUse::Recorded => {}
    }
    let can_sell_out = access == Access::Atomic && spec.kind == ResourceKind::Stock;
    if access == Access::Atomic && spec.kind == ResourceKind::Ledger {
        answers.push(tr!(
            "A check for sufficient funds is not modelled. Make it part of this update: `value + :amount >= 0`."
        ));
    }
    let can_be_rejected = match spec.guard {
        Guard::Version | Guard::Timestamp => access == Access::Write,
        Guard::Fencing | Guard::StateMachine => true,
        Guard::None | Guard::UniqueKey => false,
    };
    if can_sell_out {
        answers.push(tr!("If {answer}: stop, and report \"sold out\".", answer = unmatched(spec, "sold-out")));
    }
    answers.extend(can_be_rejected.then(|| on_rejection(worker, spec, unmatched(spec, "rejected"))));
    if is_sql && spec.keys != KeyUse::Ignored && (can_sell_out || can_be_rejected) {
        answers.push(match in_transaction {
            true => tr!("In that case first delete the key that you inserted."),
            false => tr!("In that case roll back first, so that the key is not kept."),
        });
    }
    paragraph(answers)
}

/// Says how a client learns that its request changed nothing. A script says why, with `reply`.
fn unmatched(spec: &CellSpec, reply: &str) -> Text {
    if spec.store == ResourceStore::Redis {
        tr!("the reply is `{reply}`", reply)
    } else {
        tr!("the UPDATE matches no row")
    }
}

fn on_rejection(worker: &WorkerPlan, spec: &CellSpec, answer: Text) -> Text {
    match worker.on_write_rejected {
        Reaction::Retry
            if worker.steps.contains(&ClientStep::Begin) && matches!(spec.guard, Guard::Version | Guard::Timestamp) =>
        {
            tr!("If {answer}, another client came first: roll back, begin again, and redo the work.", answer)
        }
        Reaction::Retry if matches!(spec.guard, Guard::Version | Guard::Timestamp) => {
            tr!("If {answer}, another client came first: read again, and redo the work.", answer)
        }
        Reaction::Retry | Reaction::Stop | Reaction::Unlock => {
            tr!("If {answer}, another client came first: stop, and report that.", answer)
        }
        Reaction::Continue => tr!("If {answer}, another client came first: go on.", answer),
    }
}

fn on_timeout(worker: &WorkerPlan) -> Text {
    let reaction = match (worker.on_resource_timeout, worker.redelivery) {
        (Reaction::Retry, _) => tr!("Send the same request again or, in a transaction, start again."),
        (Reaction::Continue, _) => tr!("Go on."),
        (Reaction::Stop | Reaction::Unlock, Some(_)) => tr!("Stop."),
        (Reaction::Stop | Reaction::Unlock, None) => {
            tr!("Stop, and report that the result is unknown. Do not repeat a write: it may have been applied.")
        }
    };
    let redelivery = worker.redelivery.map(|Redelivery { after, deliveries }| {
        tr!(
            "Keep the operation in a durable queue until it succeeds or is refused. If it stops earlier or its \
             process dies, run it again from the first step with the same id (tested: after {after}, up to \
             {deliveries} deliveries).",
            after,
            deliveries
        )
    });
    paragraph([reaction].into_iter().chain(redelivery))
}

/// `is_used` tells whether the code has a word.
fn notes(plan: &Plan, is_used: &dyn Fn(&str) -> bool) -> Text {
    let is_mysql = plan.data.engine == Engine::Mysql;
    let is_separate = plan.data.cells.iter().any(|spec| spec.store == ResourceStore::Separate && is_used(&spec.table));
    let notes = [
        (
            true,
            tr!("To stop is to skip the remaining steps, roll back any open transaction, and unlock if the steps do."),
        ),
        (is_used("BEGIN"), tr!("Give transactions an idle timeout, because a paused client keeps its row locks.")),
        (
            is_used("FROM locks"),
            tr!("Create `locks (name varchar(255) PRIMARY KEY)` with a row for each key first. No row means no lock."),
        ),
        (is_used(":version"), tr!("`:version` is the one that was read.")),
        (is_used(":token"), tr!("`:token` is the lock's fencing token.")),
        (
            is_used(":key") || is_used(":KEY"),
            tr!("The key names one update: the operation's id, such as an order number or a job's date, and the step."),
        ),
        (
            is_mysql,
            tr!("In MySQL, an id is a `varchar(255)`, and a transaction must begin again to read a newer value."),
        ),
        (is_mysql && is_used("ON CONFLICT"), tr!("Write `INSERT IGNORE` for `ON CONFLICT DO NOTHING`.")),
        (is_mysql && is_used("RETURNING"), tr!("Use the row count and a SELECT for `RETURNING`.")),
        (is_separate, tr!("The file has no `stored_in`, so the runs used a store that behaves like this SQL.")),
    ];
    paragraph(notes.into_iter().filter_map(|(applies, note)| applies.then_some(note)))
}
