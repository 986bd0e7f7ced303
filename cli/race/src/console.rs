//! What a search needs from its front end.

use locklab_core::i18n::Text;

use crate::search::RaceProgress;

/// The user's side of a search.
pub trait Console {
    /// Returns whether the user has asked to stop.
    fn is_interrupted(&self) -> bool;

    /// Shows what happens before the trials.
    fn show_status(&self, status: &Text);

    /// Shows the trial that starts now.
    fn show_progress(&self, progress: RaceProgress);

    /// Shows a message that stays, while the search goes on.
    fn warn(&self, message: &Text);

    /// Shows a message, and asks the user to say when to go on.
    fn prompt(&self, message: &Text);

    /// Returns whether the user has answered the last prompt, without waiting.
    fn has_answered(&self) -> bool;
}
