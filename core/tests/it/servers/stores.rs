//! Sends the same random requests to the separate store, Redis, PostgreSQL and MySQL, and compares their answers.
//!
//! The separate store runs a guard's rule in Rust, the Redis model interprets its Lua, and the database model parses
//! and executes its SQL. The live suite compares those models with the real servers.

use std::sync::Arc;

use locklab_core::guards::{Guard, TokenType};
use locklab_core::history::{Access, CellId, Limit, Rejects, ResourceInfo, ResourceKind, Token};
use locklab_core::resource::{
    Answer, CellSpec, KeyUse, KnownCell, Procedure, ResourceRequest, ResourceStore, Standalone, next_value, redis, sql,
};
use locklab_core::servers::Service;
use locklab_core::servers::database::{Database, DatabaseConfig, Engine};
use locklab_core::servers::redis::{Redis, RedisConfig, Scripting};
use locklab_core::time::{LocalTime, Span};
use locklab_core::wire::{ClientId, Command, Reply};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{RngAlgorithm, TestRng, TestRunner};

use crate::support;

const CASES_PER_GUARD: u32 = 56;
const CLIENTS: [&str; 2] = ["A", "B"];

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_store_gives_the_same_answers() {
    for guard in Guard::ALL {
        let config = ProptestConfig { cases: CASES_PER_GUARD, failure_persistence: None, ..ProptestConfig::default() };
        let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::default()));
        let rejections = std::cell::Cell::new(0);
        let result = runner.run(&(cell(guard), prop::collection::vec(action(), 1..16)), |(spec, actions)| {
            let expected = answers(Store::separate(&spec), &spec, &actions);
            for (name, store) in Store::others(&spec) {
                prop_assert_eq!(&answers(store, &spec, &actions), &expected, "{} against the separate store", name);
            }
            rejections.update(|count| count + expected.iter().filter(|it| matches!(it, Answer::Rejected(_))).count());
            Ok(())
        });
        result.unwrap_or_else(|error| panic!("{}: {error}", guard.name()));
        assert_eq!(rejections.get() > 0, guard != Guard::None, "the requests must make {} reject one", guard.name());
    }
}

#[test]
fn owner_tokens_are_compared_as_text_in_every_store() {
    for store in ["separate", "redis", "postgresql", "mysql"] {
        for (first, balance) in [("A", "2"), ("Z", "1")] {
            let text = format!(
                "title = 'Owner tokens'\nlock.kind = 'token-lua'\n\
                 resource = {{ kind = 'ledger', guard = 'fencing', stored_in = '{store}' }}\n\
                 client = [{{ name = '{first}', work = '1s' }}, {{ name = 'B', starts = '5s', work = '1s' }}]"
            );
            let history = support::run(&support::scenario("owner-tokens", &text), "token-lua").history;
            let report = locklab_core::checker::check(&history);
            assert_eq!(report.accounting.cells[0].stored.as_deref(), Some(balance), "{first} before B in {store}");
        }
    }
}

/// A request, apart from what its client has learned from earlier answers.
#[derive(Clone, Debug)]
struct Action {
    client: usize,
    access: Access,
    operation: u8,
    token: Option<u64>,
    amount: i64,
    now_ms: i64,
}

fn action() -> impl Strategy<Value = Action> {
    let access = select(vec![
        Access::Read,
        Access::Read,
        Access::Write,
        Access::Write,
        Access::Atomic,
        Access::Atomic,
        Access::Replace,
        Access::Increment,
        Access::Claim,
    ]);
    // 9 is below 10 as a number, and above it as text.
    let token = prop::option::weighted(0.8, 8..12_u64);
    (0..CLIENTS.len(), access, 0..6_u8, token, -3..4_i64, 0..30_i64).prop_map(
        |(client, access, operation, token, amount, now_ms)| Action {
            client,
            access,
            operation,
            token,
            amount,
            now_ms,
        },
    )
}

fn cell(guard: Guard) -> impl Strategy<Value = CellSpec> {
    let kind = select(vec![
        ResourceKind::Register,
        ResourceKind::Stock,
        ResourceKind::Ledger,
        ResourceKind::Job,
        ResourceKind::Status,
    ]);
    let resource = (kind, 0..3_i64, prop::option::of(-1..1_i64)).prop_map(|(kind, initial, bound)| {
        let states = Vec::from_iter((kind == ResourceKind::Status).then(|| "pending".into()));
        ResourceInfo { kind, initial, bound, states, ..ResourceInfo::default() }
    });
    let keys = select(match guard.rejects() {
        Rejects::RepeatedKeys => vec![KeyUse::Unique, KeyUse::Idempotent],
        _ => vec![KeyUse::Ignored, KeyUse::Recorded, KeyUse::Idempotent],
    });
    let tokens = select(vec![TokenType::Integer, TokenType::Text]);
    let resolution = select(vec![1, 10]).prop_map(Span::from_millis);
    (resource, keys, tokens, any::<bool>(), resolution).prop_map(
        move |(resource, keys, tokens, fence_reads, resolution)| CellSpec {
            kind: resource.kind,
            initial: resource.initial_value(),
            limit: resource.limit(),
            keys,
            tokens,
            fence_reads,
            resolution,
            ..stock(guard)
        },
    )
}

