//! The flags of a Redis command.

/// Command flags. An accessor names the corresponding flag of `COMMAND INFO`, if there is one.
///
/// The flags that say when a server rejects a command, such as `denyoom`, are recorded only if it is modelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommandFlags(pub(super) u16);

impl CommandFlags {
    pub(super) const WRITE: u16 = 1 << 0;
    pub(super) const READ_ONLY: u16 = 1 << 1;
    pub(super) const DENY_OOM: u16 = 1 << 2;
    pub(super) const NO_SCRIPT: u16 = 1 << 3;
    pub(super) const SUBSCRIBED: u16 = 1 << 4;
    pub(super) const STALE: u16 = 1 << 5;
    pub(super) const NO_AUTH: u16 = 1 << 6;
    pub(super) const CONTAINER: u16 = 1 << 7;
    pub(super) const NOT_KEY: u16 = 1 << 8;
    pub(super) const OTHER_DATABASE: u16 = 1 << 9;
    pub(super) const ARRAY: u16 = 1 << 10;
    pub(super) const MAYBE_ARRAY: u16 = 1 << 11;
    /// A lock definition may use the command although it has no keys at fixed positions.
    pub(super) const IN_DEFINITIONS: u16 = 1 << 12;

    /// The command may modify the keyspace (`write`).
    pub fn writes(self) -> bool {
        self.0 & Self::WRITE != 0
    }

    /// The command may increase memory usage (`denyoom`).
    pub fn denies_oom(self) -> bool {
        self.0 & Self::DENY_OOM != 0
    }

    /// The command cannot be called from a script (`noscript`).
    pub fn is_noscript(self) -> bool {
        self.0 & Self::NO_SCRIPT != 0
    }

    /// The command is allowed on a subscribed connection. Redis has no flag for this.
    pub fn is_allowed_while_subscribed(self) -> bool {
        self.0 & Self::SUBSCRIBED != 0
    }

    /// The command is allowed on a replica that has lost its master link (`stale`).
    pub fn is_allowed_while_stale(self) -> bool {
        self.0 & Self::STALE != 0
    }

    /// The command is allowed before authentication (`no_auth`).
    pub fn is_allowed_without_password(self) -> bool {
        self.0 & Self::NO_AUTH != 0
    }

    /// The command has subcommands.
    pub fn is_container(self) -> bool {
        self.0 & Self::CONTAINER != 0
    }

    /// The command only reads the keyspace (`readonly`).
    pub fn is_read_only(self) -> bool {
        self.0 & Self::READ_ONLY != 0
    }

    /// The command can name a key of another database.
    pub fn reaches_other_database(self) -> bool {
        self.0 & Self::OTHER_DATABASE != 0
    }

    /// The arguments at the key positions select a hash slot but are not keys, like a shard channel (`not_key`).
    pub fn only_selects_slot(self) -> bool {
        self.0 & Self::NOT_KEY != 0
    }

    /// The reply is an array or nil. Recorded only for the commands that a lock definition may use.
    pub fn returns_array(self) -> bool {
        self.0 & Self::ARRAY != 0
    }

    /// Like [`Self::returns_array`], but the reply is an array only for some arguments.
    pub fn may_return_array(self) -> bool {
        self.0 & Self::MAYBE_ARRAY != 0
    }
}
