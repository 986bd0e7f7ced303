//! Runs the text that design reviews print on real PostgreSQL, MariaDB and Redis.
//!
//! `text` parses a listing, `client` executes it, and `run` forces the order of the report's failing run on the old
//! and the new program. `case` has what each listing must withstand.

mod case;
mod client;
mod mysql;
mod run;
mod server;
mod text;
mod world;

use locklab_core::edits::Edit;
use locklab_core::guards::{Guard, Rejects};
use locklab_core::history::ResourceKind;
use locklab_core::scenario::{self, Scenario, Starter};
use locklab_core::sweep::Protection;

use self::case::Case;
use self::server::{Server, Store};

const ORDERS: &str = include_str!("../../../../docs/examples/orders.toml");
const RETRY: &str = include_str!("../../../../core/tests/it/data/design/retry-in-transaction.toml");
const ADVISORY_LOCK: &str = include_str!("inputs/advisory-lock.toml");
const STOCK: &str = include_str!("inputs/digits-in-a-key.toml");
const TRANSFER: &str = include_str!("inputs/transfer.toml");
const TRY_LOCK: &str = include_str!("inputs/four-hour-orphan.toml");

/// A loses its lock after its read. The name of the resource is a keyword of SQL.
const PAUSE: &str = "
    title = 'A pause'
    lock = { kind = 'token-lua', ttl = '5s' }
    resource = { name = 'order' }
    client = [{ name = 'A', work = '1s' }, { name = 'B', starts = '500ms', work = '1s' }]
    fault = [{ pause = 'A', at = 'A.read', for = '8s' }]";

/// One request arrives twice.
const REPEAT: &str = "
    title = 'A repeat'
    lock = { kind = 'token-lua' }
    resource = { name = 'gift-cards', kind = 'ledger' }
    client = [{ name = 'A', count = 2, operation = 'top-up', work = '1s' }]";

/// A crashes between the halves of a transfer.
const HALF_DONE: &str = "
    title = 'Half a transfer'
    lock = { kind = 'none' }
    resource = { kind = 'ledger', initial = 100, minimum = 0, cells = ['alice', 'bob'] }
    client = [{ name = 'A', steps = ['atomic alice amount=-60', '1s', 'atomic bob amount=60'] }]
    fault = [{ crash = 'A', at = '500ms' }]";

/// Two hosts send a daily report, and keep no record of it.
const CRON: &str = "
    title = 'A daily report'
    lock = { kind = 'token-lua', ttl = '1h', wait = '0s' }
    resource = { name = 'report', kind = 'job' }
    client = [
        { name = 'A', steps = ['lock', '2m', 'call', 'unlock'], every = '24h', runs = 2 },
        { name = 'B', starts = '10m', steps = ['lock', '2m', 'call', 'unlock'], every = '24h', runs = 2 },
    ]";

/// A loses its lock after it has seen that an invoice is still open.
const INVOICE: &str = "
    title = 'An invoice'
    lock = { kind = 'token-lua', ttl = '5s' }
    resource = { name = 'invoice', kind = 'job' }
    client = [{ name = 'A', count = 2, steps = ['lock', 'read', '1s', 'write', 'call', 'unlock'], skip_if_done = true }]
    fault = [{ pause = 'A-1', at = 'A-1.read', for = '8s' }]";

/// A loses its lock after it has seen that a bill is still open, and the provider accepts no idempotency key.
const BILL: &str = "
    title = 'A bill'
    lock = { kind = 'token-lua', ttl = '5s' }
    resource = { name = 'bill', kind = 'status', states = ['open', 'paid'] }
    client = [{ name = 'A', count = 2, steps = ['lock', 'read', '1s', 'call', 'write to=paid', 'unlock'] }]
    fault = [{ pause = 'A-1', at = 'A-1.read', for = '8s' }]";

/// Two requests both see enough money.
const OVERDRAFT: &str = "
    title = 'An overdraft'
    lock = { kind = 'none' }
    resource = { name = 'wallet', kind = 'ledger', initial = 100, minimum = 0 }
    client = [{ name = 'A', count = 2, steps = ['read', '1s', 'atomic amount=-80 unchecked'] }]";

#[test]
fn listings_run_on_postgresql() {
    verify_all(Store::Postgres);
}

#[test]
fn listings_run_on_mariadb() {
    verify_all(Store::Mysql);
}

#[test]
fn listings_run_on_redis() {
    verify_all(Store::Redis);
}

#[test]
fn a_mistake_in_a_listing_is_noticed() {
    for store in [Store::Mysql, Store::Redis] {
        let (version, keys) = (guarded(Guard::Version, store), edited(REPEAT, store, &[], &[Edit::WriteKey]));
        let mut mistakes = match store {
            Store::Redis => vec![
                version.with_mistake("+ if {order}:version is missing: use 0\n", ""),
                version.with_mistake(", 'KEEPTTL'", ""),
                keys.with_mistake(", 'EX', ARGV[#ARGV]", ""),
                checked_debit(store)
                    .with_mistake("'INCRBY', KEYS[1], ARGV[1]", "'INCRBY', KEYS[1], math.floor(ARGV[1])"),
            ],
            Store::Postgres | Store::Mysql => vec![
                version.with_mistake("+ if no row matched:", "+ on a deadlock:"),
                version.with_mistake("ROLLBACK, go back", "go back"),
                version.with_mistake("+ COMMIT  -- if autocommit is off\n", ""),
                version.with_mistake("after attempt ", "after attempt 1000"),
                edited(CRON, store, &[], &[Edit::LookAgain]).with_mistake("+ CREATE", "+ -- CREATE"),
                edited(INVOICE, store, &[], &[Edit::CallKey]).with_mistake("FROM invoice", "FROM invoice_keys"),
                guarded_job(Guard::UniqueKey, store).with_mistake(" PRIMARY KEY", ""),
                version.with_mistake("unlock, give up", "give up"),
                keys.with_mistake("ROLLBACK, jump past the COMMIT below", "go on"),
                keys.with_mistake("varbinary", "varchar"),
                guarded(Guard::Fencing, store).with_mistake("CLIENT_FOUND_ROWS", "any flags"),
                locked("for-update", store).with_mistake(" FOR UPDATE", ""),
            ],
        };
        mistakes.push(
            edited(BILL, store, &[], &[Edit::Claim]).with_mistake("the same in every request", "new in each request"),
        );
        let mut server = Server::start(store);
        for case in mistakes {
            println!("noticed: {}", case.verify(&mut server).expect_err("the mistake does harm"));
        }
    }
}

