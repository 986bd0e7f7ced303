//! PostgreSQL and MariaDB servers that a test reaches through their own command-line clients.

use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

/// A database server. It is stopped when the test ends, also by a kill.
pub struct TestDatabase {
    /// Waits for the end of its input.
    shell: Child,
    /// A command that runs SQL.
    client: String,
    dir: TempDir,
}

impl TestDatabase {
    /// Runs the functions `start_KIND` and `stop_KIND` of `programs/databases.sh`.
    pub fn start(kind: &str, port: u16, client: String, schema: &str) -> TestDatabase {
        let dir = tempfile::tempdir().unwrap();
        let functions = include_str!("programs/databases.sh");
        let script = format!("{functions}\nstart_{kind} {port} >log 2>&1 </dev/null; touch started; cat; stop_{kind}");
        let shell = Command::new("sh").args(["-c", &script]).current_dir(&dir).stdin(Stdio::piped()).spawn();
        let mut database = TestDatabase { shell: shell.unwrap(), client, dir };
        while !database.dir.path().join("started").exists() {
            assert!(database.shell.try_wait().unwrap().is_none());
            std::thread::sleep(std::time::Duration::from_millis(20));
        }
        database.query(schema);
        database
    }

    pub fn query(&self, sql: &str) -> String {
        shell(&format!("{} {}", self.client, shlex::try_quote(sql).unwrap()))
    }
}

impl Drop for TestDatabase {
    fn drop(&mut self) {
        self.shell.wait().unwrap();
    }
}

/// Builds a shell command that has the password of MariaDB.
pub fn shell_command(line: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", line]).env("MYSQL_PWD", "open-sesame");
    command
}

/// Runs a [`shell_command`] that must succeed, and returns its output.
pub fn shell(line: &str) -> String {
    let output = shell_command(line).output().unwrap();
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}
