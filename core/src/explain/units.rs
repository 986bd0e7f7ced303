//! Detects a TTL that was passed in the wrong unit.

use crate::history::{GrantEvent, History, What};
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// Tolerance for server rounding: Redis keeps a key through the millisecond in which it expires.
const ROUNDING: Span = Span::from_millis(2);

/// Describes the first lease that is 1,000 times longer or shorter than the configured TTL, if there is one.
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
                "The intended TTL is {asked}, but the server received {lasts}: milliseconds were passed to a command that expects seconds.",
                "预期的 TTL 是 {asked}，服务器收到的却是 {lasts}：命令以秒为单位，传入的却是毫秒数。",
                asked,
                lasts = longer
            ));
        }
        is(lasts, shorter).then(|| {
            tr!(
                "The intended TTL is {asked}, but the server received {lasts}: seconds were passed to a command that expects milliseconds.",
                "预期的 TTL 是 {asked}，服务器收到的却是 {lasts}：命令以毫秒为单位，传入的却是秒数。",
                asked,
                lasts = shorter
            )
        })
    })
}
//@ mixed_units ttl_unit_mismatch, asked intended, lasts actual, meant expected, is is_about
