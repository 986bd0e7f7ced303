//! Compares the failure that a report shows with the user's file.

use locklab_core::design_review::Contrast;
use locklab_core::history::{ClientEvent, ClientStep, EventKind, FaultEvent, History};
use locklab_core::scenario::{ClientSettings, Scenario};
use locklab_core::time::Span;
use locklab_core::wire::ClientId;

/// Lists what the `example` has that its `file` does not, and that its report leaves unsaid.
pub fn unstated_differences(file: &Scenario, example: &Contrast) -> Vec<String> {
    let test = &example.scenario;
    let says = |words: &str| example.story.english().contains(words);
    let mut checks = vec![
        ("the lock", (&test.lock.kind, test.lock.ttl) == (&file.lock.kind, file.lock.ttl)),
        ("the isolation level", test.servers.isolation == file.servers.isolation),
        ("the retry delay", test.lock.retry == file.lock.retry || says("retry every")),
        ("the timeout", test.lock.timeout == file.lock.timeout || says("times out after")),
    ];
    for (id, client) in (0..).map(ClientId).zip(&test.clients) {
        let models = Vec::from_iter(file.clients.iter().filter(|it| actions(it) == actions(client)));
        let any = |is_same: &dyn Fn(&ClientSettings) -> bool| models.iter().any(|it| is_same(it));
        let is_faster = says("much faster") || says("cuts longer work") || says("does less work");
        let is_scheduled = !models.is_empty() && models.iter().all(|it| it.every > Span::ZERO);
        checks.extend([
            ("the steps", !models.is_empty()),
            ("the work", any(&|it| work(it) == work(client)) || is_faster),
            ("the reactions", any(&|it| reactions(it) == reactions(client))),
            ("the wait", any(&|it| it.wait == client.wait) || says("third request")),
            ("the queue", any(&|it| it.redelivery == client.redelivery) || says("after a failure")),
            ("a tick that runs again", !is_scheduled || !repeats_tick(&example.before.history, id)),
        ]);
    }
    checks.into_iter().filter(|(_, holds)| !holds).map(|(what, _)| what.to_owned()).collect()
}

/// Returns the kind of each step but the work.
fn actions(client: &ClientSettings) -> Vec<std::mem::Discriminant<ClientStep>> {
    client.steps.iter().filter(|step| !matches!(step, ClientStep::Work(_))).map(std::mem::discriminant).collect()
}

/// Returns the time that a client works. To idle before the first step is only to start later.
fn work(client: &ClientSettings) -> u64 {
    let steps = client.steps.iter().skip_while(|step| matches!(step, ClientStep::Work(_)));
    steps.map(|step| step.duration().0).sum()
}

fn reactions(client: &ClientSettings) -> impl PartialEq {
    let ClientSettings { on_acquire_failure, on_lock_lost, on_write_rejected, on_resource_timeout, .. } = *client;
    (
        [on_acquire_failure, on_lock_lost, on_write_rejected, on_resource_timeout],
        client.on_acquire_error,
        client.skip_if_done,
    )
}

/// Returns whether a client starts a run again after a crash, although no queue has brought it back.
fn repeats_tick(history: &History, host: ClientId) -> bool {
    let (mut last_run, mut has_restarted, mut is_requeued) = (0, false, false);
    history.events.iter().any(|event| {
        match event.kind {
            EventKind::Fault(FaultEvent::Restarted { client }) if client == host => has_restarted = true,
            EventKind::Client { client, event: ClientEvent::Requeued { .. } } if client == host => is_requeued = true,
            EventKind::Client { client, event: ClientEvent::Started { run, .. } } if client == host => {
                return std::mem::replace(&mut last_run, run) >= run && has_restarted && !is_requeued;
            }
            _ => {}
        }
        false
    })
}
