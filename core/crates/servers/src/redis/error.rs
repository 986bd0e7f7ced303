//! Redis error replies.

use std::borrow::Cow;

/// An error reply. The first word is the error code, such as `ERR` or `WRONGTYPE`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommandError {
    pub(super) text: Cow<'static, str>,
    /// Whether a real server might accept the command, because the model lacks a command, option or library. Syntax and
    /// arity errors count too, since an option that the model does not know causes them.
    pub(super) is_unsupported: bool,
}

impl CommandError {
    pub(super) const WRONG_TYPE: CommandError =
        CommandError::new("WRONGTYPE Operation against a key holding the wrong kind of value");
    pub(super) const SYNTAX: CommandError =
        CommandError { text: Cow::Borrowed("ERR syntax error"), is_unsupported: true };
    pub(super) const NOT_INTEGER: CommandError = CommandError::new("ERR value is not an integer or out of range");
    pub(super) const NOT_FLOAT: CommandError = CommandError::new("ERR value is not a valid float");
    pub(super) const NO_SUCH_KEY: CommandError = CommandError::new("ERR no such key");
    pub(super) const NOT_POSITIVE: CommandError = CommandError::new("ERR value is out of range, must be positive");
    pub(super) const OVERFLOW: CommandError = CommandError::new("ERR increment or decrement would overflow");
    pub(super) const OUT_OF_MEMORY: CommandError =
        CommandError::new("OOM command not allowed when used memory > 'maxmemory'.");
    pub(super) const READ_ONLY: CommandError =
        CommandError::new("READONLY You can't write against a read only replica.");
    pub(super) const NO_REPLICAS: CommandError = CommandError::new("NOREPLICAS Not enough good replicas to write.");
    pub(super) const MASTER_DOWN: CommandError =
        CommandError::new("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
    pub(super) const SNAPSHOT_FAILED: CommandError = CommandError::new(
        "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the data \
         set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails \
         (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.",
    );
    pub(super) const NO_AUTH: CommandError = CommandError::new("NOAUTH Authentication required.");
    pub(super) const WRONG_PASSWORD: CommandError =
        CommandError::new("WRONGPASS invalid username-password pair or user is disabled.");
    pub(super) const NO_SCRIPT: CommandError = CommandError::new("NOSCRIPT No matching script. Please use EVAL.");

    const fn new(text: &'static str) -> CommandError {
        CommandError { text: Cow::Borrowed(text), is_unsupported: false }
    }

    /// Builds the error for a command, option or library that the model does not know.
    pub(super) fn unsupported(text: impl Into<Cow<'static, str>>) -> CommandError {
        CommandError { text: text.into(), is_unsupported: true }
    }

    /// Builds the arity error for a lower-case command name.
    pub(super) fn wrong_arity(name: &str) -> CommandError {
        CommandError::unsupported(format!("ERR wrong number of arguments for '{name}' command"))
    }

    /// Builds the error for an expiry that is not positive or overflows.
    pub(super) fn invalid_expiry(name: &str) -> CommandError {
        format!("ERR invalid expire time in '{name}' command").into()
    }
}

impl From<&'static str> for CommandError {
    fn from(text: &'static str) -> CommandError {
        CommandError::new(text)
    }
}

impl From<String> for CommandError {
    fn from(text: String) -> CommandError {
        CommandError { text: Cow::Owned(text), is_unsupported: false }
    }
}
