//! No guard: only the lock protects the data.

use locklab_i18n::msg;

use crate::definition::{Definition, Rejects};
use crate::wording::Wording;

pub(super) struct NoGuard;

impl Definition for NoGuard {
    fn name(&self) -> &'static str {
        "none"
    }

    fn rejects(&self) -> Rejects {
        Rejects::Nothing
    }

    fn wording(&self) -> Wording {
        Wording {
            title: msg!("no check at the resource"),
            lane: msg!("The protected resource. It has no guard and accepts requests from any client."),
            form_answer: Some(msg!("Nothing")),
            missed_conflict: None,
            page: None,
        }
    }
}
