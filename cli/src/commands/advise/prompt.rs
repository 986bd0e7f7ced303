//! Prompts for the options that are missing from the command line.

use std::io::{self, BufRead, IsTerminal, Read, Write};

use locklab_core::compare::Timing;
use locklab_core::compare::advice::{Check, Impact, Server, Situation, Task};
use locklab_core::i18n::{Language, Text};
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_core::view::document::Document;

use super::args::{AdviseArgs, WorkDuration, parse_work};
use crate::error::CliError;
use crate::output::terminal;

/// Builds the situation from the arguments, reading one line of stdin for each missing option.
pub fn situation(args: &AdviseArgs, language: Language) -> Result<Situation, CliError> {
    let prompter = Prompter { language };
    // In a script that supplies all other options, `--work` defaults to unknown.
    let prompts_for_work = args.is_incomplete() || io::stdin().is_terminal();
    let task = match args.task {
        Some(task) => task,
        None => prompter.choose(Task::prompt(), "--task", Task::ALL, Task::name, Task::title)?,
    };
    let impact = match args.impact {
        Some(impact) => impact,
        None => prompter.choose(Impact::prompt(), "--impact", Impact::ALL, Impact::name, Impact::title)?,
    };
    let check = match args.check {
        Some(check) => check,
        None => prompter.choose(Check::prompt(), "--check", Check::ALL, Check::name, Check::title)?,
    };
    let work = match args.work {
        Some(work) => work,
        None if prompts_for_work => prompter.work()?,
        None => WorkDuration::Unknown,
    };
    let timing = match args.ttl {
        None if args.is_incomplete() && io::stdin().is_terminal() => prompter.timing(work.bound())?,
        ttl => Timing::new(ttl, work.bound()).map_err(CliError::input)?,
    };
    let servers = match args.servers.as_slice() {
        [] => prompter.servers()?,
        servers => servers.to_vec(),
    };
    Ok(Situation { task, impact, check, timing, servers })
}

/// The limit on attempts per question, in case stdin is an endless stream of invalid input.
const MAX_ATTEMPTS: u32 = 10;
const MAX_LINE_BYTES: u64 = 4096;

/// Writes prompts to stderr and reads answers from stdin.
struct Prompter {
    language: Language,
}

impl Prompter {
    fn choose<A: Copy>(
        &self,
        question: Text,
        option: &str,
        answers: &[A],
        name: fn(A) -> &'static str,
        title: fn(A) -> Text,
    ) -> Result<A, CliError> {
        self.list(&question, answers, name, title);
        self.ask(option, &names(answers, name), &choice_hint(), |line| pick(line, answers, name))
    }

    fn servers(&self) -> Result<Vec<Server>, CliError> {
        self.list(&Server::prompt(), Server::ALL, Server::name, Server::title);
        self.print(&tr!("separate multiple answers with commas"));
        self.ask("--servers", &names(Server::ALL, Server::name), &choice_hint(), |line| {
            let parts = line.split([',', ' ', '，', '、']).filter(|part| !part.is_empty());
            let picked: Option<Vec<Server>> = parts.map(|part| pick(part, Server::ALL, Server::name)).collect();
            picked.filter(|servers| !servers.is_empty())
        })
    }

    fn work(&self) -> Result<WorkDuration, CliError> {
        self.heading(&tr!("What is the maximum duration of the work?"));
        let allowed = tr!("a duration such as 200ms or 3s, or \"unknown\"");
        self.print(&allowed);
        let retry_hint = tr!("enter {allowed}", allowed);
        self.ask("--work", &["200ms", "3s", "unknown"], &retry_hint, |line| parse_work(line).ok())
    }

    fn timing(&self, work: Option<Span>) -> Result<Timing, CliError> {
        self.heading(&tr!("What is the lock's TTL?"));
        let hint = tr!("enter a duration from 100ms to 1h, or \"unknown\"");
        self.print(&hint);
        self.ask("--ttl", &["3s", "30s"], &hint, |line| Timing::new(parse_work(line).ok()?.bound(), work).ok())
    }

    /// Reads lines until `parse` accepts one.
    fn ask<A>(
        &self,
        option: &str,
        allowed: &[&str],
        retry_hint: &Text,
        parse: impl Fn(&str) -> Option<A>,
    ) -> Result<A, CliError> {
        for _ in 0..MAX_ATTEMPTS {
            let Some(line) = self.read_line() else { return Err(end_of_input(option, allowed)) };
            match parse(&line) {
                Some(answer) => return Ok(answer),
                None => self.print(retry_hint),
            }
        }
        Err(too_many_attempts(option, allowed))
    }

    fn list<A: Copy>(&self, question: &Text, answers: &[A], name: fn(A) -> &'static str, title: fn(A) -> Text) {
        self.heading(question);
        let width = answers.iter().map(|answer| name(*answer).len()).max().unwrap_or(0);
        for (number, answer) in (1..).zip(answers) {
            let label = format!("{number} {:<width$} ", name(*answer));
            self.print(&tr!("{label} {title}", label, title = title(*answer)));
        }
    }

    fn heading(&self, text: &Text) {
        let heading = terminal::render(&Document::build(|doc| doc.heading(text)), self.language);
        let _ = write!(anstream::stderr(), "\n{heading}");
    }

    fn print(&self, text: &Text) {
        let _ = writeln!(anstream::stderr(), "  {}", text.in_language(self.language));
    }

    /// Prompts for a line. Returns `None` at the end of input.
    fn read_line(&self) -> Option<String> {
        let mut stderr = anstream::stderr();
        let _ = write!(stderr, "> ").and_then(|()| stderr.flush());
        let mut line = String::new();
        match io::stdin().lock().take(MAX_LINE_BYTES).read_line(&mut line) {
            Ok(length) if length > 0 => Some(line.trim().to_owned()),
            _ => {
                // Terminate the prompt's line.
                let _ = writeln!(stderr);
                None
            }
        }
    }
}

/// Selects an answer by name or by its number, starting at 1.
fn pick<A: Copy>(text: &str, answers: &[A], name: fn(A) -> &'static str) -> Option<A> {
    let text = text.trim();
    let by_number = || text.parse::<usize>().ok()?.checked_sub(1).and_then(|index| answers.get(index)).copied();
    answers.iter().copied().find(|answer| name(*answer) == text).or_else(by_number)
}

fn names<A: Copy>(answers: &[A], name: fn(A) -> &'static str) -> Vec<&'static str> {
    answers.iter().map(|answer| name(*answer)).collect()
}

fn choice_hint() -> Text {
    tr!("enter a number or a name from the list")
}

fn end_of_input(option: &str, answers: &[&str]) -> CliError {
    let message = tr!("unexpected end of input: no value for {option}", option);
    CliError::input(message).hint(values_hint(option, answers))
}

fn too_many_attempts(option: &str, answers: &[&str]) -> CliError {
    let message = tr!("no valid value for {option} after {count} attempts", count = MAX_ATTEMPTS, option);
    CliError::input(message).hint(values_hint(option, answers))
}

fn values_hint(option: &str, answers: &[&str]) -> Text {
    tr!("possible values for {option}: {names}", option, names = Text::list(answers))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_a_number_or_a_name() {
        assert_eq!(pick("2", Task::ALL, Task::name), Some(Task::Once));
        assert_eq!(pick(" job ", Task::ALL, Task::name), Some(Task::Job));
        assert_eq!((pick("0", Task::ALL, Task::name), pick("6", Task::ALL, Task::name)), (None, None));
    }
}
