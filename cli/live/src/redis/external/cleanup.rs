//! Removes a run's keys from external servers.

use std::thread;
use std::time::Duration;

use locklab_core::wire::{Command, Reply};
use serde::{Deserialize, Serialize};

use super::deployment::{ExternalDeployment, Seed};
use crate::deadline::Deadline;
use crate::error::LiveError;
use crate::redis::connection::items;
use crate::redis::endpoint::RedisEndpoint;

/// Long enough to scan tens of millions of keys.
const SCAN_TIMEOUT: Duration = Duration::from_secs(60);

/// All keys with a prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunKeys {
    pub prefix: String,
    pub seeds: Vec<Seed>,
    /// The masters at the start of the run.
    pub masters: Vec<RedisEndpoint>,
}

impl RunKeys {
    /// Returns each master with a shell command that deletes its keys.
    pub fn commands(&self) -> impl Iterator<Item = (&RedisEndpoint, String)> {
        self.masters.iter().map(|master| {
            let cli = master.redis_cli();
            // One key per `DEL`, because a cluster rejects keys from different slots.
            (master, format!("{cli} --scan --pattern '{}*' | xargs -I {{}} {cli} DEL {{}}", self.prefix))
        })
    }

    /// Deletes the keys wherever possible. Works in parallel, so that the timeouts of hung servers do not add up.
    pub fn remove(&self) {
        thread::scope(|scope| {
            for master in &self.masters {
                scope.spawn(move || self.remove_from(master));
            }
            // After a failover or resharding, the keys are on other servers.
            for seed in &self.seeds {
                scope.spawn(move || {
                    let current = ExternalDeployment::discover(seed)?.endpoints();
                    current
                        .iter()
                        .filter(|master| !self.masters.contains(master))
                        .try_for_each(|master| self.remove_from(master))
                });
            }
        });
    }

    fn remove_from(&self, master: &RedisEndpoint) -> Result<(), LiveError> {
        let mut connection = master.connect()?;
        let mut cursor = Some(String::from("0"));
        let deadline = Deadline::after(SCAN_TIMEOUT);
        while let Some(position) = cursor.filter(|_| !deadline.has_passed()) {
            let reply =
                connection.query(&["SCAN", &position, "MATCH", &format!("{}*", self.prefix), "COUNT", "1000"])?;
            let [next, keys] = items(&reply) else { break };
            for key in items(keys) {
                if let Reply::Bulk(key) = key
                    && key.starts_with(self.prefix.as_bytes())
                {
                    connection.run(&Command::new([b"DEL", key.as_slice()]))?;
                }
            }
            cursor = next.text().filter(|next| next != "0");
        }
        Ok(())
    }
}
