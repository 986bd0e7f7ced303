//! The application under test: its Redis, its proxies, and the commands that act on it.
//!
//! The commands are the user's: `server`, `reset`, `done`, `check` or `state`, and the
//! [actions](crate::Spec::actions) A and B. The proxies record the [steps](crate::Step) of a
//! request while the request has the *turn*.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use locklab_core::i18n::Text;
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_live_driver::toolkit::{LivePersistence, RedisProgram, RedisServer, Supervisor};
use locklab_live_driver::{LiveError, LiveErrorKind};

use super::database::Databases;
use super::environment::CommandEnvironment;
use super::keyspace::{KeyspaceClient, KeyspaceSnapshot};
use super::link::{ServiceProxy, lock};
use super::recorder::TrafficRecorder;
use super::shell::{Process, Shell, Variables};
use super::sqlite::SqliteFiles;
use super::stop::Stop;
use crate::actor::{Actor, PerActor};
use crate::console::Console;
use crate::options::RaceOptions;
use crate::secrets::Secrets;
use crate::spec::{Judge, Spec};
use crate::step::{Label, Origin};
use crate::trace::{Answer, RequestEvent, RequestEventKind};

/// The pause between two polls of the application.
const TICK: Duration = Duration::from_millis(2);

/// How often leases are extended during a pause. `keyspace.lua` leaves each at least one second.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_millis(100);

/// The variable with the path of an empty folder for the user's commands.
const RACE_DIR: &str = "RACE_DIR";

/// The exit codes with which a shell reports that it could not run a command.
const NOT_EXECUTABLE: [i32; 2] = [126, 127];

/// The fields are dropped in this order: the processes first, and the supervisor with its directory last.
pub struct Application<'a> {
    pub spec: &'a Spec,
    pub options: &'a RaceOptions,
    pub console: &'a dyn Console,
    pub recorder: Arc<TrafficRecorder>,
    /// The current run of each action.
    actions: PerActor<Option<Action>>,
    /// The [answer](crate::Answer) of each action that has ended since the last reset. A repetition does
    /// not replace it.
    pub answers: PerActor<Option<Answer>>,
    /// The running `server` commands, in their order.
    pub servers: Vec<Process>,
    /// Finished commands whose descendants may be services, such as a database that `setup` has started.
    daemons: Vec<Process>,
    pub environment: CommandEnvironment,
    /// The SQL databases, if they are compared or restored.
    pub databases: Databases,
    keyspace: Arc<Mutex<KeyspaceClient>>,
    snapshot: KeyspaceSnapshot,
    /// The steps that the servers send when `state` queries them. They must not be recorded as steps of a request.
    state_labels: Vec<Label>,
    last_keep_alive: Option<Instant>,
    _redis: RedisServer,
    pub shell: Shell,
}

struct Action {
    process: Process,
    /// Whether its exit has been recorded in the trace.
    is_recorded: bool,
    /// Whether its exit code and output become the action's answer, which `check` sees. False for a repetition.
    is_visible: bool,
}

/// What `check` or `state` said.
#[derive(Debug)]
pub struct Reading {
    pub is_success: bool,
    /// The message of a check, or the whole output of `state`. Passwords are hidden.
    pub text: String,
    /// The last lines of its stdout and stderr, for an error message.
    pub log: String,
}

impl<'a> Application<'a> {
    /// Starts Redis and the proxies, but none of the user's commands.
    pub fn prepare(
        spec: &'a Spec,
        options: &'a RaceOptions,
        console: &'a dyn Console,
    ) -> Result<Application<'a>, Stop> {
        let mut supervisor = Supervisor::start()?;
        let dir = supervisor.create_temp_dir()?;
        let program = RedisProgram::select(options.server_binary.as_deref())?;
        let arguments = vec!["--databases".to_owned(), "1024".to_owned()];
        let redis = RedisServer::start(&program, dir.join("redis"), LivePersistence::Disabled, arguments, None)?;
        supervisor.register_processes(redis.process_id())?;

        let scratch = dir.join("scratch");
        fs::create_dir(&scratch).map_err(LiveError::temp_file(&scratch))?;
        let shell = Shell::new(options.folder.clone(), dir, supervisor);
        let mut base = Variables::from([(RACE_DIR.to_owned(), scratch.display().to_string())]);
        for actor in Actor::BOTH {
            let [stdout, stderr] = shell.output_files(&actor.to_string());
            base.insert(format!("OUTPUT_{actor}"), stdout.display().to_string());
            base.insert(format!("ERRORS_{actor}"), stderr.display().to_string());
        }

