//! Reads the outcome of each run for the [`Comparison`], and runs the experiments that it asks for.
//!
//! The *outcome* is what a run has changed: rows, Redis keys, API calls and answers, or else the output of the user's
//! `state` command. A trial's outcome must match that of a [serial run](crate::SerialRun). An *experiment*
//! is a further serial run, which may show that a difference is only noise, such as a timestamp.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

use locklab_core::time::Span;
use locklab_core::tr;

use super::application::Application;
use super::link::lock;
use super::pace::Pace;
use super::protocol::parse_call;
use super::stop::Stop;
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::comparison::{Changes, Comparison, Contents, Experiment, Generator, SKIPPED_IDS};
use crate::conditions::Protocol;
use crate::problem::Problem;
use crate::spec::Judge;
use crate::step::{Access, ReplyKind, Step};

/// An experiment starts at least this long after the first serial runs, so that timestamps in whole seconds differ too.
const CLOCK_TICK: Span = Span::from_millis(1_100);

/// Feeds the data of each run to the [`Comparison`]. It reads no data if the user's `check` judges the runs instead.
#[derive(Debug)]
pub struct Comparer {
    pub comparison: Comparison,
    /// The contents after the last reset.
    before: Contents,
    /// The changes that [`compare`](Self::compare) last read.
    last: Changes,
    /// The end of the last serial run before the trials.
    rehearsed_at: Instant,
}

impl Comparer {
    pub fn new(application: &Application) -> Comparer {
        Comparer {
            comparison: Comparison::new(&application.spec.ignore, application.options.shows_text),
            before: Contents::default(),
            last: Changes::default(),
            rehearsed_at: Instant::now(),
        }
    }

    /// Resets the data, and records its contents before the run.
    pub fn reset(&mut self, application: &mut Application) -> Result<(), Stop> {
        application.reset()?;
        self.read_contents_before(application)
    }

    /// Adds the serial run that has just ended. `state` is the output of the user's `state` command.
    pub fn add_serial(&mut self, application: &Application, first: Actor, state: Option<String>) -> Result<(), Stop> {
        let changes = self.changes_since_reset(application, state)?;
        self.comparison.add_serial(first, changes);
        self.rehearsed_at = Instant::now();
        Ok(())
    }

    /// Returns how the outcome of the current run differs from the serial orders, if it does.
    pub fn compare(&mut self, application: &mut Application, baseline: &Baseline) -> Result<Option<Problem>, Stop> {
        self.last = self.read_changes(application)?;
        Ok(self.problem_in_last_run(application, baseline))
    }

    /// Runs experiments, and returns `problem` without the differences that also occur in them. This overwrites the
    /// data of the trial.
    pub fn rule_out_noise(
        &mut self,
        application: &mut Application,
        baseline: &Baseline,
        pace: &Pace,
        problem: Problem,
    ) -> Result<Option<Problem>, Stop> {
        let experiments = self.comparison.experiments(problem.differences(), baseline);
        if experiments.is_empty() {
            return Ok(Some(problem));
        }
        application.wait(Span(CLOCK_TICK.micros().saturating_sub(self.rehearsed_at.elapsed().as_micros() as u64)))?;
        for experiment in experiments {
            self.run(application, baseline, &mut pace.clone(), &experiment)?;
        }
        let problem = self.problem_in_last_run(application, baseline);
        if let Some(problem) = &problem {
            self.comparison.confirm(problem.differences());
        }
        Ok(problem)
    }

    fn run(
        &mut self,
        application: &mut Application,
        baseline: &Baseline,
        pace: &mut Pace,
        experiment: &Experiment,
    ) -> Result<(), Stop> {
        application.reset()?;
        // Advancing a sequence or counter changes the generated ids, which reveals the values that are or contain ids.
        match &experiment.skips {
            Some(Generator::Sequences) => application.databases.skip_ids(),
            Some(Generator::Counter(counter)) => application.keyspace().increase(&counter.key, SKIPPED_IDS)?,
            None => {}
        }
        self.read_contents_before(application)?;
        let run = pace.run_both(application, experiment.first)?;
        if baseline.duplicate_work(&run.trace).is_none() {
            let changes = self.read_changes(application)?;
            self.comparison.record(experiment, changes);
        }
        Ok(())
    }