fn stock(guard: Guard) -> CellSpec {
    CellSpec {
        expires_after: None,
        name: "item".into(),
        table: "items".into(),
        key_table: "items_keys".into(),
        kind: ResourceKind::Stock,
        initial: "1".into(),
        limit: Some(Limit::Minimum(0)),
        has_unique_index: false,
        states: Vec::new(),
        store: ResourceStore::Separate,
        has_repeatable_reads: true,
        guard,
        tokens: TokenType::Integer,
        fence_reads: true,
        resolution: Span::from_millis(1),
        keys: KeyUse::Ignored,
    }
}

/// Sends the actions in order. Each client computes its writes from the last answer that it got.
fn answers(mut store: Store, spec: &CellSpec, actions: &[Action]) -> Vec<Answer> {
    let mut known: [Option<KnownCell>; CLIENTS.len()] = Default::default();
    let mut answers = Vec::new();
    for action in actions {
        let answer = store.execute(spec, &request(spec, action, known[action.client].as_ref()));
        match &answer {
            _ if action.access == Access::Claim => {}

            Answer::Accepted(reading) | Answer::Repeated(reading) => {
                let (value, stamp) = (reading.value.clone(), reading.stamp);
                known[action.client] = Some(KnownCell { value, version: 0, stamp, is_recorded: reading.is_recorded });
            }
            Answer::Rejected(_) | Answer::Refused | Answer::Failed(_) => {}
        }
        answers.push(answer);
    }
    answers
}

fn request(spec: &CellSpec, action: &Action, known: Option<&KnownCell>) -> ResourceRequest {
    let name = CLIENTS[action.client];
    let access = match action.access {
        Access::Write if known.is_none() => Access::Read,
        Access::Claim if spec.keys == KeyUse::Ignored => Access::Read,
        access => access,
    };
    let base = known.filter(|_| access == Access::Write);
    ResourceRequest {
        hold: 1,
        cell: CellId(0),
        access,
        id: None,
        key: format!("order-{}", action.operation).into(),
        token: action.token.map(|number| match spec.tokens {
            TokenType::Integer => Token::Fencing(number),
            TokenType::Text => Token::Opaque(format!("{number} o'clock").into()),
        }),
        base: base.cloned(),
        value: match access {
            Access::Read | Access::Claim => Arc::default(),
            Access::Atomic | Access::Increment => name.into(),
            _ => next_value(spec.kind, base.map_or("", |base| &base.value), name, action.amount),
        },
        amount: if spec.kind == ResourceKind::Stock { -1 } else { action.amount },
        now_ms: if spec.guard.uses_clock() { action.now_ms } else { 0 },
        for_update: false,
        in_transaction: false,
        work: None,
        call_time: Default::default(),
    }
}

enum Store {
    Separate(Standalone),
    Redis(Box<Redis>),
    Database { server: Box<Database>, in_transaction: bool },
}

impl Store {
    fn separate(spec: &CellSpec) -> Store {
        Store::Separate(Standalone::new(std::slice::from_ref(spec), false))
    }

    fn others(spec: &CellSpec) -> Vec<(&'static str, Store)> {
        let mut stores = vec![
            ("PostgreSQL", Store::database(spec, Engine::Postgres, false)),
            ("PostgreSQL in one transaction", Store::database(spec, Engine::Postgres, true)),
            ("MySQL", Store::database(spec, Engine::Mysql, false)),
            ("MySQL in one transaction", Store::database(spec, Engine::Mysql, true)),
        ];
        if !spec.guard.needs_database() {
            let mut server = Redis::new(RedisConfig::default(), Scripting::default());
            server.execute(LocalTime::default(), None, &redis::setup_command(spec).unwrap());
            stores.push(("Redis", Store::Redis(Box::new(server))));
        }
        stores
    }

    fn database(spec: &CellSpec, engine: Engine, in_transaction: bool) -> Store {
        let mut server = Database::new(DatabaseConfig { engine, ..DatabaseConfig::default() });
        let begin = in_transaction.then(|| Command::sql("BEGIN"));
        for statement in sql::setup_commands([spec].into_iter()).into_iter().chain(begin) {
            execute_sql(&mut server, &statement);
        }
        Store::Database { server: Box::new(server), in_transaction }
    }

    fn execute(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        match self {
            Store::Separate(store) => store.execute(spec, request),
            Store::Redis(server) => {
                let execution =
                    server.execute(LocalTime::default(), None, &redis::command_for(spec, request).command());
                redis::answer(spec, request, execution.reply().expect("these commands never block"))
            }
            Store::Database { server, in_transaction } => {
                let request = ResourceRequest { in_transaction: *in_transaction, ..request.clone() };
                let mut procedure = Procedure::new(spec, &request, *in_transaction, /* may_block */ false);
                loop {
                    let reply = execute_sql(server, &procedure.statement(spec, &request).command());
                    if let Some(answer) = procedure.on_reply(spec, &request, &reply) {
                        return answer;
                    }
                }
            }
        }
    }
}

fn execute_sql(server: &mut Database, statement: &Command) -> Reply {
    let execution = server.execute(LocalTime::default(), Some(ClientId(0)), statement);
    execution.reply().expect("one session never waits").clone()
}
