//! The levels, in the order of the articles.

use locklab_checker::Property;
use locklab_i18n::{Message, msg};

use super::{Level, Repair, Verb};

const BLOCK_FOREVER: Message = msg!("Make a client wait for a lock that will never be free.");
const SELL_TWICE: Message = msg!("Make both clients sell the last item.");
const OUTLAST_LEASE: Message =
    msg!("Step **A** twice, and let its lease expire. Step **B** past its write, then step **A**.");
const FREEZE_PAST_LEASE: Message = msg!(
    "Step **A** twice, freeze it, and let its lease expire. Step **B** past its write, then unfreeze and step **A**."
);

const SETNX: &str = "SETNX lock my_id";
const SET: &str = "SET lock my_id NX EX 10";
const READ: &str = "n = read_stock()";
const WRITE: &str = "if n > 0: write_stock(n - 1)";
const DEL: &str = "DEL lock";
const UNLOCK: &str = "unlock()";

const BASIC_MOVES: &[Verb] = &[Verb::Step, Verb::Crash];
/// Until there is a watchdog, freezing a client would be the same as not stepping it.
const WITH_FREEZE: &[Verb] = &[Verb::Step, Verb::Freeze, Verb::Crash];

const RETRY_FASTER: Repair =
    Repair::new(msg!("Retry more often"), msg!("A retry changes neither the key nor its owner."), &["retry=500ms"]);
const ADD_REPLICA: Repair = Repair::new(
    msg!("Add a replica"),
    msg!("A replica has the same key, with the same expiry."),
    &["servers.redis=replicated"],
);
const USE_WATCHDOG: Repair = Repair::new(
    msg!("Renew the lease with a watchdog"),
    msg!("A watchdog covers slow work. A frozen or crashed process stops it too."),
    &["lock.kind=watchdog"],
);
const USE_REDLOCK: Repair = Repair::new(
    msg!("Lock five nodes (Redlock)"),
    msg!("A lease on five nodes still expires."),
    &["lock.kind=redlock", "servers.redis=independent"],
);
const USE_FENCING: Repair = Repair::new(
    msg!("Check a fencing token at the data"),
    msg!("The data rejects an older holder's write. Other services do not."),
    &["lock.kind=fenced"],
);
const CHECK_VERSION: Repair = Repair::new(
    msg!("Check a version at the data"),
    msg!("The lock may still fail, but the data rejects an outdated write."),
    &["resource.guard=version"],
);

