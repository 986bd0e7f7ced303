//! Removes a run's keys from external servers, by name.
//!
//! A failover or resharding can move the keys, so both the *old* masters (those at the start of the run) and any *new*
//! masters are cleaned.

use std::thread;

use locklab_core::wire::{Bytes, Command, Reply};
use serde::{Deserialize, Serialize};

use super::deployment::{ExternalDeployment, Seed};
use crate::error::LiveError;
use crate::redis::connection::items;
use crate::redis::endpoint::RedisEndpoint;

/// A key that a run may create, with its prefix.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum KeyName {
    /// One that a command names.
    Declared(Bytes),
    Journal(Bytes),
    /// A set of further keys, which scripts have used without declaring them.
    SetOfKeys(Bytes),
}

impl KeyName {
    pub fn declared(&self) -> Option<&Bytes> {
        if let KeyName::Declared(key) = self { Some(key) } else { None }
    }
}

/// The keys of one run: their common prefix and the servers that may hold them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunKeys {
    pub prefix: String,
    /// The `--redis` URLs, through which cleanup finds the current masters.
    pub seeds: Vec<Seed>,
    /// The masters at the start of the run.
    pub masters: Vec<RedisEndpoint>,
}

impl RunKeys {
    /// Returns a shell command that deletes the keys on one master.
    pub fn command(&self, master: &RedisEndpoint) -> String {
        let cli = master.redis_cli();
        // One key per `DEL`, because a cluster rejects keys from different slots.
        format!("{cli} --scan --pattern '{}*' | xargs -I {{}} {cli} DEL {{}}", self.prefix)
    }

    /// Deletes the keys, and returns the masters on which that failed. Works in parallel, so that the timeouts of hung
    /// servers do not add up.
    pub fn remove(&self, names: &[KeyName]) -> Vec<RedisEndpoint> {
        let try_clean = |master: &RedisEndpoint| matches!(self.remove_from(master, names), Ok(true));
        // Returns a seed's current masters and the new masters that could not be cleaned, or `None` if discovery fails.
        let clean_new_masters = |seed: &Seed| {
            let current = ExternalDeployment::discover(seed).ok()?.endpoints();
            let new = current.iter().filter(|master| !self.masters.contains(master));
            let failed: Vec<RedisEndpoint> = new.filter(|master| !try_clean(master)).cloned().collect();
            Some((current, failed))
        };
        thread::scope(|scope| {
            let old_jobs: Vec<_> = self.masters.iter().map(|old| (old, scope.spawn(move || try_clean(old)))).collect();
            let new_jobs: Vec<_> = self.seeds.iter().map(|seed| scope.spawn(move || clean_new_masters(seed))).collect();
            let per_seed: Vec<_> = new_jobs.into_iter().map(|job| job.join().ok().flatten()).collect();
            // An old master is demoted if every seed answered and none lists it any more. A failure to clean it does
            // not matter, because it now copies its data from the new master.
            let is_demoted =
                |old| per_seed.iter().all(|result| result.as_ref().is_some_and(|(current, _)| !current.contains(old)));
            let old_results = old_jobs.into_iter().map(|(old, job)| (old, job.join().unwrap_or(false)));
            let old_failures = old_results.filter(|(_, is_clean)| !is_clean).map(|(old, _)| old);
            let new_failures = per_seed.iter().flatten().flat_map(|(_, failed)| failed);
            old_failures.filter(|old| !is_demoted(*old)).chain(new_failures).cloned().collect()
        })
    }

    /// Deletes the keys on one master, in three round trips. Returns `false` if the server refuses.
    fn remove_from(&self, master: &RedisEndpoint, names: &[KeyName]) -> Result<bool, LiveError> {
        let mut connection = master.connect_raw()?;
        // One key per command, because a cluster rejects keys from different slots.
        let mut call_each = |verb: &str, keys: &[&[u8]]| {
            let commands = Vec::from_iter(keys.iter().map(|key| Command::new([verb.as_bytes(), key])));
            connection.call_all(&commands, master.server.timeout()).map_err(LiveError::connection(master))
        };
        let (mut journals, mut keys, mut sets) = (Vec::new(), Vec::new(), Vec::new());
        for name in names {
            match name {
                KeyName::Journal(key) => journals.push(key.as_slice()),
                KeyName::Declared(key) => keys.push(key.as_slice()),
                KeyName::SetOfKeys(key) => sets.push(key.as_slice()),
            }
        }
        // Without its journal, a request that is still in flight deletes its own keys.
        let ended = call_each("DEL", &journals)?;
        let members = call_each("SMEMBERS", &sets)?;
        keys.extend(members.iter().flat_map(items).filter_map(|member| match member {
            Reply::Bulk(key) if key.starts_with(self.prefix.as_bytes()) => Some(key.as_slice()),
            _ => None,
        }));
        let deletions = call_each("DEL", &[keys, sets].concat())?;
        // A key that has `MOVED` is deleted on its own master.
        Ok(ended
            .iter()
            .chain(&members)
            .chain(&deletions)
            .all(|reply| matches!(reply.error_code(), None | Some("MOVED"))))
    }
}
