//! Finds the locks in the output of Redis's `MONITOR`, measures them, and checks them. See `docs/audit.md`.
//!
//! ```text
//! bytes --> lines --> requests --> entry trackers -----> statistics per family --> report
//!                                                          |--> late holders --> histories --> checker and contract
//!                                                          +--> one cycle ----> draft ------> review
//! ```
//!
//! An *entry* is a key, or one member of it, that may be a lock. A *family* is the entries whose names fit one pattern,
//! such as `order:*`. A *late holder* sent a command after its lease had ended. A *cycle* is one acquire, renewal and
//! release, and a *draft* is the lock definition that is written from it. The input is read once, in bounded memory.
//!
//! ```
//! use locklab_audit::Audit;
//!
//! let mut audit = Audit::new(&[]);
//! audit.push(0, br#"1700000000.000000 [0 10.0.0.1:5000] "SET" "order:7" "9f86d081" "NX" "EX" "30"
//!                   1700000002.500000 [0 10.0.0.1:5000] "DEL" "order:7""#);
//! let family = &audit.finish()?.families[0];
//! assert_eq!((family.name.as_str(), family.findings[0].key().as_str()), ("order:*", "no-owner-check:release"));
//! # Ok::<(), locklab_api::Error>(())
//! ```

mod access;
mod argument;
mod assembler;
mod candidate;
mod clock;
mod count;
mod cycle;
mod definition;
mod document;
mod draft;
mod durations;
mod entry;
mod evidence;
mod excerpt;
mod family;
mod finding;
mod hold;
mod incident;
mod lapse;
mod line;
mod names;
mod recent;
mod replay;
mod report;
mod request;
mod session;
mod statistics;
mod store;
mod syntax;
mod tally;
mod tracker;
mod verdict;
mod waiters;

pub use draft::DraftDefinition;
pub use durations::Quantiles;
pub use evidence::LockEvidence;
pub use excerpt::LogLine;
pub use finding::{AuditFinding, Certainty};
pub use report::{AuditReport, AuditVerdict, FamilyReport, LogSummary, NotUnderstood};
pub use session::Audit;
pub use statistics::{HoldTime, Longest, Margin, Statistics};

locklab_i18n::translations!();
