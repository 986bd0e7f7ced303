//! Compares the skill's ORM examples with the code that they describe, on real SQLAlchemy and PostgreSQL.

use std::env;

use locklab_core::checker::check;
use locklab_core::history::History;
use locklab_live_driver::testing::free_port;

use crate::support::{locklab, workspace};
use crate::test_database::{TestDatabase, shell_command};

/// Debian installs SQLAlchemy for its own Python, which may not be the first on the PATH.
const PROGRAM: &str = "/usr/bin/python3 -B cli/tests/live/programs/orm.py";

struct Example {
    name: &'static str,
    counted: Counted,
    /// The steps of the program's fixed variant, which are also those that the faulty code seems to have.
    fix: &'static str,
}

/// The effect that should happen once.
#[derive(Clone, Copy)]
enum Counted {
    Charges,
    Sales,
}

const EXAMPLES: [Example; 2] = [
    Example {
        name: "orm-late-write",
        counted: Counted::Charges,
        fix: "payer.steps=['begin', 'read', '50ms', 'write to=paid', 'call', 'commit']",
    },
    Example {
        name: "orm-second-read",
        counted: Counted::Sales,
        fix: "buyer.steps=['begin', 'read', 'read for-update', '50ms', 'write', 'commit']",
    },
];

#[test]
fn the_skill_s_orm_examples_end_as_with_sqlalchemy() {
    if env::var_os("LOCKLAB_TEST_ALL").is_none() {
        return;
    }
    let port = free_port().unwrap();
    let client = format!("psql -Xq -h127.0.0.1 -p{port} -Ushop postgres -c");
    let _server = TestDatabase::start("postgres", port, client, "CREATE DATABASE shop");
    for Example { name, counted, fix } in EXAMPLES {
        assert_eq!([real(port, name, ""), simulated(name, &[], counted)], [2, 2], "{name}");
        assert_eq!([real(port, name, "fixed"), simulated(name, &["--set", fix], counted)], [1, 1], "{name}, fixed");
    }
}

/// Returns the number of charges or sales with SQLAlchemy.
fn real(port: u16, name: &str, variant: &str) -> usize {
    let line = format!("{PROGRAM} postgresql+psycopg2://shop@127.0.0.1:{port}/shop {name} {variant}");
    let output = shell_command(&line).current_dir(workspace()).output().unwrap();
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap().trim().parse().unwrap()
}

/// Returns the number of charges or sales in a run without faults.
fn simulated(name: &str, options: &[&str], counted: Counted) -> usize {
    let file = format!("skills/locklab/examples/{name}.toml");
    let output = locklab(&[&["run", &file, "--format", "history"], options].concat());
    let report = check(&History::from_jsonl(&output.stdout).expect(&output.stderr));
    let effects = report.accounting.operations.iter().flat_map(|operation| &operation.effects);
    let counted_effects = effects.filter(|effect| match counted {
        Counted::Charges => effect.step.cell.is_none(),
        Counted::Sales => effect.step.cell.is_some(),
    });
    counted_effects.filter(|effect| effect.has_happened()).count()
}
