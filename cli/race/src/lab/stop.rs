//! The reasons that a search ends early.

use std::net::SocketAddr;

use locklab_core::i18n::Text;
use locklab_core::{api, tr};
use locklab_live_driver::{LiveError, LiveErrorKind};

#[derive(Debug)]
pub enum Stop {
    /// The user asked for it.
    Interrupted,
    /// One of the application's servers has exited. That is expected after some faults.
    ServerExited(LiveError),
    Failed(api::Error),
}

impl Stop {
    /// Reports that the user's file or commands are wrong.
    pub fn bad_input(message: Text, hint: Text) -> Stop {
        LiveError::invalid_input(message).with_hint(hint).into()
    }

    /// Reports that the application could not be run.
    pub fn could_not_run(message: Text, hint: Option<Text>) -> Stop {
        LiveError::new(LiveErrorKind::Other, message).with_hint(hint).into()
    }

    /// Reports that the service in `variable` accepts no connection.
    pub fn unreachable(address: SocketAddr, variable: &str) -> Stop {
        let problem =
            tr!("cannot connect to {address}, the address in {variable}", address = address.to_string(), variable);
        Stop::could_not_run(problem, Some(tr!("start that service first, or list it under `server`")))
    }
}

impl From<LiveError> for Stop {
    fn from(error: LiveError) -> Stop {
        Stop::Failed(error.into())
    }
}

impl From<api::Error> for Stop {
    fn from(error: api::Error) -> Stop {
        Stop::Failed(error)
    }
}
