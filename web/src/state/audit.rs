//! State of the audit of a `MONITOR` log that the user opened, which the review view shows above its form.

use std::rc::Rc;

use locklab_core::time::Span;

use super::review::pasted_definition;
use super::{JobStatus, ReviewAction, ReviewState, State};
use crate::worker::{AuditPage, JobRequest, WorkerMessage};

/// A log and its report.
#[derive(Clone, Debug, PartialEq)]
pub struct AuditState {
    /// The file name.
    pub name: String,
    /// The output of `MONITOR`.
    pub log: Rc<str>,
    /// The progress or the report.
    pub status: JobStatus<AuditPage>,
}

/// An action on an audit.
#[derive(Clone, Debug, PartialEq)]
pub enum AuditAction {
    /// Reviews the draft with this index. A draft is a lock definition that the audit inferred from the log.
    ReviewDraft(usize),
    /// Cancels the audit, or removes its report.
    Close,
    /// Handles a message from the worker.
    Worker(WorkerMessage),
}

impl State {
    /// Returns the audit that should be running, if any.
    pub fn audit_job(&self) -> Option<JobRequest> {
        let audit = self.audit.as_ref()?;
        audit.status.is_running().then(|| JobRequest::Audit(audit.log.clone()))
    }

    pub(super) fn apply_audit_action(mut self, action: AuditAction) -> State {
        let Some(audit) = &mut self.audit else { return self };
        match (action, &audit.status) {
            (AuditAction::ReviewDraft(index), JobStatus::Done(page)) if index < page.drafts.len() => {
                let draft = &page.drafts[index];
                let [ttl, work] = [draft.ttl, draft.work].map(|span| span.as_ref().map(Span::to_string));
                self.review = Rc::new(ReviewState {
                    subject: pasted_definition(draft.definition.in_language(self.language).to_owned()),
                    ttl: ttl.unwrap_or_default(),
                    work: work.unwrap_or_default(),
                    ..ReviewState::default()
                });
                return self.apply_review_action(ReviewAction::Start);
            }
            (AuditAction::ReviewDraft(_), _) => {}
            (AuditAction::Close, _) => self.audit = None,
            (AuditAction::Worker(message), _) => audit.status.update(message, |message| match message {
                WorkerMessage::Audit(page) => Some(page),
                _ => None,
            }),
        }
        self
    }
}
