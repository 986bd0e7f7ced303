//! Compares the Redis model with `redis-server`, using random commands on two connections.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use locklab_core::servers::redis::{Redis, RedisConfig, RedisOutcome, ScriptBudget, Scripting, Subscriptions, Version};
use locklab_core::time::LocalTime;
use locklab_core::wire::{ClientId, Command, Reply};
use locklab_live_driver::testing::{Random, RespConnection, TestRedis};

use super::commands::command;

const IO_TIMEOUT: Duration = Duration::from_secs(10);

/// Override with `LOCKLAB_REDIS_COMMANDS`.
const COMMANDS: usize = 20_000;
/// Both servers are reset after this many commands, to keep failures short.
const ROUND: usize = 200;

/// The generated TTLs are 10,000 s or more, so a much smaller integer is no time.
const MIN_TTL_SECONDS: i64 = 9_000;

fn wall_clock() -> LocalTime {
    let micros = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_micros() as i64;
    LocalTime { wall: micros, monotonic: micros }
}

fn env_number(variable: &str) -> Option<usize> {
    std::env::var(variable).ok().and_then(|text| text.parse().ok())
}

/// Panics if a reply differs. Returns the number of commands sent.
pub fn compare(server: &TestRedis, version: Version) -> usize {
    let commands = env_number("LOCKLAB_REDIS_COMMANDS").unwrap_or(COMMANDS);
    let first_round = env_number("LOCKLAB_REDIS_ROUND").unwrap_or(0);
    let mut differences = Vec::new();
    for round in first_round..first_round + commands.div_ceil(ROUND) {
        if let Some(difference) = run_round(server, version, round) {
            differences.push(difference);
        }
        if differences.len() == 20 {
            break;
        }
    }
    assert!(
        differences.is_empty(),
        "{version}: {}\nreproduce with: LOCKLAB_REDIS_ROUND=<round> LOCKLAB_REDIS_COMMANDS={ROUND} \
         cargo test --test live versions",
        differences.join("\n\n")
    );
    commands
}

/// Runs one round and describes the first mismatch, if any.
fn run_round(server: &TestRedis, version: Version, round: usize) -> Option<String> {
    let mut random = Random(round as u64);
    let mut connections: Vec<RespConnection> = (0..2).map(|_| server.connect()).collect();
    let flush = ["FLUSHALL", "SCRIPT FLUSH"].map(|line| Command::new(line.split(' ')));
    for command in &flush {
        connections[0].call(command, IO_TIMEOUT).expect("the server replies");
    }
    let settings = RedisConfig { version, subscriptions: Subscriptions::SameConnection, ..RedisConfig::default() };
    // Disable script memoization in every other round.
    let budget = ScriptBudget::default();
    let scripting =
        if round.is_multiple_of(2) { Scripting::new(budget) } else { Scripting::without_memoization(budget) };
    let mut model = Redis::new(settings, scripting);
    let is_reference = version == Version::Redis(7, 0);
    let (mut transcript, start) = (Vec::new(), Instant::now());
    for _ in 0..ROUND {
        let client = random.below(2);
        let command = command(&mut random, is_reference);
        let real = connections[client].call(&command, IO_TIMEOUT).expect("the server replies");
        let execution = model.execute(wall_clock(), Some(ClientId(client as u16)), &command);
        let modelled = match execution.outcome {
            RedisOutcome::Reply(reply) => reply,
            RedisOutcome::Subscribed(replies) => replies[0].clone(),
            RedisOutcome::Blocked(blocked) => panic!("{command} blocked: {blocked:?}"),
        };
        transcript.push(format!("{client}> {command}"));
        let [real, modelled] = [real, modelled].map(|reply| if is_reference { reply } else { error_codes_only(reply) });
        if !replies_match(&command, &real, &modelled, start.elapsed()) {
            let tail =
                if env_number("LOCKLAB_REDIS_ROUND").is_some() { 0 } else { transcript.len().saturating_sub(12) };
            let recent = transcript[tail..].join("\n  ");
            return Some(format!("round {round}:\n  {recent}\n    redis {real}\n    model {modelled}"));
        }
    }
    None
}

/// Reduces each error to its code, because the model uses the wording of Redis 7.0.
fn error_codes_only(reply: Reply) -> Reply {
    match reply {
        Reply::Error(text) => Reply::Error(text.split(' ').next().unwrap_or_default().into()),
        Reply::Array(items) => Reply::Array(items.into_iter().map(error_codes_only).collect()),
        other => other,
    }
}

/// Compares replies, allowing for unspecified order. The two servers have read their clocks at most `skew` apart.
fn replies_match(command: &Command, real: &Reply, modelled: &Reply, skew: Duration) -> bool {
    match (real, modelled) {
        (Reply::Integer(real), Reply::Integer(modelled)) if *real.min(modelled) >= MIN_TTL_SECONDS => {
            u128::from(real.abs_diff(*modelled)) <= clock_error(command, skew)
        }
        (Reply::Array(real), Reply::Array(modelled)) => {
            real.len() == modelled.len()
                && (real.iter().zip(modelled).all(|(real, modelled)| replies_match(command, real, modelled, skew))
                    || is_unordered(command) && sorted(real) == sorted(modelled))
        }
        _ => real == modelled,
    }
}

/// Returns how much of a difference between two integer replies the clocks can explain.
///
/// Any skew can move a time across a rounding boundary: once when it is stored, and once when it is read.
fn clock_error(command: &Command, skew: Duration) -> u128 {
    let text = command.to_string().to_uppercase();
    let reads = |names: [&str; 2]| text.split(|char: char| !char.is_alphabetic()).any(|word| names.contains(&word));
    if reads(["PTTL", "PEXPIRETIME"]) || text == "EXEC" {
        skew.as_millis() + 2
    } else if reads(["TTL", "EXPIRETIME"]) {
        (skew.as_millis() + 2).div_ceil(1_000)
    } else {
        0
    }
}

/// `KEYS` and `SMEMBERS` reply in hash table order, also inside a transaction or script.
fn is_unordered(command: &Command) -> bool {
    let text = command.to_string().to_uppercase();
    text.contains("KEYS *") || text.contains("SMEMBERS") || text == "EXEC"
}

fn sorted(items: &[Reply]) -> Vec<Reply> {
    let mut items = items.to_vec();
    items.sort();
    items
}

#[test]
fn only_times_may_differ_and_only_by_the_skew() {
    let matches = |command: &str, difference: i64| {
        let replies = [0, difference].map(|offset| Reply::Integer(47_283 + offset));
        replies_match(&Command::new([command, "k"]), &replies[0], &replies[1], Duration::from_millis(30))
    };
    assert!(matches("TTL", 1) && !matches("TTL", 2));
    assert!(matches("pttl", 30) && !matches("pttl", 40));
    assert!(matches("INCR", 0) && !matches("INCR", 1));
}
