//! Notices an external server that hangs, dies or fails over while the run is waiting, as during a long pause.

use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use crate::error::LiveError;

const INTERVAL: Duration = Duration::from_millis(250);

/// Queries one server, and fails if the run cannot continue.
pub type HealthCheck = Box<dyn FnMut() -> Result<(), LiveError> + Send>;

/// Repeats health checks in the background until it is dropped.
#[derive(Debug)]
pub struct Heartbeat(Receiver<Result<(), LiveError>>);

impl Heartbeat {
    pub fn start(checks: Vec<HealthCheck>) -> Heartbeat {
        let (sender, receiver) = mpsc::channel();
        for mut check in checks {
            let sender = sender.clone();
            thread::spawn(move || {
                while sender.send(check()).is_ok() {
                    thread::sleep(INTERVAL);
                }
            });
        }
        Heartbeat(receiver)
    }

    /// Fails if a check has failed since the last call.
    pub fn check(&self) -> Result<(), LiveError> {
        self.0.try_iter().collect()
    }
}
