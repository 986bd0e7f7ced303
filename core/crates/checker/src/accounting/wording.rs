//! The accounting in the user's terms.

use locklab_history::{CellId, EffectId, Header, OperationId, ResourceKind};
use locklab_i18n::{Text, tr};

use super::{CellAccount, Completion, EffectAccount, OperationAccount};
use crate::{Property, Report};

/// How many cells, and how many operations with a problem, get a sentence of their own.
const MAX_LISTED: usize = 3;

impl Report {
    /// Returns the sums and what is wrong with them, such as "Balance: 201, but the deposits add up to 101. A's deposit
    /// was applied twice." Returns `None` if there is nothing to count.
    pub fn sum(&self, header: &Header) -> Option<Text> {
        let mut cells: Vec<&CellAccount> = self.accounting.cells.iter().collect();
        cells.retain(|account| account.updates > 0 || self.is_affected(account));
        if cells.len() > MAX_LISTED {
            cells.sort_by_cached_key(|account| !self.is_affected(account));
        }
        let sums = cells.into_iter().filter_map(|account| cell_sum(header, account)).take(MAX_LISTED);
        let losses = self.verdict(Property::NoLostUpdate).violations().iter();
        let erased = losses.filter(|loss| loss.effect.is_none()).filter_map(|loss| loss.cell);
        let mut problems = erased
            .map(|cell| erasure(header, &self.accounting.cells[usize::from(cell.0)]))
            .chain(self.accounting.operations.iter().flat_map(|operation| problems(header, operation)));
        let mut sentences: Vec<Text> = sums.chain(problems.by_ref().take(MAX_LISTED)).collect();
        if let n @ 1.. = problems.count() as u64 {
            sentences.push(tr!("There is {n} more problem." | "There are {n} more problems.", n));
        }
        sentences.into_iter().reduce(|text, next| tr!("{text} {next}", text, next))
    }

    /// Returns whether a cell is damaged or unreadable.
    fn is_affected(&self, account: &CellAccount) -> bool {
        let mut damage = self.violations.iter().filter(|violation| violation.property.is_accounted());
        account.stored.is_none() || damage.any(|violation| violation.cell == Some(account.cell))
    }
}

/// Names an effect, such as "A's deposit" or "job #2's call".
pub fn effect_name(header: &Header, id: EffectId) -> Text {
    let noun = noun(header, id);
    let name = header.operation_name(id.operation);
    match (id.operation, id.operation.number()) {
        (OperationId::Job { .. }, run) => tr!("{job} #{run}'s {noun}", job = name, run, noun),
        (_, 1) => tr!("{name}'s {noun}", name, noun),
        (_, number) => tr!("{name}'s {noun} no. {number}", name, noun, number),
    }
}

fn noun(header: &Header, id: EffectId) -> Text {
    let noun = id.step.cell.map_or_else(|| tr!("effect" => "call"), |cell| update_noun(header, id, cell));
    match id.step.ordinal {
        0 => noun,
        earlier => tr!("{noun} (part {number})", noun, number = u32::from(earlier) + 1),
    }
}

fn update_noun(header: &Header, id: EffectId, cell: CellId) -> Text {
    let effects = match id.operation {
        OperationId::Pass { client, .. } | OperationId::Named { client, .. } => {
            &header.clients[usize::from(client.0)].effects[..]
        }
        OperationId::Job { .. } => &[],
    };
    let amount = effects.iter().find(|effect| effect.step == id.step).map_or(0, |effect| effect.amount);
    match header.resource_of(cell).kind {
        ResourceKind::Job if id.step.is_claim => tr!("effect" => "claim"),
        ResourceKind::Rows => tr!("row in {cell}", cell = header.cell_name(cell)),
        ResourceKind::Status => tr!("change of {cell}", cell = header.cell_name(cell)),
        ResourceKind::Job => tr!("effect" => "record"),
        _ if header.cells().count() > 1 => tr!("update of {cell}", cell = header.cell_name(cell)),
        ResourceKind::Stock => tr!("effect" => "sale"),
        ResourceKind::Ledger if amount > 0 => tr!("effect" => "deposit"),
        ResourceKind::Ledger if amount < 0 => tr!("effect" => "withdrawal"),
        ResourceKind::Ledger | ResourceKind::Register | ResourceKind::Work | ResourceKind::Cache => {
            tr!("effect" => "update")
        }
    }
}

