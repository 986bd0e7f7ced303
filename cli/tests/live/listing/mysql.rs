//! What a report says of MySQL alone: its lease row keeps time, and a foreign key deadlocks.

use locklab_core::edits::Edit;
use locklab_live_driver::testing::free_port;

use super::server::{OBSERVER, Server, SqlReply, Store};
use super::{PAUSE, edited};
use crate::cleanup::wait_until;
use crate::test_database::{Session, TestDatabase};

/// Five minutes before the server's clocks go forward, and five minutes before they go back.
const BEFORE_A_CHANGE: [u64; 2] = [1_774_745_700, 1_792_889_700];

#[test]
fn a_lease_row_lasts_as_long_when_the_clocks_change() {
    let mut server = Server::start(Store::Mysql);
    let text = edited(PAUSE, Store::Mysql, &["ttl=10m"], &[Edit::switch_to("lease-row")]).text();
    let statement = |start: &str| {
        let line = text.lines().find_map(|line| line.strip_prefix("+ ").filter(|it| it.starts_with(start)));
        line.expect(&text).split("  --").next().unwrap().replace(":lock_name", "'a'").replace(":owner_token", "'A'")
    };
    for start in BEFORE_A_CHANGE {
        server.clear();
        let offset = format!("SELECT timestampdiff(MINUTE, from_unixtime({start}), from_unixtime({start} + 600))");
        assert_ne!(server.observe(&offset).unwrap(), "10", "the server's clocks change");
        server.observe(&(statement("CREATE TABLE locks") + &statement("INSERT INTO locks").replace(';', "")));
        let acquired = [0, 299, 301, 599, 601].map(|seconds| {
            server.observe(&format!("SET timestamp = {}", start + seconds));
            matches!(server.sql(OBSERVER, &statement("UPDATE locks SET locked_by")), SqlReply::Done { count: 1, .. })
        });
        assert_eq!(acquired, [true, false, false, false, true], "{text}");
    }
}

#[test]
fn an_insert_before_the_update_of_its_parent_deadlocks_unless_the_parent_is_locked_first() {
    let port = free_port().unwrap();
    let client =
        format!("mariadb --no-defaults -h127.0.0.1 -P{port} -uann shop --skip-column-names --unbuffered --force");
    let schema = "CREATE TABLE item (id int PRIMARY KEY, stock int); INSERT INTO item VALUES (1, 9); \
                  CREATE TABLE orders (item int, FOREIGN KEY (item) REFERENCES item (id))";
    let database = TestDatabase::start("mariadb", port, format!("{client} -e"), schema);
    for (lock, deadlocks) in [("", 1), ("SELECT id FROM item WHERE id = 1 FOR UPDATE;", 0)] {
        let [mut first, mut second] = [(); 2].map(|()| Session::open(&client));
        let insert = format!("BEGIN; {lock} INSERT INTO orders VALUES (1);");
        let update = "UPDATE item SET stock = stock - 1 WHERE id = 1;\nCOMMIT; SELECT 'END';";
        first.send(&format!("{insert} SELECT 'END';"));
        first.receive();
        second.send(&format!("{insert}\n{update}"));
        wait_until("the second transaction waits for the item", || {
            let running = database.query("SELECT info FROM information_schema.processlist");
            running.lines().any(|line| line.starts_with("UPDATE item") || line.ends_with("FOR UPDATE"))
        });
        first.send(update);
        let lines = [first.receive().0, second.receive().0].concat();
        assert_eq!(lines.iter().filter(|line| line.starts_with("ERROR 1213")).count(), deadlocks, "{lines:?}");
    }
}
