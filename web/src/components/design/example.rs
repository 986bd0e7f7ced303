//! The warning that a verdict rests on a fault which the user never wrote.

use locklab_core::i18n::{Localize, Text};
use locklab_core::tr;
use yew::{Html, html};

use crate::state::{JobStatus, State, Task};

pub fn example_note(state: &State) -> Html {
    html! {
        if let Some(note) = note(state) {
            <p class="example-note"><b>{ note.localize(state.language) }</b></p>
        }
    }
}

fn note(state: &State) -> Option<Text> {
    let JobStatus::Done(page) = state.design_status() else { return None };
    let scenario = state.design_file().parse().ok().filter(|_| page.is_broken_by_own_faults)?;
    let examples = &Task::of(&scenario).design().faults;
    scenario
        .faults
        .iter()
        .all(|fault| examples.contains(fault))
        .then(|| tr!("This verdict rests on the example fault in the form. Change or delete it to match your system."))
}
