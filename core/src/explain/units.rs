//! Detects a TTL that was passed in the wrong unit.

use crate::history::{EventKind, GrantEvent, History};
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;

/// Tolerance for server rounding: Redis keeps a key through the millisecond in which it expires.
const ROUNDING: Span = Span::from_millis(2);

/// Describes the first lease that is 1,000 times longer or shorter than the configured TTL, if there is one.
pub fn ttl_unit_mismatch(history: &History) -> Option<Text> {
    let intended = history.header.ttl?;
    let (longer, shorter) = (Span(intended.0.saturating_mul(1_000)), Span(intended.0 / 1_000));
    let is_about = |actual: Span, expected: Span| actual >= expected && actual <= expected + ROUNDING;
    history.events.iter().find_map(|event| {
        let EventKind::Grant { event: GrantEvent::Granted { expires_at, .. } | GrantEvent::ExpiryChanged { expires_at, .. }, .. } = &event.kind
        else {
            return None;
        };
        let actual = (*expires_at)?.since(event.at);
        if is_about(actual, longer) {
            return Some(tr!(
                "The intended TTL is {intended}, but the server received {actual}: milliseconds were passed to a command that expects seconds.",
                "预期的 TTL 是 {intended}，服务器收到的却是 {actual}：命令以秒为单位，传入的却是毫秒数。",
                intended,
                actual = longer
            ));
        }
        is_about(actual, shorter).then(|| {
            tr!(
                "The intended TTL is {intended}, but the server received {actual}: seconds were passed to a command that expects milliseconds.",
                "预期的 TTL 是 {intended}，服务器收到的却是 {actual}：命令以毫秒为单位，传入的却是秒数。",
                intended,
                actual = shorter
            )
        })
    })
}