fn cell_sum(header: &Header, account: &CellAccount) -> Option<Text> {
    let resource = header.resource_of(account.cell);
    let is_only_cell = header.cells().count() == 1;
    let name = match resource.kind {
        ResourceKind::Stock if is_only_cell => tr!("Stock"),
        ResourceKind::Ledger if is_only_cell => tr!("Balance"),
        _ => Text::same(header.cell_name(account.cell)),
    };
    let Some(stored) = account.stored.as_deref() else {
        return Some(tr!("{name}: unknown, because its store could not be read at the end.", name));
    };
    if resource.kind == ResourceKind::Status && !stored.is_empty() {
        return Some(tr!(
            "{name}: {stored} (initially {initial}).",
            name,
            stored,
            initial = &*resource.initial_value()
        ));
    }
    let expected = account.expected?;
    let is_right = stored.parse() == Ok(expected);
    let mut effects = header.clients.iter().flat_map(|client| &client.effects);
    let has_only_deposits = is_only_cell && resource.initial == 0 && effects.all(|effect| effect.amount >= 0);
    let (initial, expected, n) = (resource.initial.to_string(), expected.to_string(), account.updates);
    Some(match resource.kind {
        ResourceKind::Register
        | ResourceKind::Job
        | ResourceKind::Status
        | ResourceKind::Work
        | ResourceKind::Cache => return None,
        ResourceKind::Rows => tr!("{name}: {n} row." | "{name}: {n} rows.", n = stored.parse::<u64>().ok()?, name),
        ResourceKind::Stock if is_right => {
            tr!("{name}: {stored} of {initial} left, and {n} sold.", name, stored, initial, n)
        }
        ResourceKind::Stock => tr!("{name}: {stored} of {initial} left, but {n} sold.", name, stored, initial, n),
        ResourceKind::Ledger if is_right && has_only_deposits => {
            tr!("{name}: {stored}, the sum of the deposits.", name, stored)
        }
        ResourceKind::Ledger if is_right => tr!("{name}: {stored} (initially {initial}).", name, stored, initial),
        ResourceKind::Ledger if has_only_deposits => {
            tr!("{name}: {stored}, but the deposits add up to {expected}.", name, stored, expected)
        }
        ResourceKind::Ledger => {
            tr!(
                "{name}: {stored}, but the initial {initial} and the updates add up to {expected}.",
                name,
                stored,
                initial,
                expected
            )
        }
    })
}

/// Describes a cell whose final value does not build on its initial value.
fn erasure(header: &Header, account: &CellAccount) -> Text {
    let cell = header.cell_name(account.cell);
    match account.outside_value.as_deref() {
        Some(value) => tr!("Something other than a client set {cell} to {value}.", cell, value),
        None => tr!("The store lost the initial value of {cell}.", cell),
    }
}

fn problems(header: &Header, operation: &OperationAccount) -> Vec<Text> {
    let mut problems: Vec<Text> =
        operation.effects.iter().filter_map(|effect| miscount(header, operation, effect)).collect();
    problems.extend(incompleteness(header, operation));
    problems
}

/// Describes an effect that is lost, or is there more than once.
fn miscount(header: &Header, operation: &OperationAccount, account: &EffectAccount) -> Option<Text> {
    let id = EffectId { operation: operation.id, step: account.step };
    let times = match account.count {
        _ if account.step.is_claim => return None,
        0 if account.is_acknowledged => return Some(tr!("{effect} was lost.", effect = effect_name(header, id))),
        0 if account.was_applied => {
            return Some(tr!(
                "{effect} was applied and is gone, but it had never been acknowledged.",
                effect = effect_name(header, id)
            ));
        }
        0 | 1 => return None,
        2 => tr!("twice"),
        n => tr!("{n} times", n),
    };
    Some(match (operation.id, account.step.cell, buyer(header, operation)) {
        (_, None, Some(name)) => tr!("{name} was charged {times}.", name, times),
        (_, None, None) => tr!("The third party accepted {effect} {times}.", effect = effect_name(header, id), times),
        (OperationId::Job { cell, run }, Some(target), _) if cell == target => {
            tr!("Run {run} of {job} was done {times}.", run, job = job_name(header, cell), times)
        }
        _ => tr!("{effect} was applied {times}.", effect = effect_name(header, id), times),
    })
}

/// Describes an operation that has only some of its effects.
fn incompleteness(header: &Header, operation: &OperationAccount) -> Option<Text> {
    let mut effects = operation.effects.iter().filter(|effect| !effect.step.is_claim);
    let missing_step = effects.find(|effect| !effect.has_happened())?.step;
    let done_step = operation.effects.iter().find(|effect| effect.has_happened())?.step;
    let done = effect_name(header, EffectId { operation: operation.id, step: done_step });
    let missing = noun(header, EffectId { operation: operation.id, step: missing_step });
    Some(match (operation.completion, buyer(header, operation), operation.id) {
        (Completion::Nothing | Completion::Complete, ..) => return None,
        (Completion::Unfinished, ..) => {
            tr!(
                "When the run ended, {done} had taken effect; whether its {missing} will follow is unknown.",
                done,
                missing
            )
        }
        (Completion::HalfDone, ..) if done_step.is_claim => {
            tr!("{done} is left without its {missing}, so somebody must look and clear it.", done, missing)
        }
        (Completion::HalfDone, Some(name), _) if done_step.cell.is_none() => {
            tr!("{name} was charged, but got no item.", name)
        }
        (Completion::HalfDone, Some(name), _) => tr!("{name} got an item, but was not charged.", name),
        (Completion::HalfDone, None, OperationId::Job { cell, run }) if done_step.cell == Some(cell) => tr!(
            "Run {run} of {job} is recorded as done, but its {missing} never took effect.",
            run,
            job = job_name(header, cell),
            missing
        ),
        (Completion::HalfDone, None, _) => tr!("{done} took effect, but its {missing} did not.", done, missing),
    })
}

fn job_name(header: &Header, cell: CellId) -> Text {
    if header.cells().count() == 1 { tr!("the job") } else { Text::same(header.cell_name(cell)) }
}

/// Returns the client's name if the operation is a purchase: one sale and one call, which is taken to be its charge.
fn buyer<'a>(header: &'a Header, operation: &OperationAccount) -> Option<&'a str> {
    let (OperationId::Pass { client, .. }, [first, second]) = (operation.id, &operation.effects[..]) else {
        return None;
    };
    let cell = first.step.cell.xor(second.step.cell)?;
    (header.resource_of(cell).kind == ResourceKind::Stock).then(|| header.clients[usize::from(client.0)].name.as_str())
}
