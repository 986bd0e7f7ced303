//! The JSON file that `--shard` writes and `locklab merge` reads. See `docs/search.md` for the format.

use locklab_core::api::Shard;
use locklab_core::api::compare::CompareShard;
use locklab_core::api::explore::ExploreShard;
use locklab_core::api::risk::RiskShard;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::error::{Ending, Failure};
use crate::output::Output;

/// The only supported version of the file format.
pub const FORMAT: u32 = 3;

/// The request and result of one shard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Partial<R, T> {
    /// The version of the file format.
    pub format: u32,
    /// The command that wrote the file.
    pub kind: Work,
    /// The Locklab version. Results of different versions cannot be merged.
    pub locklab: String,
    /// The shard's number, starting at 1.
    pub shard: u32,
    /// The total number of shards.
    pub of: u32,
    /// All inputs that affect the result. Equal in every shard of a job.
    pub question: R,
    /// This shard's result.
    pub found: T,
    /// The hexadecimal SHA-256 of the other fields.
    checksum: String,
}

impl<R: Serialize, T: Serialize + Share> Partial<R, T> {
    /// Creates the file's contents and computes the checksum.
    pub fn new(kind: Work, shard: Shard, question: R, found: T) -> Self {
        let locklab = env!("CARGO_PKG_VERSION").to_owned();
        let file = Self {
            format: FORMAT,
            kind,
            locklab,
            shard: shard.index,
            of: shard.of,
            question,
            found,
            checksum: String::new(),
        };
        Self { checksum: file.compute_checksum(), ..file }
    }

    /// Returns whether the contents match the checksum.
    pub fn is_intact(&self) -> bool {
        self.checksum == self.compute_checksum()
    }

    /// Writes the file. The command succeeds if the shard is complete, even if it found violations.
    pub fn write(&self, mut output: Output) -> Result<Ending, Failure> {
        output.write(&(serde_json::to_string_pretty(self).expect("shards serialize to JSON") + "\n"))?;
        output.finish()?;
        Ok(if self.found.is_complete() { Ending::AsExpected } else { Ending::NotAsExpected })
    }

    fn compute_checksum(&self) -> String {
        let Self { format, kind, locklab, shard, of, question, found, checksum: _ } = self;
        let json = serde_json::to_vec(&(format, kind, locklab, shard, of, question, found));
        Sha256::digest(json.expect("shards serialize to JSON")).iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// A kind of job that can be sharded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Work {
    Explore,
    Risk,
    Compare,
}

impl Work {
    /// Returns the command that runs this kind of job.
    pub fn command(self) -> &'static str {
        match self {
            Work::Explore => "locklab explore",
            Work::Risk => "locklab risk",
            Work::Compare => "locklab compare",
        }
    }
}

/// The result stored in a shard file.
pub trait Share {
    /// Returns whether the shard finished without being stopped.
    fn is_complete(&self) -> bool;
}

/// A search has one result per lock.
impl Share for Vec<ExploreShard> {
    fn is_complete(&self) -> bool {
        self.iter().all(|result| result.stopped.is_none())
    }
}

impl Share for RiskShard {
    fn is_complete(&self) -> bool {
        self.stopped.is_none()
    }
}

impl Share for CompareShard {
    fn is_complete(&self) -> bool {
        self.stopped.is_none()
    }
}
//@ FORMAT FORMAT_VERSION, Partial ShardFile, Work JobKind, Share ShardResult, of shard_count, question request, found result
