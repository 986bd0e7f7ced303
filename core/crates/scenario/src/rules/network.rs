//! The rules of network links, in `[[network.link]]` tables and in partitions.

use locklab_history::Machine;
use locklab_i18n::{msg, tr};

use crate::LinkSettings;
use crate::config::Problem;

/// Checks that two machines have a network link.
pub(crate) fn link_exists(from: Machine, to: Machine) -> Option<Problem> {
    let message = match (from, to) {
        _ if from == to => msg!("a machine has no network link to itself"),
        (Machine::Client(_), Machine::Client(_)) => msg!("there is no network link between clients"),
        (Machine::Node(_), Machine::Resource) | (Machine::Resource, Machine::Node(_)) => {
            msg!("there is no network link between a server and the resource")
        }
        (Machine::Client(_), _) | (_, Machine::Client(_)) | (Machine::Node(_), Machine::Node(_)) => return None,
        _ => msg!("only clients have a network link to the third party"),
    };
    Some(Problem::new(message.text()).allowed(tr!("a client and a server, a client and the resource, two servers")))
}

/// Checks that none of the `earlier` links is between the same machines, in either direction.
pub(crate) fn link_is_new(from: Machine, to: Machine, earlier: &[(Machine, Machine, LinkSettings)]) -> Option<Problem> {
    let is_known = earlier.iter().any(|(one, other, _)| [(*one, *other), (*other, *one)].contains(&(from, to)));
    is_known.then(|| Problem::at_key("between", tr!("duplicate link")))
}
