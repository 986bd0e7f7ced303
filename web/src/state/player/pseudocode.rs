//! A client's steps in the pseudocode of the story and the levels, such as `n = read_stock()`.

use locklab_core::history::{ClientStep, Phase, UnlockOn, UpdateRule};
use locklab_core::scenario::ClientSettings;
use locklab_core::time::Span;

use crate::state::LoadedRun;
use crate::state::timeline::fault::topology;

/// A lock call with more commands than this is shown by its name.
const MAX_COMMANDS: usize = 2;

/// Returns the statement for one of a client's steps. It can have several lines.
pub(super) fn statement(loaded: &LoadedRun, client: &ClientSettings, step: ClientStep) -> String {
    let header = &loaded.shown().history.header;
    let key = step.slot().filter(|_| header.locks.len() > 1).map(|slot| client.locks[usize::from(slot)].0);
    // Clients share a listing, so a key keeps its placeholders.
    let key = &*key.map(|lock| loaded.scenario.lock.keys[usize::from(lock.0)].to_string()).unwrap_or_default();
    let own_ttl = if let ClientStep::Lock { ttl, .. } | ClientStep::Extend { ttl, .. } = step { ttl } else { None };
    let commands = |phase| plain_commands(loaded, phase, own_ttl.or(header.ttl)).filter(|_| key.is_empty());
    let watchdog = if header.has_watchdog && own_ttl.is_none() { "\nstart_watchdog()" } else { "" };
    let checks_owner = key.is_empty() && section(&header.definition, Phase::Release).any(|it| it.contains("{token}"));
    let lease = own_ttl.map(|ttl| format!("{}ttl = {ttl}", if key.is_empty() { "" } else { ", " })).unwrap_or_default();
    match step {
        ClientStep::Lock { .. } if header.checks_tokens() => format!("t = lock({key}{lease}){watchdog}"),
        ClientStep::Lock { .. } => commands(Phase::Acquire).unwrap_or(format!("lock({key}{lease})")) + watchdog,
        ClientStep::Unlock { on, .. } => {
            let unlock =
                commands(Phase::Release).unwrap_or(format!("unlock({})", if checks_owner { "my_id" } else { key }));
            match on {
                UnlockOn::Always => unlock,
                UnlockOn::Success => format!("if no error: {unlock}"),
                UnlockOn::Error => format!("on error: {unlock}"),
            }
        }
        ClientStep::Extend { .. } => format!("extend_lock({key}{lease})"),
        ClientStep::Check { .. } => format!("if not still_mine({key}): stop"),
        ClientStep::Work(time) => format!("work({time})"),
        ClientStep::Call(_) => "call_third_party()".to_owned(),
        ClientStep::Begin => "BEGIN".to_owned(),
        ClientStep::Commit => "COMMIT".to_owned(),
        ClientStep::Read { .. }
        | ClientStep::Write { .. }
        | ClientStep::Atomic { .. }
        | ClientStep::Insert { .. }
        | ClientStep::Claim { .. } => data_statement(loaded, client, step),
    }
}

fn data_statement(loaded: &LoadedRun, client: &ClientSettings, step: ClientStep) -> String {
    let header = &loaded.shown().history.header;
    let cell = step.cell(client.cell).unwrap_or_default();
    let resource = header.resource_of(cell);
    // Clients with the same steps share a listing, although each may have a cell of its own.
    let is_known = step.named_cell().is_some() || resource.cells.len() == 1;
    let name = if is_known { header.cell_name(cell) } else { resource.kind.name() }.replace(['-', ':'], "_");
    let (read, on_read, on_write) = match resource.guard {
        guard if guard.checks_tokens() => (
            "n",
            if loaded.as_run.cell(cell).is_some_and(|it| it.1.fence_reads) { "fence = t" } else { "" },
            ", if_fence <= t",
        ),
        guard if guard.checks_owner() => ("n", "owner = my_id", ", if_owner = my_id"),
        guard if guard.detects_conflicts() => ("n, v", "", ", if_unchanged = v"),
        _ => ("n", "", ""),
    };
    let change = |old: &str| match resource.kind.update_rule() {
        UpdateRule::Decrement => format!("{old} - 1"),
        UpdateRule::Increment => format!("{old} + 1"),
        UpdateRule::AddAmount => format!("{old} + amount"),
        UpdateRule::AppendName => format!("{old} + my_change"),
        UpdateRule::SetState | UpdateRule::SetName | UpdateRule::None => "new_value".to_owned(),
    };
    let sells_out = resource.kind.sells_items();
    let condition = if sells_out {
        "if n > 0: "
    } else if resource.limit().is_some() {
        "if allowed(n): "
    } else {
        ""
    };
    let condition = if client.steps.iter().any(|step| step.is_read()) { condition } else { "" };
    match step {
        ClientStep::Read { for_update: true, .. } => format!("{read} = read_{name}({on_read}) FOR UPDATE"),
        ClientStep::Read { .. } => format!("{read} = read_{name}({on_read})"),
        ClientStep::Atomic { is_checked, .. } => {
            let limit = if sells_out { format!("{name} > 0") } else { format!("allowed({name})") };
            let is_limited = is_checked && resource.limit().is_some();
            let limit = if is_limited { format!("\n    WHERE {limit}") } else { String::new() };
            format!("UPDATE SET {name} = {}{limit}", change(&name))
        }
        ClientStep::Insert { is_checked: true, .. } => format!("insert_{name}_if_allowed()"),
        ClientStep::Insert { .. } => format!("{condition}insert_{name}()"),
        ClientStep::Claim { .. } => format!("if not claim_{name}(): stop"),
        _ => format!("{condition}write_{name}({}{on_write})", change("n")),
    }
}

/// Returns the commands of a lock call, if it is only a few Redis commands to one server.
fn plain_commands(loaded: &LoadedRun, wanted: Phase, ttl: Option<Span>) -> Option<String> {
    let header = &loaded.shown().history.header;
    let lines = section(&header.definition, wanted).map(|line| line.split(" -> ").next().unwrap_or(line));
    let ttl = ttl.unwrap_or_default().micros() / 1_000;
    let fill = |line: &str| {
        let line = line.trim().replace("{key}", &header.locks[0].key).replace("{token}", "my_id");
        let line = line.replace("{ttl_ms}", &ttl.to_string()).replace("{ttl_s}", &ttl.div_ceil(1_000).to_string());
        // A parameter of the lock stays, as a variable.
        let unbraced =
            |word: &str| word.strip_prefix('{').and_then(|it| it.strip_suffix('}')).unwrap_or(word).to_owned();
        Vec::from_iter(line.split(' ').map(unbraced)).join(" ")
    };
    let commands = Vec::from_iter(lines.map(fill));
    let is_plain = |command: &String| command.starts_with(char::is_uppercase) && !command.contains(['{', '@']);
    let is_one_redis = !header.uses_quorum() && topology(&loaded.as_run).is_redis();
    ((1..=MAX_COMMANDS).contains(&commands.len()) && commands.iter().all(is_plain) && is_one_redis)
        .then(|| commands.join("\n"))
}

/// Returns the lines of a lock definition that acquire or release it.
fn section(definition: &str, wanted: Phase) -> impl Iterator<Item = &str> {
    let heading = if wanted == Phase::Acquire { "acquire:" } else { "release:" };
    definition
        .lines()
        .skip_while(move |line| line.trim_end() != heading)
        .skip(1)
        .take_while(|line| line.starts_with(' '))
}
