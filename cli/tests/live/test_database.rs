//! PostgreSQL and MariaDB servers that a test reaches through their own command-line clients.

use std::io::{BufRead, BufReader, Lines, Write};
use std::process::{Child, ChildStdout, Command, Stdio};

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

/// A command-line client that stays connected. Its errors are part of its output.
pub struct Session {
    process: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Session {
    pub fn open(client: &str) -> Session {
        let mut command = shell_command(&format!("exec {client} 2>&1"));
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Session { output: BufReader::new(process.stdout.take().unwrap()).lines(), process }
    }

    pub fn send(&mut self, input: &str) {
        writeln!(self.process.stdin.as_mut().unwrap(), "{input}").unwrap();
    }

    /// Returns the lines before the one that starts with `END`, and the rest of that.
    pub fn receive(&mut self) -> (Vec<String>, String) {
        let mut lines = Vec::new();
        for line in self.output.by_ref().map(Result::unwrap) {
            match line.strip_prefix("END") {
                Some(rest) => return (lines, rest.trim().into()),
                None => lines.push(line),
            }
        }
        panic!("the client has exited: {lines:?}")
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}