    fn read_contents_before(&mut self, application: &mut Application) -> Result<(), Stop> {
        self.before = Contents { time: unix_time(), ..Contents::default() };
        if application.spec.judge == Judge::Outcome {
            self.before.tables = application.databases.read_before(application.spec.reset.is_some())?;
            self.before.entries = application.keyspace().entries()?;
            // Restart the run's clock, so that the trace does not include the time spent on reading.
            application.recorder.next_run();
        }
        Ok(())
    }

    /// Runs `state`, if there is one, and returns what the current run has changed.
    fn read_changes(&mut self, application: &mut Application) -> Result<Changes, Stop> {
        let state = application.run_judge()?.map(|reading| reading.text);
        self.changes_since_reset(application, state)
    }

    fn changes_since_reset(&mut self, application: &Application, state: Option<String>) -> Result<Changes, Stop> {
        let mut after = Contents { state, ..Contents::default() };
        if application.spec.judge == Judge::Outcome {
            after.tables = application.databases.read_after()?;
            after.entries = application.keyspace().entries()?;
            let calls = &application.recorder.state().calls;
            after.calls = calls.iter().filter_map(|(service, bytes)| parse_call(*service, &lock(bytes))).collect();
            after.answers = application.answers.clone();
        }
        after.time = unix_time();
        Ok(self.comparison.changes(&self.before, &after))
    }

    fn problem_in_last_run(&self, application: &Application, baseline: &Baseline) -> Option<Problem> {
        let secrets = application.recorder.state().secrets.clone();
        Problem::of_differences(self.comparison.differences(&self.last, baseline, &secrets))
    }

    /// Fails if a request wrote to a table that is not read, as when it uses another database of the same server.
    pub fn expect_known_tables(&mut self, application: &Application, baseline: &Baseline) -> Result<(), Stop> {
        let has_written_rows =
            |step: &&Step| step.access == Access::Write && matches!(step.reply, Some(ReplyKind::Rows(1..)));
        let steps = Actor::BOTH.into_iter().flat_map(|actor| baseline.profiles[actor].known_steps());
        for step in steps.filter(has_written_rows) {
            let service = step.label.service;
            // Each touch names a table that the step uses. The name is empty if the SQL does not show it.
            let is_known = step.touches.iter().any(|touch| {
                let table = touch.object.as_str();
                table.is_empty()
                    || application.databases.has_relation(service, table)
                    || self.comparison.ignores_table(table)
            });
            // Also try the object in the step's label, which covers a quoted table name with a space in it.
            if !is_known && !application.databases.has_relation(service, &step.label.object) {
                let variable = &application.environment.services[service].variable;
                return Err(Stop::bad_input(
                    tr!(
                        "cannot read what `{step}` writes: the database in {variable} has no such table",
                        step = step.text(),
                        variable
                    ),
                    tr!(
                        "list the variable of its database under `proxy`, list a temporary table under `ignore`, or write a `check`"
                    ),
                ));
            }
        }
        Ok(())
    }
}

/// Fails if the application uses a service whose data Locklab cannot read.
pub fn expect_readable_services(application: &Application) -> Result<(), Stop> {
    let protocols = application.recorder.state().protocols.clone();
    for (service, protocol) in protocols.into_iter().filter(|(service, _)| !application.databases.has_service(*service))
    {
        let reason = match protocol {
            Protocol::Redis | Protocol::Http => continue,
            Protocol::Encrypted => tr!("its traffic is encrypted"),
            Protocol::Unknown | Protocol::Postgres | Protocol::MySql => tr!("Locklab has no client for it"),
        };
        let variable = &application.environment.services[service].variable;
        return Err(Stop::bad_input(
            tr!("cannot read the data of the service in {variable}, because {reason}", variable, reason),
            tr!("write a `check`: a command that exits with 0 if the data is right"),
        ));
    }
    Ok(())
}

fn unix_time() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_secs().cast_signed())
}
