//! The client settings that a review assumes for a simulated lock, in proportion to the TTL.
//!
//! A definition says which commands a lock sends, but not how long its client waits between attempts or for a reply.

use locklab_api::replay::Override;
use locklab_history::time::Span;
use locklab_history::{EventKind, History};
use locklab_locks::dsl::RenewalInterval;
use locklab_locks::{Implementation, LockCategory, LockParameter, LockSpec, RENEW_EVERY, ServerRequirement};
use locklab_scenario::{LockSettings, Scenario};

use super::fault_free_runs::FaultFreeRuns;

/// A model of a real library (a *preset*) keeps the library's delays for any TTL from this value to its default TTL.
/// This is also the default TTL of a real program, so the model and the program get the same delays.
const SHORTEST_UNSCALED_TTL: Span = Span::from_secs(2);
/// The assumed retry delay is the TTL divided by this, unless the lock models a library.
const ATTEMPTS_PER_TTL: u64 = 20;
/// The assumed read timeout is the TTL divided by this.
const TIMEOUTS_PER_TTL: u64 = 10;
/// The most attempts or renewals per TTL. More would only make a run slower.
const MAX_COMMANDS_PER_TTL: u64 = 100;
/// The longest delay and timeout that a scenario can have.
pub(super) const MAX_DELAY: Span = Span::from_secs(3_600);
/// One microsecond. Scaling does not turn a delay into no delay.
const MIN_SCALED_DELAY: Span = Span(1);

/// Returns whether a lock needs an assumed read timeout: it has none, and is not known to send a blocking command,
/// which a timeout would cut short.
pub(super) fn needs_timeout(lock: &LockSpec, fault_free: &FaultFreeRuns<'_>) -> bool {
    let has_timeout = lock.defaults.timeout.is_some() || lock.defaults.connection.is_active();
    let histories = [fault_free.alone, fault_free.contended, fault_free.long_work];
    let may_block = histories.into_iter().any(has_blocking_command)
        || matches!(&lock.implementation, Implementation::Interpreted(definition) if definition.uses_blocking_pop());
    lock.requires == ServerRequirement::Redis && !has_timeout && !may_block
}

/// Returns whether the server executed a command without replying at once, as it does for `BLPOP`.
fn has_blocking_command(history: &History) -> bool {
    history.events.iter().any(|event| matches!(event.kind, EventKind::Executed { reply: None, .. }))
}

/// Scales the lock's default delays to the scenario's TTL, and sets the read timeout if `assumes_timeout`.
pub(super) fn apply(scenario: &mut Scenario, lock: &LockSpec, assumes_timeout: bool) {
    let settings = &mut scenario.lock;
    let ttl = settings.ttl;
    scale_retries(settings, lock);
    if ttl < SHORTEST_UNSCALED_TTL {
        settings.timeout = settings.timeout.map(|timeout| scale(timeout, SHORTEST_UNSCALED_TTL, ttl));
    }
    if assumes_timeout {
        settings.connection.read_timeout = Some(Some(Span(ttl.0 / TIMEOUTS_PER_TTL).min(MAX_DELAY)));
    }
    let shortest_interval = Span::from_millis(ttl.as_millis() / MAX_COMMANDS_PER_TTL);
    if let Implementation::Interpreted(definition) = &lock.implementation
        && matches!(definition.renewal, Some(RenewalInterval::Fixed(interval)) if interval < shortest_interval)
    {
        settings.extra.insert(RENEW_EVERY.to_owned(), LockParameter::Span(shortest_interval));
    }
}

/// Keeps a library from waiting for replicas, like a real client that is given one address. The faults are placed by
/// the commands of a run on a single server, so a trial that adds a replica must send the same ones.
pub(super) fn use_single_server_mode(settings: &mut LockSettings, lock: &LockSpec) {
    if lock.library.is_some() && lock.parameter(LockSpec::WAIT_REPLICAS).is_ok() {
        settings.extra.insert(LockSpec::WAIT_REPLICAS.to_owned(), LockParameter::Integer(0));
    }
}

