//! The lines of a step that reads or updates a cell: its statements, and the client's reaction to each reply.

use std::collections::BTreeSet;

use locklab_application::{Reaction, Retry, StepRequest};
use locklab_guards::Style;
use locklab_history::{Access, CellId, ClientStep, ResourceKind};
use locklab_i18n::Text;
use locklab_resource::{Exchange, Exit, KeyUse, Meaning, ResourceStore, Template};

use super::client::Client;
use super::line::{Action, Branch, Condition, Line, Lines};

/// Adds the lines of a step.
pub(super) fn add(client: Client, step: usize, lines: &mut Lines) {
    let request = Request::new(client, step);
    let template = Template { uses_key: request.skips_if_done() || request.exempts_repeats(), ..request.template() };
    let exchanges = template.exchanges();
    for (position, Exchange { verb, text, exits, needs_found_rows }) in exchanges.iter().enumerate() {
        lines.push(step, Line::statement(verb, text));
        for exit in exits.iter().filter(|exit| request.must_handle(exit)) {
            let actions = request.reaction(exit, &exchanges[position + 1..], lines);
            let condition = Condition::Reply(exit.signal);
            lines.push(step, Line::Branch(Branch { condition, actions, needs_found_rows: *needs_found_rows }));
        }
    }
    if let Some((key, initial)) = template.stamp_default() {
        lines.push(step, Line::branch(Condition::Missing(key), vec![Action::Use(initial.to_string())]));
    }
    if request.skips_if_done() {
        lines.push(step, Line::branch(Condition::KeyFound, client.stop(step, Action::Succeed)));
    }
    if (template.access, template.spec.kind) == (Access::Read, ResourceKind::Cache) {
        lines.push(step, Line::branch(Condition::CacheHit, client.stop(step, Action::Succeed)));
    }
}

/// Adds the checks of limits that the client itself makes before a step.
pub(super) fn add_limit_checks(client: Client, step: usize, lines: &mut Lines) {
    for cell in BTreeSet::from_iter(client.settings().cells()) {
        let latest = steps_on(client, cell).take_while(|earlier| *earlier < step).last();
        if let Some(check) = latest.and_then(|latest| Request::new(client, latest).limit_check())
            && check.before == step
        {
            lines.push(step, Line::branch(check.condition, client.stop(step, Action::Refuse)));
        }
    }
}

/// A step that reads or updates a cell.
struct Request<'a> {
    client: Client<'a>,
    step: usize,
    sent: StepRequest,
    key_suffix: String,
}

struct LimitCheck {
    before: usize,
    condition: Condition,
}

impl<'a> Request<'a> {
    fn new(client: Client<'a>, step: usize) -> Request<'a> {
        let sent = client.worker().requests.of_step(step).expect("the step uses a cell");
        let mut key_suffix = sent.key_suffix();
        if client.side.shares_key_table(sent.cell) {
            key_suffix = format!(".{}{key_suffix}", client.side.spec(sent.cell).name);
        }
        Request { client, step, sent, key_suffix }
    }

    fn template(&self) -> Template<'_> {
        let Request { client, step, sent: StepRequest { access, cell, amount, to, .. }, .. } = *self;
        let (spec, steps) = (client.side.spec(cell), &client.worker().steps);
        let mut cells = client.settings().cells().chain(client.counterpart().settings().cells());
        let name = cells.any(|other| other != cell).then(|| client.side.plan.header.cell_name(cell));
        let next = self.later_steps().next().map(|next| steps[next]);
        Template {
            spec,
            access,
            amount,
            to,
            for_update: matches!(steps[step], ClientStep::Read { for_update: true, .. }),
            in_transaction: client.is_in_transaction(step) && spec.store == ResourceStore::Database,
            has_token: client.has_locked(step),
            uses_value: access == Access::Read || (self.was_read() && next.is_some_and(ClientStep::is_update)),
            uses_key: false,
            style: Style { dialect: client.side.dialect, cell: name, key_suffix: &self.key_suffix },
        }
    }

