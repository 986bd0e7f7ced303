//! Script digests for EVALSHA.

use sha1::{Digest, Sha1};

/// Returns the SHA-1 of a script in lowercase hex. See <https://redis.io/docs/latest/commands/script-load/>.
pub fn script_digest(source: &[u8]) -> String {
    Sha1::digest(source).iter().map(|byte| format!("{byte:02x}")).collect()
}