fn verify_all(store: Store) {
    let mut server = Server::start(store);
    for case in edited_cases(store).into_iter().chain(reviewed_cases(store)) {
        case.verify(&mut server).unwrap();
    }
}

fn reviewed_cases(store: Store) -> impl Iterator<Item = Case> {
    let starters =
        Starter::all().filter_map(move |starter| match (starter.harmful.scenario().resources[0].kind, store) {
            (ResourceKind::Cache | ResourceKind::Work, Store::Redis) => Some(starter.harmful.scenario().clone()),
            (ResourceKind::Cache | ResourceKind::Work, _) | (ResourceKind::Rows, Store::Redis) => None,
            _ => Some(in_store(starter.harmful.text, store, &[])),
        });
    // In the other stores, these files would add no new statement.
    let files: &[&str] = match store {
        Store::Postgres => &[STOCK, TRANSFER, RETRY, TRY_LOCK, ADVISORY_LOCK],
        Store::Mysql => &[STOCK, TRANSFER, RETRY, ORDERS],
        Store::Redis => &[STOCK],
    };
    starters.chain(files.iter().map(move |text| in_store(text, store, &[]))).map(|scenario| Case::reviewed(&scenario))
}

/// Returns every guard, and the statements that no starter is advised to use.
fn edited_cases(store: Store) -> Vec<Case> {
    let guards =
        Guard::ALL.into_iter().filter(|it| *it != Guard::None && (store != Store::Redis || !it.needs_database()));
    let mut cases = Vec::from_iter(guards.map(|guard| guarded(guard, store)));
    let second_look = "A.steps=['read', 'lock', 'read', '6s', 'call', 'write', 'unlock']";
    let job = ["resource.kind=job", "A.steps=['read', '1s', 'call', 'write']"];
    cases.extend([
        edited(REPEAT, store, &[], &[Edit::WriteKey]),
        edited(REPEAT, store, &["resource.kind=register", "A.steps=['atomic']"], &[Edit::WriteKey]),
        edited(REPEAT, store, &job, &[Edit::Claim]),
        edited(CRON, store, &[], &[Edit::Claim]),
        edited(BILL, store, &[], &[Edit::Claim]),
        edited(CRON, store, &[], &[Edit::LookAgain]),
        edited(INVOICE, store, &[], &[Edit::CallKey]),
        guarded_job(Guard::UniqueKey, store),
        guarded_job(Guard::Version, store),
        checked_debit(store),
        edited(INVOICE, store, &[second_look, "fault=[]"], &[Edit::Watchdog]),
    ]);
    if store != Store::Redis {
        cases.extend(["for-update", "advisory-lock"].map(|lock| locked(lock, store)));
        cases.push(renewed_row(store));
        cases.push(edited(PAUSE, store, &["wait=0s", "B.starts=6s"], &[Edit::switch_to("advisory-lock")]));
        cases.push(whole_transfer(store));
        cases.push(edited(CRON, store, &[], &[Edit::switch_to("for-update"), Edit::Claim]));
    }
    cases
}

fn guarded(guard: Guard, store: Store) -> Case {
    let edit = Edit::Guard(Protection::Guard(guard));
    match guard.rejects() {
        Rejects::RepeatedKeys => edited(REPEAT, store, &[], &[edit]),
        Rejects::StaleHolders => edited(PAUSE, store, &[], &[Edit::switch_to("fenced"), edit]),
        Rejects::Conflicts | Rejects::OtherOwners | Rejects::Nothing => edited(PAUSE, store, &[], &[edit]),
    }
}

fn guarded_job(guard: Guard, store: Store) -> Case {
    edited(INVOICE, store, &[], &[Edit::Guard(Protection::Guard(guard))])
}

fn checked_debit(store: Store) -> Case {
    edited(OVERDRAFT, store, &[], &[Edit::Guard(Protection::Atomic)])
}

fn locked(lock: &str, store: Store) -> Case {
    edited(PAUSE, store, &[], &[Edit::switch_to(lock)])
}

/// The lease is long, because a database measures it in real time.
fn renewed_row(store: Store) -> Case {
    let long = PAUSE.replace("'5s'", "'5m', retry = '1m'").replace("'8s'", "'8m'");
    edited(&long, store, &[], &[Edit::switch_to("lease-row"), Edit::Watchdog])
}

fn whole_transfer(store: Store) -> Case {
    edited(HALF_DONE, store, &[], &[Edit::Transaction, Edit::WriteKey, Edit::Redelivery])
}

fn edited(text: &str, store: Store, settings: &[&str], edits: &[Edit]) -> Case {
    Case::edited(&in_store(text, store, settings), edits)
}

fn in_store(text: &str, store: Store, settings: &[&str]) -> Scenario {
    let mut text = scenario::set(text, &format!("stored_in={}", store.name())).unwrap();
    for setting in settings {
        text = scenario::set(&text, setting).unwrap();
    }
    Scenario::parse("listing", &text).unwrap()
}
