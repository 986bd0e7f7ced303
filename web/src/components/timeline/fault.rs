//! Buttons that move, resize and delete a fault, as an alternative to dragging.

use locklab_core::i18n::Language;
use locklab_core::time::Time;
use yew::{Callback, Html, html};

use crate::messages::messages;
use crate::state::{Action, FaultEdit, FaultTiming, LoadedRun};

pub fn fault_controls(
    language: Language,
    timing: FaultTiming,
    loaded: &LoadedRun,
    dispatch: &Callback<Action>,
) -> Html {
    let (messages, FaultTiming { number, at, until, .. }) = (messages(language), timing);
    let step = loaded.snap_interval();
    let button = |symbol: &'static str, label: &'static str, edit: FaultEdit| {
        html! {
            <button type="button" aria-label={label} title={label}
                onclick={dispatch.reform(move |_| Action::EditFault(number, edit))}>
                { symbol }
            </button>
        }
    };
    let earlier = |at: Time| Time(at.0.saturating_sub(step.0));
    html! {
        <p class="buttons fault-controls" data-fault={number.to_string()}>
            { button("←", messages.earlier, FaultEdit::MoveTo(earlier(at))) }
            { button("→", messages.later, FaultEdit::MoveTo(at + step)) }
            if let Some(until) = until {
                { button("−", messages.shorter, FaultEdit::ResizeTo(earlier(until))) }
                { button("+", messages.longer, FaultEdit::ResizeTo(until + step)) }
            }
            <button type="button" class="delete-fault" onclick={dispatch.reform(move |_| Action::RemoveFault(number))}>
                { messages.delete }
            </button>
        </p>
    }
}