        let recorder = Arc::new(TrafficRecorder::new());
        let keyspace = Arc::new(Mutex::new(KeyspaceClient::new(redis.connect()?)));
        let proxy = ServiceProxy {
            service: Some(0),
            origin: Origin::Unknown,
            target: redis.address(),
            recorder: recorder.clone(),
            keyspace: Some(keyspace.clone()),
        };
        let environment = CommandEnvironment::open(spec, base, &proxy, options.allows_remote)?;
        recorder.state().secrets = find_secrets(spec, &environment);
        Ok(Application {
            spec,
            options,
            console,
            recorder,
            actions: PerActor::default(),
            answers: PerActor::default(),
            servers: Vec::new(),
            daemons: Vec::new(),
            environment,
            databases: Databases::default(),
            keyspace,
            snapshot: KeyspaceSnapshot::default(),
            state_labels: Vec::new(),
            last_keep_alive: None,
            _redis: redis,
            shell,
        })
    }

    pub fn keyspace(&self) -> MutexGuard<'_, KeyspaceClient> {
        lock(&self.keyspace)
    }

    /// Remembers the contents of Redis, and with `snapshot` those of the databases. Every reset returns to them.
    pub fn take_snapshot(&mut self) -> Result<(), Stop> {
        let snapshot = self.keyspace().snapshot()?;
        self.snapshot = snapshot;
        if self.spec.has_snapshot || self.spec.judge == Judge::Outcome {
            self.databases = Databases::find(&self.environment);
        }
        if self.spec.has_snapshot { self.databases.save() } else { Ok(()) }
    }

    /// Cuts the application off from its services, and leaves the databases as they were saved.
    ///
    /// The servers keep running, because one of them may be a database.
    pub fn finish(&mut self) -> Result<(), Stop> {
        self.end_actions();
        self.environment.close_proxies();
        let open = std::mem::take(&mut self.recorder.state().open);
        for slot in open.iter().filter_map(Weak::upgrade) {
            if let Some(connection) = slot.get() {
                connection.close();
            }
        }
        self.databases.finish()
    }

    pub fn restore_redis(&self) -> Result<(), Stop> {
        Ok(self.keyspace().restore(&self.snapshot)?)
    }

    /// Looks for SQLite databases in the folders that the commands are given.
    pub fn sqlite_databases(&self) -> SqliteFiles {
        SqliteFiles::find(&[&self.options.folder, Path::new(&self.environment.direct[RACE_DIR])])
    }

    /// Ends the actions, restores what was saved, runs `reset`, and begins a new trace.
    pub fn reset(&mut self) -> Result<(), Stop> {
        self.end_actions();
        self.answers = PerActor::default();
        for actor in Actor::BOTH {
            self.shell.clear_output(&actor.to_string())?;
        }
        self.restore_redis()?;
        self.databases.restore()?;
        if let Some(command) = &self.spec.reset {
            let process = self.run("reset", command)?;
            self.expect_success("reset", process)?;
        }
        self.recorder.next_run();
        self.recorder.state().calls.clear();
        Ok(())
    }

    /// Kills what is left of both actions, and stops recording.
    pub fn end_actions(&mut self) {
        self.recorder.next_run();
        self.actions = PerActor::default();
    }

    /// Starts an action, and gives it the turn.
    pub fn start_action(&mut self, actor: Actor) -> Result<(), Stop> {
        self.spawn_action(actor, /* is_visible */ true)
    }

    /// Like [`start_action`](Self::start_action), but the check still sees the output of the previous run.
    pub fn repeat_action(&mut self, actor: Actor) -> Result<(), Stop> {
        self.spawn_action(actor, /* is_visible */ false)
    }

    fn spawn_action(&mut self, actor: Actor, is_visible: bool) -> Result<(), Stop> {
        self.actions[actor] = None;
        self.recorder.update(|run| {
            run.give_turn(actor);
            run.record(actor, RequestEventKind::Started);
        });
        let mut variables = self.environment.proxied[&Origin::Action(actor)].clone();
        variables.insert("ACTOR".to_owned(), actor.to_string());
        let name = if is_visible { actor.to_string() } else { format!("{actor}-again") };
        let process = self.shell.spawn(&name, &self.spec.actions[actor], &variables)?;
        self.actions[actor] = Some(Action { process, is_recorded: false, is_visible });
        Ok(())
    }

    /// Returns whether the action has been started, and its exit has not been recorded yet.
    pub fn is_running(&self, actor: Actor) -> bool {
        self.actions[actor].as_ref().is_some_and(|action| !action.is_recorded)
    }

    /// Returns whether any process could still send something.
    pub fn has_processes(&mut self) -> bool {
        let has_actions = Actor::BOTH
            .into_iter()
            .any(|actor| self.actions[actor].as_mut().is_some_and(|action| !action.process.is_gone()));
        has_actions || !self.servers.is_empty() || self.daemons.iter_mut().any(|daemon| !daemon.is_gone())
    }

    /// Waits for an action that runs without pauses or faults, and fails if it hangs or cannot be run.
    pub fn await_action(&mut self, actor: Actor) -> Result<(), Stop> {
        let limit = self.options.command_limit();
        let has_ended = self.wait_until(limit, |application| Ok(!application.is_running(actor)))?;
        let name = format!("action {actor}");
        let process = &self.actions[actor].as_ref().expect("the action has been started").process;
        if !has_ended {
            return Err(self.timeout_error(&name, limit, process));
        }
        self.expect_executable(&name, process)
    }

    /// Runs `check` or `state`, if there is one.
    pub fn run_judge(&mut self) -> Result<Option<Reading>, Stop> {
        let judge = &self.spec.judge;
        let Some(command) = judge.command() else { return Ok(None) };
        let process = self.run(if judge.is_state() { "state" } else { "check" }, command)?;
        let is_success = process.has_succeeded();
        let state = judge.is_state().then(|| process.stdout());
        // A `state` that failed without any output is reported by its error message, as a check is.
        let text = match state {
            Some(state) if is_success || !state.is_empty() => state,
            _ => process.message(),
        };
        Ok(Some(Reading { is_success, text: self.hide_secrets(&text), log: self.hide_secrets(&process.log()) }))
    }

    /// Returns what `state` prints before any request, and learns which steps it causes.
    pub fn read_initial_state(&mut self) -> Result<Option<String>, Stop> {
        // Steps are recorded only while some request has the turn.
        self.recorder.update(|run| run.give_turn(Actor::A));
        let state = self.read_state()?;
        self.state_labels = self.recorder.next_run().steps.into_iter().map(|step| step.label).collect();
        Ok(state)
    }

    /// Returns what `state` prints, if there is such a command. The steps that it causes are not recorded, but other
    /// steps that arrive meanwhile are.
    pub fn read_state(&mut self) -> Result<Option<String>, Stop> {
        if !self.spec.judge.is_state() {
            return Ok(None);
        }
        self.recorder.state().muted = self.state_labels.clone();
        let reading = self.run_judge()?;
        self.recorder.state().muted.clear();
        Ok(reading.map(|reading| reading.text))
    }

    /// Runs `done`, and returns whether it succeeded. Returns true if there is no such command.
    pub fn is_done(&mut self) -> Result<bool, Stop> {
        let Some(command) = &self.spec.done else { return Ok(true) };
        Ok(self.run("done", command)?.has_succeeded())
    }

    /// Runs a command whose traffic is not recorded, and waits for its exit.
    pub fn run(&mut self, name: &str, command: &str) -> Result<Process, Stop> {
        let mut variables = self.environment.direct.clone();
        for actor in Actor::BOTH {
            variables.insert(
                format!("STATUS_{actor}"),
                self.answers[actor].as_ref().map(|answer| answer.status.to_string()).unwrap_or_default(),
            );
        }
        let process = self.shell.spawn(name, command, &variables)?;
        let limit = self.options.command_limit();
        if !self.wait_until(limit, |_| Ok(process.exit().is_some()))? {
            return Err(self.timeout_error(name, limit, &process));
        }
        self.expect_executable(name, &process)?;
        Ok(process)
    }

    /// Fails unless a finished command succeeded. Its descendants keep running.
    pub fn expect_success(&mut self, name: &str, process: Process) -> Result<(), Stop> {
        if let Some(exit) = process.exit().filter(|exit| exit.code != 0) {
            let problem = tr!("`{name}` failed with exit code {code}", name, code = exit.code.to_string());
            return Err(Stop::could_not_run(self.with_output(problem, &process), None));
        }
        self.daemons.retain_mut(|daemon| !daemon.is_gone());
        self.daemons.push(process);
        Ok(())
    }

    /// Waits until `condition` holds, and returns whether it did within `limit`.
    pub fn wait_until(
        &mut self,
        limit: Span,
        mut condition: impl FnMut(&mut Self) -> Result<bool, Stop>,
    ) -> Result<bool, Stop> {
        let start = Instant::now();
        loop {
            self.poll()?;
            if condition(self)? {
                return Ok(true);
            }
            if start.elapsed() >= Duration::from_micros(limit.micros()) {
                return Ok(false);
            }
            thread::sleep(TICK);
        }
    }

    pub fn wait(&mut self, span: Span) -> Result<(), Stop> {
        self.wait_until(span, |_| Ok(false)).map(drop)
    }

    /// Notices interrupts and exits, and keeps leases from expiring while a request is held.
    pub fn poll(&mut self) -> Result<(), Stop> {
        if self.console.is_interrupted() {
            return Err(Stop::Interrupted);
        }
        Actor::BOTH.into_iter().for_each(|actor| self.record_end(actor));
        if !self.recorder.state().run.is_holding() {
            self.last_keep_alive = None;
        } else if self.last_keep_alive.is_none_or(|last| last.elapsed() >= KEEP_ALIVE_INTERVAL) {
            self.last_keep_alive = Some(Instant::now());
            self.keyspace().keep_alive()?;
        }
        (0..self.servers.len()).try_for_each(|index| self.check_server(index))
    }

    fn record_end(&mut self, actor: Actor) {
        let Some(action) = self.actions[actor].as_mut().filter(|action| !action.is_recorded) else { return };
        let Some(exit) = action.process.exit() else { return };
        action.is_recorded = true;
        if action.is_visible {
            // Standard error is used only for a failure without other output. Otherwise it has just logs and progress.
            let stdout = action.process.stdout();
            let output = if stdout.is_empty() && exit.code != 0 { action.process.message() } else { stdout };
            self.answers[actor] = Some(Answer { status: exit.code, output });
        }
        let mut state = self.recorder.state();
        let answer = Answer { status: exit.code, output: state.secrets.hide(&action.process.message()) };
        let at = state.time_of(exit.at);
        state.run.trace.events.push(RequestEvent { at, actor, kind: RequestEventKind::Ended(answer) });
    }

    /// Fails if a server has exited, unless it exited with 0 and left a daemon running.
    fn check_server(&mut self, index: usize) -> Result<(), Stop> {
        let Some(exit) = self.servers[index].exit() else { return Ok(()) };
        if exit.code == 0 && !self.servers[index].is_gone() {
            return Ok(());
        }
        let problem =
            tr!("{server} exited with code {code}", server = self.server_name(index), code = exit.code.to_string());
        Err(Stop::ServerExited(LiveError::new(LiveErrorKind::Other, self.with_output(problem, &self.servers[index]))))
    }

    pub fn server_name(&self, index: usize) -> Text {
        if self.spec.servers.len() == 1 { tr!("the server") } else { tr!("server {number}", number = index as u64 + 1) }
    }

    /// Appends the end of a command's output to a message.
    pub fn with_output(&self, problem: Text, process: &Process) -> Text {
        quote(problem, &self.hide_secrets(&process.log()))
    }

    /// Appends the end of the output of each server that has printed something.
    pub fn with_server_output(&self, mut problem: Text) -> Text {
        for (index, server) in self.servers.iter().enumerate().filter(|(_, server)| !server.log().is_empty()) {
            let output = self.with_output(tr!("{server} is running", server = self.server_name(index)), server);
            problem = tr!("{first}\n{second}", first = problem, second = output);
        }
        problem
    }

    pub fn hide_secrets(&self, text: &str) -> String {
        self.recorder.state().secrets.hide(text)
    }

    /// Returns the error for a command that did not finish within `limit`.
    pub fn timeout_error(&self, name: &str, limit: Span, process: &Process) -> Stop {
        let problem = tr!("`{name}` did not finish within {limit}", name, limit);
        Stop::could_not_run(
            self.with_output(problem, process),
            Some(tr!("if it is only slow, raise --timeout: this limit grows with it")),
        )
    }

    fn expect_executable(&self, name: &str, process: &Process) -> Result<(), Stop> {
        if process.exit().is_some_and(|exit| NOT_EXECUTABLE.contains(&exit.code)) {
            return Err(Stop::could_not_run(self.with_output(tr!("`{name}` could not be run", name), process), None));
        }
        Ok(())
    }
}

impl Drop for Application<'_> {
    fn drop(&mut self) {
        // Starting a new run releases all held messages. Otherwise the threads of a paused connection would never end.
        self.recorder.next_run();
    }
}

/// Appends what a command printed to a message, indented.
pub fn quote(problem: Text, output: &str) -> Text {
    if output.is_empty() {
        return tr!("{problem}; it printed nothing", problem);
    }
    let output: String = output.lines().map(|line| format!("\n    {line}")).collect();
    tr!("{problem}; its output ends with:{output}", problem, output)
}

fn find_secrets(spec: &Spec, environment: &CommandEnvironment) -> Secrets {
    let mut secrets = Secrets::default();
    for (name, value) in env::vars_os() {
        secrets.add_variable(&name.to_string_lossy(), &value.to_string_lossy());
    }
    environment.direct.iter().for_each(|(name, value)| secrets.add_variable(name, value));
    spec.commands().for_each(|command| secrets.add_within(command));
    secrets
}