/// The levels in playing order.
pub static LEVELS: [Level; 9] = [
    Level {
        name: "v1",
        title: msg!("v1 SETNX"),
        description: msg!(
            "`SETNX` creates the key `lock` unless it exists. Whoever created it holds the lock, until `DEL`."
        ),
        task: BLOCK_FOREVER,
        goal: Property::NoDeadlock,
        hints: [
            msg!("Who deletes the key if its holder never comes back?"),
            msg!("Step **A** twice, and crash it in the middle of its sale. Then step **B**."),
        ],
        conclusion: msg!("A crashed client runs no `DEL`, and this key never expires."),
        repairs: &[
            RETRY_FASTER,
            Repair::new(
                msg!("Let the key expire (EXPIRE)"),
                msg!("A key with a TTL frees itself, but only once EXPIRE has run."),
                &["lock.kind=setnx-expire"],
            ),
            ADD_REPLICA,
        ],
        difference: None,
        code: &[SETNX, READ, WRITE, DEL],
        settings: &["lock.kind=setnx-del"],
        client_moves: BASIC_MOVES,
        server_moves: &[],
        solution: Some("s0s0c0s1"),
    },
    Level {
        name: "v2",
        title: msg!("v2 SETNX+EXPIRE"),
        description: msg!("`EXPIRE` gives the key a time to live (TTL): Redis deletes it after 10 s."),
        task: BLOCK_FOREVER,
        goal: Property::NoDeadlock,
        hints: [
            msg!("Watch the key after each line. Does it always have a TTL?"),
            msg!("Crash **A** between its first two lines. Then step **B**."),
        ],
        conclusion: msg!("A client can crash between any two commands."),
        repairs: &[
            Repair::new(msg!("Use a shorter TTL"), msg!("A TTL matters only once EXPIRE has run."), &["ttl=5s"]),
            RETRY_FASTER,
            Repair::new(
                msg!("Use one command (SET NX EX)"),
                msg!("The key never exists without its TTL."),
                &["lock.kind=set-nx-ex"],
            ),
        ],
        difference: None,
        code: &[SETNX, "EXPIRE lock 10", READ, WRITE, DEL],
        settings: &["lock.kind=setnx-expire"],
        client_moves: BASIC_MOVES,
        server_moves: &[],
        solution: Some("s0c0s1"),
    },
    Level {
        name: "v3",
        title: msg!("v3 SET NX EX"),
        description: msg!("One command creates the key with its TTL of 10 s. A lock that expires is a *lease*."),
        task: msg!("Make one client delete the other's lock."),
        goal: Property::NoForeignRelease,
        hints: [
            msg!("Does a client know that its lease has expired? Does `DEL` ask whose key it is?"),
            msg!("Step **A** three times, and let its lease expire. Step **B** once, then step **A**."),
        ],
        conclusion: msg!("`DEL` removes the key, whoever owns it by then."),
        repairs: &[
            Repair::new(
                msg!("Check the owner in a Lua script"),
                msg!("A client deletes only its own key. Its lease can still expire."),
                &["lock.kind=token-lua"],
            ),
            ADD_REPLICA,
        ],
        difference: Some(msg!("This game has no server C and no slow network: you hold A back before its DEL.")),
        code: &[SET, READ, WRITE, DEL],
        settings: &["lock.kind=set-nx-ex"],
        client_moves: BASIC_MOVES,
        server_moves: &[],
        solution: Some("s0s0s0wwws1s0"),
    },
    Level {
        name: "v4",
        title: msg!("v4 Lua release"),
        description: msg!("One Lua script deletes the key only for its owner."),
        task: SELL_TWICE,
        goal: Property::NoOversell,
        hints: [msg!("What happens if a sale takes longer than the lease?"), OUTLAST_LEASE],
        conclusion: msg!("The script protects the key. It does not stop the lease from expiring during a sale."),
        repairs: &[USE_REDLOCK, USE_WATCHDOG, ADD_REPLICA],
        difference: None,
        code: &[SET, READ, WRITE, "EVAL if GET lock == my_id: DEL lock"],
        settings: &[],
        client_moves: BASIC_MOVES,
        server_moves: &[],
        solution: Some("s0s0wwws1s1s1s0"),
    },
    Level {
        name: "v5",
        title: msg!("v5 watchdog"),
        description: msg!(
            "A watchdog renews the lease of a slow client. You have a new move: *Freeze* stops a whole process, as garbage collection does."
        ),
        task: SELL_TWICE,
        goal: Property::NoOversell,
        hints: [msg!("Where does the watchdog run?"), FREEZE_PAST_LEASE],
        conclusion: msg!("A frozen process has a frozen watchdog. No lease can prevent a late write."),
        repairs: &[USE_REDLOCK, ADD_REPLICA, USE_FENCING],
        difference: None,
        code: &[SET, READ, WRITE, UNLOCK],
        settings: &["lock.kind=watchdog"],
        client_moves: WITH_FREEZE,
        server_moves: &[],
        solution: Some("s0s0p0wwws1s1s1r0s0"),
    },
    Level {
        name: "failover",
        title: msg!("A master and its replica"),
        description: msg!(
            "The replica gets each change 3 s late, and takes over if the master fails. Can you win before a lease expires?"
        ),
        task: SELL_TWICE,
        goal: Property::NoOversell,
        hints: [
            msg!("Compare the two servers just after a client has taken the lock."),
            msg!("Step **A** twice, and fail over. Step **B** past its write, then step **A**."),
        ],
        conclusion: msg!(
            "A lease can still expire. And the master answers before it replicates, so a failover can lose it early."
        ),
        repairs: &[
            Repair::new(
                msg!("Use a longer TTL"),
                msg!("That allows for slower work, but does not help a key that is lost."),
                &["ttl=10m"],
            ),
            Repair::new(
                msg!("Wait for one of two replicas (WAIT)"),
                msg!(
                    "This only lowers the risk: the other replica may take over, or WAIT may go to a new master that never had the key."
                ),
                &["lock.kind=wait-replicas", "lock.wait_timeout=5s", "servers.replicas=2"],
            ),
            CHECK_VERSION,
        ],
        difference: None,
        code: &[SET, READ, WRITE, UNLOCK],
        settings: &["servers.redis=replicated", "servers.lag=3s"],
        client_moves: WITH_FREEZE,
        server_moves: &[Verb::FailOver],
        solution: Some("s0s0f0s1s1s1s0"),
    },
    Level {
        name: "redlock",
        title: msg!("Redlock"),
        description: msg!("A client needs its key on three of five independent nodes. Each keeps it for 10 s."),
        task: SELL_TWICE,
        goal: Property::NoOversell,
        hints: [msg!("Do five keys last longer than one? And how many nodes must forget theirs?"), FREEZE_PAST_LEASE],
        conclusion: msg!(
            "Five keys expire just as one does. Restarts or clock jumps on three nodes end the lease even sooner."
        ),
        repairs: &[
            Repair::new(
                msg!("Save every write to disk"),
                msg!("The key now survives a restart, but it still expires."),
                &["servers.persistence=always"],
            ),
            RETRY_FASTER,
            CHECK_VERSION,
        ],
        difference: None,
        code: &["SET lock my_id NX EX 10  # ×5", READ, WRITE, UNLOCK],
        settings: &["lock.kind=redlock", "servers.redis=independent"],
        client_moves: WITH_FREEZE,
        server_moves: &[Verb::Restart, Verb::JumpClock],
        solution: Some("s0s0p0wwws1s1s1r0s0"),
    },
    Level {
        name: "fencing",
        title: msg!("Fencing tokens"),
        description: msg!(
            "Each lease comes with a number, its *fencing token*. The stock refuses a lower number than it has seen."
        ),
        task: SELL_TWICE,
        goal: Property::NoOversell,
        hints: [msg!("Which number has the stock seen when a late write arrives?"), OUTLAST_LEASE],
        conclusion: msg!(
            "Once the newer holder has read the stock, the older one cannot write it. No pause or crash of a client changes that."
        ),
        repairs: &[],
        difference: Some(msg!("This game has one Redis and no failover. Are pauses and crashes enough?")),
        code: &[
            "t = lock()",
            "UPDATE items SET fence = t\n    WHERE fence <= t\nn = read_stock()",
            "if n > 0: UPDATE items\n    SET stock = n - 1\n    WHERE fence <= t",
            UNLOCK,
        ],
        settings: &["lock.kind=fenced"],
        client_moves: WITH_FREEZE,
        server_moves: &[],
        solution: None,
    },
    Level {
        name: "double-charge",
        title: msg!("One order, sent twice"),
        description: msg!(
            "Both clients get the same order. Under the lock, each checks that it is not paid yet, and calls a payment service."
        ),
        task: msg!("Charge the card twice."),
        goal: Property::ExactlyOnce,
        hints: [
            msg!("Is there a moment at which the card is charged, but the order does not say so?"),
            msg!("Crash **A** just after its charge. Then step **B** until it charges."),
        ],
        conclusion: msg!("A client can stop between its check, its charge and its record. No lock closes those gaps."),
        repairs: &[
            USE_FENCING,
            Repair::new(
                msg!("Send an idempotency key with the charge"),
                msg!("The service ignores a second charge with the same order id."),
                &["third_party.idempotency_key=true"],
            ),
            USE_WATCHDOG,
        ],
        difference: Some(msg!("In this game, no reply is lost. Instead, the same order reaches both A and B.")),
        code: &["lock()", "if paid: unlock(); return", "charge(card)", "paid = 1", UNLOCK],
        settings: &[
            "resource.kind=job",
            "resource.initial=",
            "resource.name=paid",
            // Marking an order as paid twice is harmless.
            "resource.idempotency_key=true",
            "operation=order",
            "skip_if_done=true",
            "steps=['lock', '1s', 'read', '1s', 'call', '1s', 'write', '1s', 'unlock']",
        ],
        client_moves: WITH_FREEZE,
        server_moves: &[],
        solution: Some("s0s0s0c0wwws1s1s1"),
    },
];
