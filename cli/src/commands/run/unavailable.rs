//! Collects server errors during a batch, so that one unavailable server does not prevent the other runs.

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::Failure;

/// Server errors, with duplicates merged.
#[derive(Default)]
pub struct Missed {
    reasons: Vec<Reason>,
}

struct Reason {
    message: Text,
    hint: Option<Text>,
    /// The first run that failed with this error.
    first: String,
    /// The number of further runs with the same error.
    others: usize,
}

impl Missed {
    /// Records a server error for `run`. Any other error is returned, which aborts the batch.
    pub fn note(&mut self, run: String, failure: Failure) -> Result<(), Failure> {
        let Failure::Server { message, hint } = failure else { return Err(failure) };
        match self.reasons.iter_mut().find(|reason| reason.message == message) {
            Some(reason) => reason.others += 1,
            None => self.reasons.push(Reason { message, hint, first: run, others: 0 }),
        }
        Ok(())
    }

    /// Returns the combined error, if any. `executed` is the number of runs that completed.
    pub fn failure(mut self, played: usize) -> Option<Failure> {
        match self.reasons.pop() {
            // Omit the run names if every run failed for the same reason.
            Some(Reason { message, hint, .. }) if played == 0 && self.reasons.is_empty() => {
                Some(Failure::Server { message, hint })
            }
            Some(only) if self.reasons.is_empty() => Some(only.failure()),
            Some(last) => {
                let reasons = self.reasons.into_iter().chain([last]);
                Some(Failure::Several(reasons.map(Reason::failure).collect()))
            }
            None => None,
        }
    }
}

impl Reason {
    fn failure(self) -> Failure {
        let Reason { message, hint, first, others } = self;
        let message = match others {
            0 => tr!("{first}: {message}", "{first}：{message}", first, message),
            1 => tr!("{first} and another run: {message}", "{first} 和另一次运行：{message}", first, message),
            _ => tr!(
                "{first} and {others} other runs: {message}",
                "{first} 和另外 {others} 次运行：{message}",
                first,
                others = others.to_string(),
                message
            ),
        };
        Failure::Server { message, hint }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing(what: &str) -> Failure {
        Failure::Server { message: Text::same(what), hint: None }
    }

    #[test]
    fn runs_that_miss_the_same_are_told_together() {
        let mut missed = Missed::default();
        for (run, what) in [("a", "no Redis"), ("b", "no etcd"), ("c", "no Redis"), ("d", "no Redis")] {
            missed.note(run.to_owned(), missing(what)).expect("server errors are recorded");
        }
        let Some(Failure::Several(failures)) = missed.failure(0) else { panic!("expected two errors") };
        let told: Vec<&str> = failures
            .iter()
            .map(|failure| match failure {
                Failure::Server { message, .. } => message.en.as_str(),
                other => panic!("{other:?}"),
            })
            .collect();
        assert_eq!(told, ["a and 2 other runs: no Redis", "b: no etcd"]);
    }

    #[test]
    fn what_every_run_misses_is_told_without_names() {
        let told = |played| {
            let mut missed = Missed::default();
            missed.note("a".to_owned(), missing("no Redis")).expect("server errors are recorded");
            match missed.failure(played) {
                Some(Failure::Server { message, .. }) => message.en,
                other => panic!("{other:?}"),
            }
        };
        assert_eq!([told(0), told(1)], ["no Redis", "a: no Redis"]);
    }

    #[test]
    fn wrong_input_ends_the_pass() {
        assert!(Missed::default().note("a".to_owned(), Failure::input(Text::same("wrong"))).is_err());
        assert!(Missed::default().failure(0).is_none());
    }
}
//@ Missed ServerErrors, Reason ErrorGroup, reasons groups, reason group, note record, Missed.failure into_error, Reason.failure into_error, failure error, played executed, missed errors, missing server_error, what text, told messages, runs_that_miss_the_same_are_told_together identical_errors_are_merged, what_every_run_misses_is_told_without_names run_names_are_omitted_if_all_runs_fail, wrong_input_ends_the_pass input_errors_abort_the_batch
