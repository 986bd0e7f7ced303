//! Runs SQL through `psql`, or through `mariadb` or `mysql`.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};
use std::{env, thread};

use locklab_core::i18n::Text;
use locklab_core::tr;
use locklab_live_driver::toolkit::{describe_io_error, shell_word};

use crate::lab::environment::Account;
use crate::lab::protocol::greets_as_mysql;
use crate::lab::shell::Variables;
use crate::lab::stop::Stop;
use crate::login::Login;
use crate::sql::Dialect;

/// How long a service may take to say what it is.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// PostgreSQL's `SSLRequest`, which it answers with `S` or `N`.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

/// How long one script may take. The databases' own limits on waiting for a lock are much shorter.
const SCRIPT_TIMEOUT: Duration = Duration::from_secs(120);

const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Settings that make every session print values in the same way, and see every row.
const POSTGRES_SETTINGS: &str = "SET lock_timeout = '10s'; SET statement_timeout = 0; SET client_min_messages = error; \
    SET DateStyle = ISO; SET TimeZone = UTC; SET extra_float_digits = 3; SET row_security = off;";

/// The same for MySQL, plus settings that allow any saved row to be inserted again.
const MYSQL_SETTINGS: &str = "SET lock_wait_timeout = 10, innodb_lock_wait_timeout = 10, time_zone = '+00:00', \
    sql_mode = 'NO_AUTO_VALUE_ON_ZERO', sql_safe_updates = 0, foreign_key_checks = 0, autocommit = 1; \
    /*!80000 SET information_schema_stats_expiry = 0 */;";

/// Runs SQL on one database.
#[derive(Debug)]
pub struct DatabaseClient {
    /// The variable that names it.
    pub variable: String,
    pub dialect: Dialect,
    address: SocketAddr,
    login: Login,
    /// The variables of the user's commands, which can have `PATH` or a client's own settings.
    environment: Variables,
}

impl DatabaseClient {
    /// Returns the client for `account`, if its service is a database. It is probed unless the URL gives the dialect.
    pub fn detect(account: &Account, address: SocketAddr, environment: &Variables) -> Option<DatabaseClient> {
        Some(DatabaseClient {
            variable: account.variable.clone(),
            dialect: account.login.dialect.or_else(|| probe(address).ok()?)?,
            address,
            login: account.login.clone(),
            environment: environment.clone(),
        })
    }

    pub fn is_same_database(&self, other: &DatabaseClient) -> bool {
        self.address == other.address && self.login.database == other.login.database
    }

    /// Runs statements up to the first that fails, and returns what they printed.
    pub fn run(&self, script: &str) -> Result<String, Text> {
        let settings = match self.dialect {
            Dialect::Postgres => POSTGRES_SETTINGS,
            Dialect::MySql if self.login.database.is_none() => {
                return Err(tr!("no variable has the name of the database"));
            }
            Dialect::MySql => MYSQL_SETTINGS,
        };
        let mut command = Command::new(self.program()?);
        command.args(self.arguments()).envs(&self.environment);
        command.envs(self.login.password.iter().map(|password| (self.password_variable(), password)));
        command.envs([("PGCONNECT_TIMEOUT", "10"), ("PGCLIENTENCODING", "UTF8")]);
        let output = run_with_input(&mut command, &format!("{settings}\n{script}"))
            .map_err(|error| describe_io_error(&error))?;
        match output.status {
            Some(status) if status.success() => Ok(output.stdout),
            Some(_) => Err(Text::same(last_error(&output.stderr))),
            None => Err(tr!("it did not answer within {seconds} s", seconds = SCRIPT_TIMEOUT.as_secs())),
        }
    }

    /// Returns the statement that prints the rows of `query`, one to a line, with tabs between the values.
    pub fn select(&self, query: &str) -> String {
        match self.dialect {
            Dialect::Postgres => format!("COPY ({query}) TO STDOUT;\n"),
            Dialect::MySql => format!("{query};\n"),
        }
    }

    /// Refers to the rows of `table` itself. PostgreSQL would include those of the tables that inherit from it.
    pub fn only(&self, table: &str) -> String {
        match self.dialect {
            Dialect::Postgres => format!("ONLY {table}"),
            Dialect::MySql => table.to_owned(),
        }
    }

    pub fn quote_name(&self, name: &str) -> String {
        match self.dialect {
            Dialect::Postgres => format!("\"{}\"", name.replace('"', "\"\"")),
            Dialect::MySql => format!("`{}`", name.replace('`', "``")),
        }
    }

