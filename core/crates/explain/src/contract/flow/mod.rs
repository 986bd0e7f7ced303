//! Data flow between commands: what an operation had read, presented or computed before it changed a lease.
//!
//! An *attempt* is one round of an operation's retry loop, such as a `GET` followed by a `SET`. A command on another
//! key has no part in any of this, and so cannot change a finding.

mod check_then_act;
pub use check_then_act::{may_read, race, race_with};

mod clock;
pub use clock::{clock_skew, expiry_by_client_clock, has_timestamp};

mod no_effect;
pub use no_effect::{describe_outcome, misses_lease, with_no_effect_reason};

mod preceding;
pub use preceding::{preceding_calls, requested_at};

mod repetition;
pub use repetition::with_repetition;

mod token;
pub use token::{
    has_distinct_tokens, reads_own_token, sends_token_of, shared_token, shared_token_with, stale_write_back,
};
