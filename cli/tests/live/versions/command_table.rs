//! Compares the table of Redis commands with what real servers say about their commands.

use std::collections::BTreeSet;

use locklab_core::wire::{Command, CommandSpec, KeySpec, key_positions};
use locklab_live_driver::testing::TestRedis;
use redis::{Connection, Value};

/// One entry of the reply to `COMMAND INFO`, merged with the entries of its subcommands.
struct Info {
    name: String,
    arity: i8,
    flags: Vec<String>,
    /// The first key, the last key and the step.
    range: [isize; 3],
    is_container: bool,
}

impl Info {
    fn parse(entry: &Value) -> Info {
        let fields = entry.as_sequence().unwrap();
        let subcommands = fields[9].as_sequence().unwrap();
        let mut info = Info {
            name: parse::<String>(&fields[0]).to_uppercase(),
            arity: parse(&fields[1]),
            flags: parse(&fields[2]),
            range: [3, 4, 5].map(|index| parse(&fields[index])),
            is_container: !subcommands.is_empty(),
        };
        for subcommand in subcommands.iter().map(Info::parse) {
            info.flags.extend(subcommand.flags);
            info.range = info.range.max(subcommand.range);
        }
        info
    }

    fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|known| known == flag)
    }
}

fn parse<T: redis::FromRedisValue>(value: &Value) -> T {
    T::from_redis_value(value.clone()).unwrap()
}

#[test]
fn command_table_agrees_with_command_info() {
    let mut unconfirmed: BTreeSet<&str> = CommandSpec::all().iter().map(|spec| spec.name).collect();
    for binary in super::binaries() {
        let server = TestRedis::with_binary(Some(&binary));
        let mut connection = redis::Client::open(("127.0.0.1", server.port())).unwrap().get_connection().unwrap();
        let entries: Vec<Value> = redis::cmd("COMMAND").arg("INFO").query(&mut connection).unwrap();
        for info in entries.iter().map(Info::parse) {
            let context = format!("{} of {}", info.name, binary.display());
            let spec = CommandSpec::find(info.name.as_bytes()).unwrap_or_else(|| panic!("no row for {context}"));
            // Redis 7.2 gave these an option.
            let arity = if matches!(spec.name, "ZRANK" | "ZREVRANK") { info.arity.abs() } else { info.arity };
            assert_eq!(spec.arity, arity, "{context}");
            // Only Valkey has a subcommand of `CLUSTER` that writes.
            assert_eq!(spec.flags.writes(), info.has("write") && spec.name != "CLUSTER", "{context}");
            assert_eq!(spec.flags.is_read_only(), info.has("readonly") && !info.has("write"), "{context}");
            assert_eq!(spec.flags.is_container(), info.is_container, "{context}");
            assert_same_keys(spec, &info, &mut connection, &context);
            unconfirmed.remove(spec.name);
        }
    }
    assert!(unconfirmed.is_empty(), "no server has {unconfirmed:?}");
}

/// Compares fixed key positions with `COMMAND INFO`, and the others with `COMMAND GETKEYS` for one call.
fn assert_same_keys(spec: &CommandSpec, info: &Info, connection: &mut Connection, context: &str) {
    assert_eq!(matches!(spec.keys, KeySpec::Keyless | KeySpec::Range(..)), !info.has("movablekeys"), "{context}");
    let arguments = match spec.keys {
        KeySpec::Irregular => return,
        KeySpec::Keyless => return assert_eq!(info.range, [0; 3], "{context}"),
        KeySpec::Range(first, last, step) => {
            return assert_eq!(info.range, [first.cast_signed(), last, step.cast_signed()], "{context}");
        }
        // Either of the first two arguments may be `numkeys`.
        KeySpec::Counted(..) | KeySpec::StoreCounted => "2 3 a b c d e f",
        KeySpec::Streams => "GROUP group consumer STREAMS a b 0 1",
    };
    let words: Vec<&str> = [spec.name].into_iter().chain(arguments.split(' ')).collect();
    let expected: Vec<String> = redis::cmd("COMMAND").arg("GETKEYS").arg(&words).query(connection).expect(context);
    let positions = key_positions(Command::new(words.iter().copied()).args()).expect(context);
    assert_eq!(positions.map(|index| words[index]).collect::<Vec<_>>(), expected, "{context}");
}