    pub fn quote_text(&self, text: &str) -> String {
        let prefix = if self.dialect == Dialect::Postgres { "E" } else { "" };
        format!("{prefix}'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
    }

    /// Returns a shell command that runs the script which `query` selects. The command contains no password.
    pub fn command_for(&self, query: &str) -> String {
        let program = self.program().ok().and_then(|path| Some(path.file_name()?.to_string_lossy().into_owned()));
        let words: Vec<String> = program.into_iter().chain(self.arguments()).map(|word| shell_word(&word)).collect();
        let client = words.join(" ");
        // -c and -e run a statement. -r prints its result raw, without escaping.
        let option = if self.dialect == Dialect::Postgres { "-c" } else { "-re" };
        format!("{client} {option} '{query}' | {client}")
    }

    /// Returns the variable from which the client takes the password.
    pub fn password_variable(&self) -> &'static str {
        match self.dialect {
            Dialect::Postgres => "PGPASSWORD",
            Dialect::MySql => "MYSQL_PWD",
        }
    }

    /// Returns the path of the client.
    pub fn program(&self) -> Result<PathBuf, Text> {
        let names: &[&str] = if self.dialect == Dialect::Postgres { &["psql"] } else { &["mariadb", "mysql"] };
        let path = self.environment.get("PATH").map(OsString::from).or_else(|| env::var_os("PATH")).unwrap_or_default();
        let mut candidates = names.iter().flat_map(|name| env::split_paths(&path).map(move |folder| folder.join(name)));
        candidates.find(|file| file.is_file()).ok_or_else(|| match self.dialect {
            Dialect::Postgres => tr!("`psql` is not on PATH; on Debian, it is in the package postgresql-client"),
            Dialect::MySql => tr!("neither `mariadb` nor `mysql` is on PATH; on Debian, install mariadb-client"),
        })
    }

    /// Reports a failure as bad input, or as an unreachable service if the database accepts no connection.
    pub fn error(&self, problem: Text, hint: Text) -> Stop {
        if self.program().is_err() || TcpStream::connect_timeout(&self.address, PROBE_TIMEOUT).is_ok() {
            return Stop::bad_input(problem, hint);
        }
        Stop::unreachable(self.address, &self.variable)
    }

    fn arguments(&self) -> Vec<String> {
        let Login { user, database, .. } = &self.login;
        let (host, port) = (self.address.ip(), self.address.port());
        let (options, user_option) = match self.dialect {
            // -XqAtw: no psqlrc, quiet, unaligned, rows only, and no password prompt.
            Dialect::Postgres => (format!("-XqAtw -vON_ERROR_STOP=1 -h{host} -p{port}"), "-U"),
            // -BN: tab-separated rows without column names.
            Dialect::MySql => {
                // A password in an option file would override that of the application's user.
                let defaults = if user.is_some() { "--no-defaults" } else { "" };
                (format!("{defaults} -BN --default-character-set=utf8mb4 -h{host} -P{port}"), "-u")
            }
        };
        let user = user.iter().map(|user| format!("{user_option}{user}"));
        options.split_whitespace().map(str::to_owned).chain(user).chain(database.clone()).collect()
    }
}

/// Detects the dialect of a service: PostgreSQL answers an `SSLRequest`, and MySQL sends its greeting regardless.
fn probe(address: SocketAddr) -> io::Result<Option<Dialect>> {
    let mut stream = TcpStream::connect_timeout(&address, PROBE_TIMEOUT)?;
    stream.set_read_timeout(Some(PROBE_TIMEOUT))?;
    stream.write_all(&SSL_REQUEST)?;
    let mut reply = [0; 8];
    let length = stream.read(&mut reply)?;
    Ok(match &reply[..length] {
        b"S" | b"N" => Some(Dialect::Postgres),
        greeting => greets_as_mysql(greeting).then_some(Dialect::MySql),
    })
}

struct Output {
    /// `None` if it had to be killed.
    status: Option<ExitStatus>,
    stdout: String,
    stderr: String,
}

/// Runs a client to its end, even after Ctrl-C, so that no script is cut short.
fn run_with_input(command: &mut Command, input: &str) -> io::Result<Output> {
    let [mut stdin, stdout, stderr] = [tempfile::tempfile()?, tempfile::tempfile()?, tempfile::tempfile()?];
    stdin.write_all(input.as_bytes())?;
    stdin.rewind()?;
    let mut child =
        command.process_group(0).stdin(stdin).stdout(stdout.try_clone()?).stderr(stderr.try_clone()?).spawn()?;
    let deadline = Instant::now() + SCRIPT_TIMEOUT;
    while child.try_wait()?.is_none() && Instant::now() < deadline {
        thread::sleep(POLL_INTERVAL);
    }
    let status = child.try_wait()?;
    child.kill()?;
    child.wait()?;
    Ok(Output { status, stdout: read_back(stdout)?, stderr: read_back(stderr)? })
}

fn read_back(mut file: File) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns the line with a client's error, without the statement that it may quote.
fn last_error(stderr: &str) -> &str {
    let error = stderr.lines().rfind(|line| line.starts_with("ERROR") || line.starts_with("psql:"));
    error.unwrap_or(stderr).trim_start_matches("psql:").trim_start_matches(" error:").trim()
}
