//! Progress messages.

use std::time::Duration;

use locklab_core::i18n::Text;
use locklab_core::tr;

pub fn progress(work: u64, unit: &Text, elapsed: Duration, limit: Duration) -> Text {
    if limit == Duration::MAX {
        return tr!("{work} {unit}", work, unit);
    }
    tr!(
        "{work} {unit} ({rate}/s), at most {seconds} s left",
        work,
        unit,
        rate = work * 1_000 / (elapsed.as_millis() as u64).max(1),
        seconds = limit.saturating_sub(elapsed).as_secs()
    )
}
