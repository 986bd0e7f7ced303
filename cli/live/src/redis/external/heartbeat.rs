//! Notices a server that hangs or dies while the run is waiting, as during a long pause.

use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use crate::deadline::Deadline;
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;

const INTERVAL: Duration = Duration::from_secs(1);

/// Pings servers in the background until it is dropped.
#[derive(Debug)]
pub struct Heartbeat(Receiver<Result<(), LiveError>>);

impl Heartbeat {
    pub fn start(servers: &[RedisEndpoint]) -> Result<Heartbeat, LiveError> {
        let (sender, receiver) = mpsc::channel();
        for server in servers {
            let (mut connection, sender) = (server.connect()?, sender.clone());
            thread::spawn(move || {
                while sender.send(connection.query(&["PING"]).map(drop)).is_ok() {
                    thread::sleep(INTERVAL);
                }
            });
        }
        Ok(Heartbeat(receiver))
    }

    /// Sleeps for `duration`, but fails as soon as a ping does.
    pub fn sleep(&self, duration: Duration) -> Result<(), LiveError> {
        let deadline = Deadline::after(duration);
        while let Ok(ping) = self.0.recv_timeout(deadline.remaining()) {
            ping?;
        }
        Ok(())
    }
}
