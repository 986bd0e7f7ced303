//! Turns the steps of one client into lines.

use locklab_history::ClientStep;
use locklab_i18n::{Text, tr};

use super::client::Client;
use super::line::{Line, Lines};
use super::{handlers, locking, requests};

/// Returns the client's program.
pub(super) fn lines(client: Client) -> Vec<Line> {
    let steps = &client.worker().steps;
    let mut lines = Lines::default();
    for (step, kind) in steps.iter().enumerate() {
        requests::add_limit_checks(client, step, &mut lines);
        match *kind {
            ClientStep::Lock { .. }
            | ClientStep::Unlock { .. }
            | ClientStep::Extend { .. }
            | ClientStep::Check { .. } => {
                locking::lines(client, step).into_iter().for_each(|line| lines.push(step, line))
            }
            ClientStep::Read { .. }
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Insert { .. }
            | ClientStep::Claim { .. } => requests::add(client, step, &mut lines),
            ClientStep::Work(_) => lines.push(step, Line::step(tr!("listing" => "work"))),
            ClientStep::Call(_) => {
                lines.push(step, Line::Step { verb: tr!("listing" => "call"), text: call(client, step), store: None })
            }
            // A lock that is a transaction may have begun or committed it already.
            ClientStep::Begin if client.is_in_transaction(step) => {}
            ClientStep::Commit if !client.is_in_transaction(step) => {}
            ClientStep::Begin => lines.push(step, Line::sql("BEGIN", Text::same("BEGIN"))),
            ClientStep::Commit => lines.push(step, Line::sql("COMMIT", Text::same("COMMIT"))),
        }
    }
    let lines = lines.0.into_iter().map(|(_, line)| line);
    lines.chain(locking::kept_lock(client)).chain(handlers::all(client).map(Line::Handler)).collect()
}

fn call(client: Client, step: usize) -> Text {
    if !client.side.design.scenario.third_party.idempotency_key {
        return tr!("call the third party");
    }
    let key = match client.worker().requests.of_step(step).expect("a call is a request").key_suffix().as_str() {
        "" => format!(":{}", client.key_name()),
        suffix => format!("<{}>{suffix}", client.key_name()),
    };
    tr!("call the third party with the idempotency key {key}", key)
}
