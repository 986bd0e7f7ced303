//! The limits that several rules share.

use locklab_history::time::Span;

use crate::trace::Trace;

/// The allowance for rounding by servers when durations are compared.
pub const TOLERANCE: Span = Span::from_millis(3);

/// A breach that keeps others waiting for longer than this is a defect. A crashed holder can cost them one TTL anyway.
const LONG_BLOCK_PERCENT: u64 = 200;

/// Returns whether a breach that kept others waiting for `blocked` is a defect.
pub fn is_long_block(trace: &Trace, blocked: Span) -> bool {
    blocked > trace.percent_of_ttl(LONG_BLOCK_PERCENT)
}
