//! Redis error replies.

use std::borrow::Cow;

use crate::wire::Reply;

/// An error reply. The first word is the error code, such as `ERR` or `WRONGTYPE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommandError(pub(super) Cow<'static, str>);

impl CommandError {
    pub(super) const WRONG_TYPE: CommandError =
        CommandError(Cow::Borrowed("WRONGTYPE Operation against a key holding the wrong kind of value"));
    pub(super) const SYNTAX: CommandError = CommandError(Cow::Borrowed("ERR syntax error"));
    pub(super) const NOT_INTEGER: CommandError =
        CommandError(Cow::Borrowed("ERR value is not an integer or out of range"));
    pub(super) const NOT_FLOAT: CommandError = CommandError(Cow::Borrowed("ERR value is not a valid float"));
    pub(super) const NO_SUCH_KEY: CommandError = CommandError(Cow::Borrowed("ERR no such key"));
    pub(super) const NOT_POSITIVE: CommandError =
        CommandError(Cow::Borrowed("ERR value is out of range, must be positive"));
    pub(super) const OVERFLOW: CommandError = CommandError(Cow::Borrowed("ERR increment or decrement would overflow"));
    pub(super) const OUT_OF_MEMORY: CommandError =
        CommandError(Cow::Borrowed("OOM command not allowed when used memory > 'maxmemory'."));
    pub(super) const READ_ONLY: CommandError =
        CommandError(Cow::Borrowed("READONLY You can't write against a read only replica."));
    pub(super) const NO_REPLICAS: CommandError =
        CommandError(Cow::Borrowed("NOREPLICAS Not enough good replicas to write."));
    pub(super) const MASTER_DOWN: CommandError =
        CommandError(Cow::Borrowed("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'."));
    pub(super) const SNAPSHOT_FAILED: CommandError = CommandError(Cow::Borrowed(
        "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the data \
         set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails \
         (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.",
    ));
    pub(super) const NO_AUTH: CommandError = CommandError(Cow::Borrowed("NOAUTH Authentication required."));
    pub(super) const WRONG_PASSWORD: CommandError =
        CommandError(Cow::Borrowed("WRONGPASS invalid username-password pair or user is disabled."));
    pub(super) const NO_SCRIPT: CommandError =
        CommandError(Cow::Borrowed("NOSCRIPT No matching script. Please use EVAL."));

    /// Builds the arity error for a lower-case command name.
    pub(super) fn wrong_arity(name: &str) -> CommandError {
        CommandError(format!("ERR wrong number of arguments for '{name}' command").into())
    }

    /// Builds the error for an expiry that is not positive or overflows.
    pub(super) fn invalid_expiry(name: &str) -> CommandError {
        CommandError(format!("ERR invalid expire time in '{name}' command").into())
    }

    pub(super) fn into_reply(self) -> Reply {
        Reply::Error(self.0.into_owned())
    }
}

impl From<&'static str> for CommandError {
    fn from(text: &'static str) -> CommandError {
        CommandError(Cow::Borrowed(text))
    }
}

impl From<String> for CommandError {
    fn from(text: String) -> CommandError {
        CommandError(Cow::Owned(text))
    }
}