/// Scales the retry delay and its jitter to the TTL.
fn scale_retries(settings: &mut LockSettings, lock: &LockSpec) {
    let ttl = settings.ttl;
    // The TTL that the default delays suit. Where it equals `ttl`, they stay as they are.
    let source_ttl = match lock.category {
        LockCategory::Algorithm | LockCategory::Program | LockCategory::Unreliable => lock.defaults.ttl,
        LockCategory::Preset => ttl.min(lock.defaults.ttl).max(SHORTEST_UNSCALED_TTL),
    };
    settings.retry = scale(settings.retry, source_ttl, ttl);
    settings.jitter = scale(settings.jitter, source_ttl, ttl);
    if lock.category == LockCategory::Algorithm {
        settings.retry = settings.retry.max(Span(ttl.0 / ATTEMPTS_PER_TTL).min(MAX_DELAY));
    }
    // Outside a search, the random part of a delay is always its minimum, so some libraries would retry almost at once.
    // To prevent that, move enough of the jitter into the fixed delay.
    let shortfall = shortest_retry(ttl) - settings.retry; // Zero if the delay is long enough.
    let moved = shortfall.min(settings.jitter);
    settings.retry += moved;
    settings.jitter = settings.jitter - moved;
}

/// Converts a delay that suits `source_ttl` to one that suits `target_ttl`.
fn scale(delay: Span, source_ttl: Span, target_ttl: Span) -> Span {
    let micros = u128::from(delay.0) * u128::from(target_ttl.0) / u128::from(source_ttl.0);
    let scaled = Span(micros.min(MAX_DELAY.0.into()) as u64);
    if delay == Span::ZERO { Span::ZERO } else { scaled.max(MIN_SCALED_DELAY) }
}

fn shortest_retry(ttl: Span) -> Span {
    Span(ttl.0 / MAX_COMMANDS_PER_TTL)
}

/// Raises a user's `retry` override to the shortest useful delay. Returns any other override unchanged.
pub(super) fn limit_retries(setting: &Override, ttl: Span) -> Override {
    let shortest = shortest_retry(ttl);
    let is_retry = ["retry", "lock.retry"].contains(&setting.key.as_str());
    if is_retry && setting.value.parse::<Span>().is_ok_and(|delay| delay < shortest) {
        Override { value: shortest.to_string(), ..setting.clone() }
    } else {
        setting.clone()
    }
}

/// Lists the settings of a scenario's client, and those with which the server grants its TTL, as `--set` accepts them.
pub(super) fn describe(scenario: &Scenario, lock: &LockSpec) -> Vec<String> {
    let settings = &scenario.lock;
    let mut all = vec![format!("retry={}", settings.retry)];
    if settings.jitter > Span::ZERO {
        all.push(format!("jitter={}", settings.jitter));
    }
    if let Some(timeout) = settings.timeout_for(lock) {
        all.push(format!("timeout={timeout}"));
    }
    if matches!(lock.requires, ServerRequirement::Redis | ServerRequirement::IndependentRedis { .. }) {
        let policy = settings.connection_policy(lock);
        let read_timeout = policy.read_timeout.map_or("forever".to_owned(), |timeout| timeout.to_string());
        all.push(format!("read_timeout={read_timeout}"));
        all.push(format!("resends={}", policy.resends));
    }
    if let Some(LockParameter::Span(interval)) = settings.extra.get(RENEW_EVERY) {
        all.push(format!("{RENEW_EVERY}={interval}"));
    }
    if let Some(LockParameter::Integer(count)) = settings.extra.get(LockSpec::WAIT_REPLICAS) {
        all.push(format!("{}={count}", LockSpec::WAIT_REPLICAS));
    }
    all.extend(
        scenario.servers.limits.changed_session_bounds().map(|(key, bound, _)| format!("servers.{key}={bound}")),
    );
    all
}
