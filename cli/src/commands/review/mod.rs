//! `locklab review`: answers "is ours right?" for a design, a lock or real code.

mod args;
pub use args::ReviewArgs;

mod baseline;
mod design;
mod fix;
mod junit;
mod lock;

use locklab_core::i18n::Language;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::input::kind::ArgumentKind;
use crate::input::selection::Selection;
use crate::output::fix_file;

/// Finds out what is to be reviewed, and reviews it.
pub fn review(args: &ReviewArgs, language: Language) -> Result<Exit, CliError> {
    let (names, fix_file) = fix_file::split_arguments(&args.names, &args.scenario.locks, args.fix.as_ref())?;
    let selection = Selection::resolve(names, &args.scenario, &[ArgumentKind::Lock, ArgumentKind::Scenario])?;
    if !selection.scenarios.is_empty() {
        return design::review(&selection, fix_file, args, language);
    }
    if args.baseline.is_some() {
        return Err(CliError::input(tr!("--baseline is for the review of a design, and this is a lock"))
            .hint(tr!("to compare two locks: locklab compare old.lock new.lock")));
    }
    if args.max_states.is_some() {
        return Err(CliError::input(tr!("--max-states is for the review of a design, and this is a lock")));
    }
    if selection.locks.len() > 1 {
        let locks = selection.locks.iter().map(ToString::to_string);
        let command = ["compare".to_owned()].into_iter().chain(locks).collect();
        return Err(CliError::WrongCommand { message: tr!("a review is of one lock"), command, warning: None });
    }
    lock::review(selection.locks.first(), fix_file, args, language)
}
