//! A lease in another unit than was meant: a thousand times too long, or too short.

use crate::history::{GrantEvent, History, What};
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// What a server adds to a lease at most: it shows a key in the whole millisecond of its end.
const ROUNDING: Span = Span::from_millis(2);

/// The sentence about the first lease of a run that is a thousand times the one that was asked for, or a thousandth of it.
pub fn mixed_units(history: &History) -> Option<Text> {
    let asked = history.header.ttl?;
    let (longer, shorter) = (Span(asked.0.saturating_mul(1_000)), Span(asked.0 / 1_000));
    let is = |lasts: Span, meant: Span| lasts >= meant && lasts <= meant + ROUNDING;
    history.events.iter().find_map(|event| {
        let What::Grant { event: GrantEvent::Granted { ends, .. } | GrantEvent::Moved { ends, .. }, .. } = &event.what
        else {
            return None;
        };
        let lasts = (*ends)?.since(event.at);
        if is(lasts, longer) {
            return Some(tr!(
                "The lease was to be {asked}, but the server was told {lasts}: milliseconds are given to a command that counts in seconds.",
                "租约本该是 {asked}，服务器收到的却是 {lasts}：命令以秒计，代码给它的却是毫秒数。",
                asked,
                lasts = longer
            ));
        }
        is(lasts, shorter).then(|| {
            tr!(
                "The lease was to be {asked}, but the server was told {lasts}: seconds are given to a command that counts in milliseconds.",
                "租约本该是 {asked}，服务器收到的却是 {lasts}：命令以毫秒计，代码给它的却是秒数。",
                asked,
                lasts = shorter
            )
        })
    })
}
