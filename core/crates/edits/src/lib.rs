//! The edits that can be made to a design. `run`, `review` and `compare` all take their advice from [`fix::find`].
//!
//! An *edit* is one change, and a *fix* is a tested set of them.
//!
//! ```text
//! Design --Options::new--> the Edits worth trying --Design::with--> other Designs --runs--> advice
//! ```
//!
//! Rules decide which edits are *tried*: [`Options`] offers no version check for a write without a read, for example,
//! and [`fix`] offers only a change of settings against a long wait. Runs decide which of those is *recommended*.
//!
//! Start with [`Edit`], which shows each edit by an example. `apply` leads from there to its implementation, and
//! [`wording`] puts it into words.

mod apply;

mod claim;

mod contention;

mod deadlock;

mod design;
pub use design::{Design, can_repeat, effect_steps, work_time};

mod edit;
pub use edit::Edit;

pub mod fix;

mod keys;
pub use keys::has_lock_cycle;

mod lease;
pub use lease::LeaseUse;

mod lock_change;

mod lock_probes;

mod lock_repair;
pub use lock_repair::LockRepair;

mod lock_use;

mod meaning;

mod minimum_hold;

mod options;
pub use options::Options;

mod redelivery;

mod resources;
pub use resources::is_repeatable;

pub mod role;

mod rows;

mod served;

mod steps;
pub use meaning::locks_missing_key;
pub use steps::{MisplacedStep, has_snapshot, is_unlock};

mod store;

mod triggers;
pub use triggers::follow_steps;

pub mod wording;

locklab_i18n::translations!();
