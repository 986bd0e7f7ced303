//! Says what a client does when a request is rejected. The words come from the [`Retry`] that the runs carry out.

use locklab_application::{Reaction, Retry, RetryLimit, Undo, WorkerPlan};
use locklab_i18n::{Text, tr};

use super::wording::paragraph;

/// One of a client's steps, whose request can be rejected.
#[derive(Clone, Copy)]
pub(super) struct Rejectable<'a> {
    pub worker: &'a WorkerPlan,
    /// Each of the client's steps as a file has it.
    pub names: &'a [String],
    pub index: usize,
    /// Whether the lock steps do anything. Otherwise the listing omits them.
    pub has_lock: bool,
}

impl Rejectable<'_> {
    /// Says what to do on `answer`, by which the client learns of the rejection.
    pub fn instructions(self, answer: Text) -> Text {
        let Some(retry) = Retry::new(self.worker, self.index) else {
            return match self.worker.on_write_rejected {
                Reaction::Continue => tr!("If {answer}, another client came first: go on.", answer),
                _ => tr!("If {answer}, another client came first: stop, and report that.", answer),
            };
        };
        let undo = retry.undo.iter().filter_map(|action| self.undo(*action));
        let actions =
            undo.rfold(self.resumption(&retry), |rest, action| tr!("retry" => "{action}, {rest}", action, rest));
        let mut sentences = vec![tr!("If {answer}, another client came first: {actions}.", answer, actions)];
        if retry.stays_in_transaction {
            sentences.push(tr!("Stay in the same transaction."));
        }
        if !retry.skipped.is_empty() {
            let steps: Vec<Text> = retry.skipped.iter().map(|index| self.step(*index)).collect();
            sentences.push(tr!("Skip what has taken effect: {steps}.", steps));
        }
        match retry.limit {
            RetryLimit::Unlimited => {}
            RetryLimit::Attempts(n) => sentences.push(tr!("Stop after attempt {n}.", n)),
            RetryLimit::SameVersionTwice => sentences.push(tr!("Stop if the same attempt is rejected twice.")),
        }
        paragraph(sentences)
    }

    fn undo(self, action: Undo) -> Option<Text> {
        match action {
            Undo::RollBack { .. } => Some(tr!("roll back")),
            Undo::Unlock { lock, .. } => self.has_lock.then(|| tr!("release {step}", step = self.step(lock))),
        }
    }

    fn resumption(self, retry: &Retry) -> Text {
        let mut listed =
            (retry.resume_at..self.index).filter(|index| self.has_lock || self.worker.steps[*index].slot().is_none());
        match listed.next() {
            None => tr!("send it again"),
            Some(first) if first == retry.read_at => tr!("read again, and redo the work"),
            Some(first) => tr!("go back to {step}, and redo the work", step = self.step(first)),
        }
    }

    /// Names a step, with a number if the client has several of that name.
    fn step(self, index: usize) -> Text {
        let name = &self.names[index];
        if self.names.iter().filter(|other| *other == name).count() == 1 {
            return Text::same(format!("`{name}`"));
        }
        let number = self.names[..=index].iter().filter(|other| *other == name).count();
        Text::same(format!("`{name}` #{number}"))
    }
}
