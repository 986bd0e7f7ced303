//! Parses `etcdctl`-style commands.

/// An etcd request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EtcdRequest<'a> {
    /// Creates a lease.
    Grant {
        /// The requested TTL.
        seconds: i64,
    },
    /// Resets a lease to its full TTL.
    KeepAlive {
        /// The lease id.
        lease: u64,
    },
    /// Revokes a lease and deletes its keys.
    Revoke {
        /// The lease id.
        lease: u64,
    },
    /// Waits for a key to be deleted.
    Watch {
        /// The key.
        key: &'a str,
        /// Only deletions after this revision count.
        revision: u64,
    },
    /// An operation outside a transaction.
    Single(KeyValueOperation<'a>),
    /// Compares a key's create revision and atomically runs one of two branches.
    Transaction {
        /// The key to compare.
        key: &'a str,
        /// The expected create revision, or 0 if the key must not exist.
        create_revision: u64,
        /// Runs if the comparison succeeds.
        then: Vec<KeyValueOperation<'a>>,
        /// Runs if the comparison fails.
        otherwise: Vec<KeyValueOperation<'a>>,
    },
}

/// A key-value operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyValueOperation<'a> {
    /// Writes a key.
    Put {
        /// The key.
        key: &'a str,
        /// The new value.
        value: &'a str,
        /// The lease to attach the key to.
        lease: Option<u64>,
    },
    /// Deletes a key.
    Delete {
        /// The key.
        key: &'a str,
    },
    /// Reads a key.
    Get {
        /// The key.
        key: &'a str,
    },
    /// Reads the oldest key with a prefix.
    First {
        /// The prefix.
        prefix: &'a str,
    },
    /// Reads the newest key with a prefix that was created before a revision.
    LastBefore {
        /// The prefix.
        prefix: &'a str,
        /// The exclusive upper bound on the create revision.
        revision: u64,
    },
}

impl<'a> EtcdRequest<'a> {
    /// Parses a command. Returns `None` if it is malformed or unsupported.
    pub fn parse(args: &[&'a str]) -> Option<EtcdRequest<'a>> {
        Some(match *args {
            ["lease", "grant", seconds] => EtcdRequest::Grant { seconds: seconds.parse().ok()? },
            ["lease", "keep-alive", lease] => EtcdRequest::KeepAlive { lease: lease.parse().ok()? },
            ["lease", "revoke", lease] => EtcdRequest::Revoke { lease: lease.parse().ok()? },
            ["watch", key, revision] => EtcdRequest::Watch { key, revision: parse_flag(revision, "--rev=")? },
            ["txn", "if", condition, "then", ref rest @ ..] => {
                let (key, create_revision) = condition.strip_prefix("create(")?.split_once(")=")?;
                let (then, otherwise) = match rest.iter().position(|arg| *arg == "else") {
                    Some(index) => (&rest[..index], &rest[index + 1..]),
                    None => (rest, &[][..]),
                };
                let (then, otherwise) = (operations(then)?, operations(otherwise)?);
                EtcdRequest::Transaction { key, create_revision: create_revision.parse().ok()?, then, otherwise }
            }
            _ => match KeyValueOperation::parse(args)? {
                (operation, []) => EtcdRequest::Single(operation),
                _ => return None,
            },
        })
    }
}

impl<'a> KeyValueOperation<'a> {
    /// Parses one operation and returns it with the remaining arguments.
    fn parse<'w>(args: &'w [&'a str]) -> Option<(KeyValueOperation<'a>, &'w [&'a str])> {
        Some(match args {
            ["put", key, value, lease, rest @ ..] if lease.starts_with("--lease=") => {
                (KeyValueOperation::Put { key, value, lease: Some(parse_flag(lease, "--lease=")?) }, rest)
            }
            ["put", key, value, rest @ ..] => (KeyValueOperation::Put { key, value, lease: None }, rest),
            ["del", key, rest @ ..] => (KeyValueOperation::Delete { key }, rest),
            ["get", prefix, "--first", rest @ ..] => (KeyValueOperation::First { prefix }, rest),
            ["get", prefix, revision, rest @ ..] if revision.starts_with("--") => {
                (KeyValueOperation::LastBefore { prefix, revision: parse_flag(revision, "--last-before=")? }, rest)
            }
            ["get", key, rest @ ..] => (KeyValueOperation::Get { key }, rest),
            _ => return None,
        })
    }
}

fn operations<'a>(mut args: &[&'a str]) -> Option<Vec<KeyValueOperation<'a>>> {
    let mut operations = Vec::new();
    while !args.is_empty() {
        let (operation, rest) = KeyValueOperation::parse(args)?;
        operations.push(operation);
        args = rest;
    }
    Some(operations)
}

fn parse_flag(arg: &str, name: &str) -> Option<u64> {
    arg.strip_prefix(name)?.parse().ok()
}
