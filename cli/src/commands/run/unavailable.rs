//! Collects the server errors of `locklab run`, so that one unavailable server does not prevent the other runs.

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::CliError;

/// Server errors, with duplicates merged.
#[derive(Default)]
pub struct ServerErrors {
    groups: Vec<ErrorGroup>,
}

struct ErrorGroup {
    message: Text,
    hint: Option<Text>,
    /// The first run that failed with this error.
    first: String,
    /// The number of further runs with the same error.
    others: usize,
}

impl ServerErrors {
    /// Records a server error for `run`. Any other error is returned, which aborts the remaining runs.
    pub fn record(&mut self, run: String, error: CliError) -> Result<(), CliError> {
        let CliError::Server { message, hint } = error else { return Err(error) };
        match self.groups.iter_mut().find(|group| group.message == message) {
            Some(group) => group.others += 1,
            None => self.groups.push(ErrorGroup { message, hint, first: run, others: 0 }),
        }
        Ok(())
    }

    /// Returns the combined error, if any. `executed` is the number of runs that completed.
    pub fn into_error(mut self, executed: usize) -> Option<CliError> {
        match self.groups.pop() {
            // Omit the run names if every run failed for the same reason.
            Some(ErrorGroup { message, hint, .. }) if executed == 0 && self.groups.is_empty() => {
                Some(CliError::Server { message, hint })
            }
            Some(only) if self.groups.is_empty() => Some(only.into_error()),
            Some(last) => {
                let groups = self.groups.into_iter().chain([last]);
                Some(CliError::Multiple(groups.map(ErrorGroup::into_error).collect()))
            }
            None => None,
        }
    }
}

impl ErrorGroup {
    fn into_error(self) -> CliError {
        let ErrorGroup { message, hint, first, others } = self;
        let message = match others {
            0 => tr!("{first}: {message}", first, message),
            1 => tr!("{first} and another run: {message}", first, message),
            _ => tr!("{first} and {others} other runs: {message}", first, others = others.to_string(), message),
        };
        CliError::Server { message, hint }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server_error(text: &str) -> CliError {
        CliError::Server { message: Text::same(text), hint: None }
    }

    #[test]
    fn identical_errors_are_merged() {
        let mut errors = ServerErrors::default();
        for (run, text) in [("a", "no Redis"), ("b", "no etcd"), ("c", "no Redis"), ("d", "no Redis")] {
            errors.record(run.to_owned(), server_error(text)).expect("server errors are recorded");
        }
        let Some(CliError::Multiple(merged)) = errors.into_error(0) else { panic!("expected two errors") };
        let messages: Vec<&str> = merged
            .iter()
            .map(|error| match error {
                CliError::Server { message, .. } => message.english(),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(messages, ["a and 2 other runs: no Redis", "b: no etcd"]);
    }

    #[test]
    fn run_names_are_omitted_if_all_runs_fail() {
        let messages = |executed| {
            let mut errors = ServerErrors::default();
            errors.record("a".to_owned(), server_error("no Redis")).expect("server errors are recorded");
            match errors.into_error(executed) {
                Some(CliError::Server { message, .. }) => message.english().to_owned(),
                other => panic!("{other:?}"),
            }
        };
        assert_eq!([messages(0), messages(1)], ["no Redis", "a: no Redis"]);
    }

    #[test]
    fn input_errors_abort_the_batch() {
        assert!(ServerErrors::default().record("a".to_owned(), CliError::input(Text::same("wrong"))).is_err());
        assert!(ServerErrors::default().into_error(0).is_none());
    }
}
