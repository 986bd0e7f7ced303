//! The JSON file that `--shard` writes and `locklab merge` reads. See `docs/deploy/README.md` for the format.

use locklab_core::api::Shard;
use locklab_core::api::explore::ExploreShard;
use locklab_core::compare::CompareShard;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::error::{CliError, Exit};
use crate::output::{ReportOutput, data};

/// The only supported version of the file format.
pub const FORMAT_VERSION: u32 = 5;

/// The request and result of one shard, which is one of the N parts of a job that `--shard I/N` selects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardFile<R, T> {
    /// The version of the file format.
    pub version: u32,
    /// The command that wrote the file.
    pub kind: JobKind,
    /// The Locklab version. Results of different versions cannot be merged.
    pub locklab: String,
    /// The shard's number, starting at 1.
    pub shard: u32,
    /// The total number of shards.
    pub shard_count: u32,
    /// All inputs that affect the result. Equal in every shard of a job.
    pub request: R,
    /// This shard's result.
    pub result: T,
    /// The hexadecimal SHA-256 of the other fields.
    checksum: String,
}

impl<R: Serialize, T: Serialize + ShardResult> ShardFile<R, T> {
    /// Creates the file's contents and computes the checksum.
    pub fn new(kind: JobKind, shard: Shard, request: R, result: T) -> Self {
        let locklab = env!("CARGO_PKG_VERSION").to_owned();
        let file = Self {
            version: FORMAT_VERSION,
            kind,
            locklab,
            shard: shard.index,
            shard_count: shard.count,
            request,
            result,
            checksum: String::new(),
        };
        Self { checksum: file.compute_checksum(), ..file }
    }

    /// Returns whether the contents match the checksum.
    pub fn is_intact(&self) -> bool {
        self.checksum == self.compute_checksum()
    }

    /// Writes the file. The command succeeds if the shard is complete, even if it found violations.
    pub fn write(&self, output: ReportOutput) -> Result<Exit, CliError> {
        output.finish(&data::json(self))?;
        Ok(if self.result.is_complete() { Exit::Success } else { Exit::NoResult })
    }

    fn compute_checksum(&self) -> String {
        let Self { version, kind, locklab, shard, shard_count, request, result, checksum: _ } = self;
        let json = serde_json::to_vec(&(version, kind, locklab, shard, shard_count, request, result));
        Sha256::digest(json.expect("shards serialize to JSON")).iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// A kind of job that can be sharded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobKind {
    Explore,
    Compare,
}

impl JobKind {
    /// Returns the command that runs this kind of job.
    pub fn command(self) -> &'static str {
        match self {
            JobKind::Explore => "locklab explore",
            JobKind::Compare => "locklab compare",
        }
    }
}

/// The result stored in a shard file.
pub trait ShardResult {
    /// Returns whether the shard finished without being stopped.
    fn is_complete(&self) -> bool;
}

/// A search has one result per lock.
impl ShardResult for Vec<ExploreShard> {
    fn is_complete(&self) -> bool {
        self.iter().all(|result| result.stopped.is_none())
    }
}

impl ShardResult for CompareShard {
    fn is_complete(&self) -> bool {
        self.stopped.is_none()
    }
}
