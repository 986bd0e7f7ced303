//! Compares the operations with what the stores hold in the end, and with the calls that the third party accepted.
//!
//! An *operation*, such as an order, has *effects*: its updates and calls. Both keep their ids through retries and
//! redeliveries. Three separate things can be true of an effect:
//!
//! - It was *applied*: a store or the third party carried it out, perhaps more than once.
//! - It was *acknowledged*: its client learned that it had succeeded.
//! - It is *present*: the final value reflects it. A call cannot be undone, so every applied call is present.
//!
//! An acknowledged effect must be present once. Any other may be present once or not at all. For example:
//!
//! ```text
//! A  read 0 ──────────────────────────────── write 10, OK   applied, acknowledged, present
//! B   read 0, write 5, OK                                   applied, acknowledged, not present: a lost update
//! C                       read 5, write 6, no reply         applied, not acknowledged, not present: allowed
//! ```
//!
//! The work has two phases, which the [`Accountant`] joins. During the run, [`recording`] notes facts in the
//! [`journal`], and judges nothing. The [`settlement`] then decides the properties from the journal alone:
//!
//! | Property | Violated if | Rule |
//! | --- | --- | --- |
//! | `no-lost-update` | An acknowledged update, or the initial value, is missing from a final value. | [`cell`] |
//! | `no-oversell`, `no-overdraft`, `row-limit`, `one-winner` | The updates go beyond a limit. | [`limit`] |
//! | The same four | One `call` step took effect more often than the limit allows. | [`calls`] |
//! | `exactly-once` | An effect is there twice, or two clients have both done the same step of a job. | [`operation`] |
//! | `all-or-nothing` | An operation has ended with some of its effects and not the others. | [`operation`] |
//! | `no-call-if-refused` | An operation has made its call, and a limit has refused its update. | [`operation`] |
//! | `no-missed-run` | A run of a job had no effect, and no client can still do it. | [`job`] |
//! | The same | A queue's message ended without its effect. | [`message`] |

mod accountant;
mod accounts;
mod acknowledgement;
mod activity;
mod calls;
mod cell;
mod coverage;
mod findings;
mod job;
mod journal;
mod limit;
mod limit_wording;
mod lineage;
mod message;
mod operation;
mod recording;
mod schedule;
mod settlement;
mod turn;
mod versions;
mod wording;

pub(crate) use accountant::Accountant;
pub use accounts::{Accounting, CellAccount, Completion, EffectAccount, ExcessCalls, OperationAccount, UnstartedRuns};
pub use limit_wording::refusal;
pub use wording::effect_name;
pub(crate) use wording::{first_of_several, job_name};
