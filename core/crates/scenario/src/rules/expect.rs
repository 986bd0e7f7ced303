//! The rules of `[expect]` tables.

use locklab_checker::Property;
use locklab_i18n::tr;

use crate::Expectation;
use crate::config::{Problem, excerpt};

/// The wildcard client in `events`.
pub(crate) const ANY_CLIENT: &str = "any";

/// Checks that none of the `earlier` expectations is for the lock with this name.
pub(crate) fn lock_is_new<'a>(name: &str, mut earlier: impl Iterator<Item = &'a str>) -> Option<Problem> {
    earlier.any(|other| other == name).then(|| {
        Problem::new(tr!("duplicate expectation for `{name}`", name))
            .hint(tr!("a plain `[expect]` already applies to the lock in [lock]"))
    })
}

/// Checks that a property is not among the `earlier` ones in the list `key`.
pub(crate) fn property_is_new(key: &'static str, property: Property, earlier: &[Property]) -> Option<Problem> {
    let is_known = earlier.contains(&property);
    is_known.then(|| Problem::at_value(key, tr!("duplicate property `{property}`", property = property.to_string())))
}

/// Checks that a run in which nothing happens would not meet the expectation.
pub(crate) fn can_fail(expectation: &Expectation) -> Option<Problem> {
    if !expectation.violated.is_empty() || !expectation.events.is_empty() {
        return None;
    }
    let lock = excerpt(&expectation.lock);
    Some(Problem::new(tr!("the expectation for `{lock}` lists no violation and no event", lock)))
}