    fn later_steps(&self) -> impl Iterator<Item = usize> {
        steps_on(self.client, self.sent.cell).filter(|later| *later > self.step)
    }

    /// Returns whether this step or an earlier one reads the cell.
    fn was_read(&self) -> bool {
        steps_on(self.client, self.sent.cell).any(|it| it <= self.step && self.client.worker().steps[it].is_read())
    }

    fn skips_if_done(&self) -> bool {
        let is_job = self.client.side.spec(self.sent.cell).kind == ResourceKind::Job;
        self.sent.access == Access::Read && is_job && self.client.worker().skip_if_done
    }

    fn exempts_repeats(&self) -> bool {
        self.limit_check().is_some_and(|check| matches!(check.condition, Condition::TestWithoutKey(_)))
    }

    /// Returns the check of the value that the client knows after this step. In `read, call, write` it comes before the
    /// call, as nobody is charged for an empty stock. `read, atomic` has none, because that update checks for itself.
    fn limit_check(&self) -> Option<LimitCheck> {
        let steps = &self.client.worker().steps;
        let before = (self.step + 1..steps.len()).find(|later| steps[*later].is_effect())?;
        let update = Request::new(self.client, self.later_steps().find(|later| steps[*later].is_update())?);
        if !self.was_read() || (update.step == before && update.sent.access.checks_limit()) {
            return None;
        }
        let test = update.template().beyond_limit()?;
        let condition = match (self.sent.access, self.client.side.spec(self.sent.cell).keys) {
            (Access::Read, KeyUse::Idempotent) => Condition::TestWithoutKey(test),
            _ => Condition::Test(test),
        };
        Some(LimitCheck { before, condition })
    }

    /// An update need not look for a row that the client has read, unless other effects depend on it.
    fn must_handle(&self, exit: &Exit) -> bool {
        let steps = &self.client.worker().steps;
        let updates = steps.iter().filter(|step| step.is_update() && !matches!(step, ClientStep::Claim { .. }));
        let is_only_update = self.sent.access.is_update() && updates.count() == 1;
        let is_last_effect = !steps[self.step + 1..].iter().any(|step| step.is_effect());
        !(exit.meaning == Meaning::MissingRow && self.was_read() && is_only_update && is_last_effect)
    }

    /// Returns what the client does at an exit. `rest` is what the request has not sent yet.
    fn reaction(&self, exit: &Exit, rest: &[Exchange], lines: &Lines) -> Vec<Action> {
        let Request { client, step, .. } = *self;
        let next_step = rest.last().map_or(Action::GoOn, |last| Action::SkipPast(last.verb));
        let is_ignored = client.worker().on_write_rejected == Reaction::Continue;
        let mut actions = match exit.meaning {
            Meaning::Harmless => vec![Action::GoOn],
            Meaning::Repeated => vec![next_step],
            Meaning::Refused | Meaning::Rejected if is_ignored => vec![next_step],
            Meaning::Refused if self.sent.access == Access::Claim => client.stop(step, Action::GiveUp),
            Meaning::Refused => client.stop(step, Action::Refuse),
            Meaning::MissingRow => client.stop(step, Action::Fail),
            Meaning::Rejected => match Retry::new(client.worker(), step) {
                Some(retry) => client.retry(step, &retry, lines),
                None => client.stop(step, Action::GiveUp),
            },
        };
        if let Some(undo) = exit.undo.clone().filter(|_| actions[0] != Action::roll_back()) {
            let Template { spec, in_transaction, .. } = self.template();
            let may_be_foreign = in_transaction && spec.keys == KeyUse::Recorded;
            actions.insert(0, if may_be_foreign { Action::DeleteOwnKey(undo) } else { Action::Do(Text::same(undo)) });
        }
        actions
    }
}

fn steps_on(client: Client<'_>, cell: CellId) -> impl Iterator<Item = usize> {
    let settings = client.settings();
    (0..settings.steps.len()).filter(move |step| settings.steps[*step].cell(settings.cell) == Some(cell))
}
