//! Errors of live runs. Their user-facing text is in [`messages`].

mod adapter;
pub use adapter::AdapterProblem;
mod messages;
mod redis;
mod tls;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use locklab_core::api;
use locklab_core::i18n::Text;

pub use self::redis::{RedisProblem, is_deployment_error};

/// The number of bytes of a malformed reply that an error message quotes.
const MAX_QUOTED_BYTES: usize = 48;

/// The reason that a live run failed or was rejected. Never contains a password.
#[derive(Clone, Debug)]
pub enum LiveError {
    /// A required server is not installed.
    NotInstalled {
        /// The server's name.
        server: &'static str,
        /// The arguments to `apt-get install`.
        packages: &'static str,
    },
    /// The program with this path is missing or is not a Redis or Valkey server.
    NotAServer(String),
    /// A local server failed to start.
    NotStarted {
        /// The server's name.
        server: &'static str,
        /// The exit status and the end of the log.
        reason: String,
    },
    /// A connection failed, was closed or timed out.
    Unreachable {
        /// The server's address.
        server: String,
        /// The I/O error.
        source: Arc<io::Error>,
    },
    /// A TLS handshake failed.
    Tls {
        /// The server's address.
        server: String,
        /// The cause.
        source: rustls::Error,
    },
    /// A server sent a malformed reply.
    Protocol {
        /// The server's address.
        server: String,
        /// The protocol violation.
        source: ProtocolError,
    },
    /// A server replied with an error to a command that the driver depends on.
    Refused {
        /// The server's address.
        server: String,
        /// The reply, starting with its error code.
        reply: String,
    },
    /// A server is reachable but does not meet a requirement.
    Incompatible {
        /// The server's address.
        server: String,
        /// The unmet requirement.
        reason: Incompatibility,
    },
    /// A process or socket operation failed.
    System {
        /// The failed operation.
        operation: SystemOperation,
        /// The I/O error.
        source: Arc<io::Error>,
    },
    /// A temporary file or directory could not be written.
    TempFile {
        /// The file or directory.
        path: PathBuf,
        /// The I/O error.
        source: Arc<io::Error>,
    },
    /// The URL of an external server is invalid.
    InvalidUrl(UrlKind, UrlError),
    /// A certificate or key file cannot be used.
    InvalidPem {
        /// The file.
        path: String,
        /// The cause.
        source: PemError,
    },
    /// The scenario cannot run with this lock, server, clock or time scale. Other runs in a batch can continue.
    NotApplicable(Text),
    /// Every wall-clock attempt lagged too much and disagreed with the simulation, so the result is inconclusive.
    Overloaded {
        /// The maximum lag of the last attempt.
        lag_ms: u64,
        /// The lag that the scenario tolerates.
        tolerance_ms: u64,
        /// Whether the time scale was above 1.
        is_scaled: bool,
        /// Whether the run could use the virtual clock instead.
        supports_virtual_clock: bool,
    },
    /// The driver was late in every attempt to run a real program.
    Late {
        /// The maximum lag of the last attempt.
        lag_ms: u64,
        /// The lag that the TTL allows.
        tolerance_ms: u64,
    },
    /// A user's adapter broke the protocol.
    Adapter {
        /// What it did.
        problem: AdapterProblem,
        /// The last lines of its other output.
        log: String,
    },
    /// The driver or one of its processes reached an unexpected state.
    Internal(String),
}

impl LiveError {
    /// Returns whether the request is at fault, as opposed to this machine or a server.
    pub fn is_bad_input(&self) -> bool {
        if let LiveError::Incompatible { reason: Incompatibility::Redis(problem), .. } = self {
            return problem.is_bad_input();
        }
        matches!(
            self,
            LiveError::NotApplicable(_)
                | LiveError::Adapter { .. }
                | LiveError::InvalidUrl(..)
                | LiveError::InvalidPem { .. }
        )
    }

    pub(crate) fn system(operation: SystemOperation) -> impl FnOnce(io::Error) -> LiveError {
        move |source| LiveError::System { operation, source: Arc::new(source) }
    }

    pub(crate) fn temp_file(path: impl AsRef<Path>) -> impl FnOnce(io::Error) -> LiveError {
        move |source| LiveError::TempFile { path: path.as_ref().to_owned(), source: Arc::new(source) }
    }

    /// Maps a connection's I/O error to `Protocol` or `Tls` if it wraps such an error, and to `Unreachable` otherwise.
    pub(crate) fn connection(server: impl fmt::Display) -> impl FnOnce(io::Error) -> LiveError {
        move |error| match error.downcast() {
            Ok(source) => LiveError::Protocol { server: server.to_string(), source },
            Err(error) => match error.downcast() {
                Ok(source) => LiveError::Tls { server: server.to_string(), source },
                Err(source) => LiveError::Unreachable { server: server.to_string(), source: Arc::new(source) },
            },
        }
    }

    pub(crate) fn refused(server: impl fmt::Display, reply: impl Into<String>) -> LiveError {
        LiveError::Refused { server: server.to_string(), reply: reply.into() }
    }

    pub(crate) fn incompatible(server: impl fmt::Display, reason: Incompatibility) -> LiveError {
        LiveError::Incompatible { server: server.to_string(), reason }
    }
}

impl From<LiveError> for api::Error {
    fn from(error: LiveError) -> api::Error {
        let (message, hint) = (error.message(), error.hint());
        if error.is_bad_input() { api::Error::Invalid { message, hint } } else { api::Error::Server { message, hint } }
    }
}

/// The kind of server that a URL is expected to refer to.
#[derive(Clone, Copy, Debug)]
pub enum UrlKind {
    /// `redis://`, `rediss://` or `unix://`
    Redis,
    /// `postgres://` or `postgresql://`
    Postgres,
}

/// The reason that a server URL was rejected.
#[derive(Clone, Debug)]
pub enum UrlError {
    /// The message of the `url` or `redis` crate.
    Syntax(String),
    /// The password seems to contain a reserved character.
    Unescaped,
    /// The scheme does not match the kind of server.
    WrongScheme(String),
    /// The text does not start with a scheme.
    MissingScheme,
    /// The URL has no host.
    MissingHost,
    /// The PostgreSQL URL has no user.
    MissingUser,
    /// The named query parameter is not supported.
    UnknownParameter(String),
    /// The value of `sslmode` is not one of libpq's.
    InvalidSslMode,
}

/// The reason that a certificate or key file was rejected.
#[derive(Clone, Debug)]
pub enum PemError {
    /// The file cannot be read.
    Unreadable(Arc<io::Error>),
    /// The file has no certificate.
    NoCertificate,
    /// The file has no unencrypted private key.
    NoKey,
    /// The certificate is invalid or does not match the key.
    Rejected(rustls::Error),
}

/// An operating-system operation that a run depends on.
#[derive(Clone, Copy, Debug)]
pub enum SystemOperation {
    /// Locating the current executable.
    FindExecutable,
    /// Starting the named program.
    Spawn(&'static str),
    /// Sending a message or signal to a client or the supervisor, or reading its response.
    HelperIo,
    /// Binding a loopback port.
    Listen,
}

/// The reason that a reachable server cannot be used.
#[derive(Clone, Debug)]
pub enum Incompatibility {
    /// The server did not load the clock shim.
    ShimNotLoaded,
    /// The server derives the time from a processor counter, which the shim cannot control.
    HardwareClock,
    /// An external Redis deployment is unusable.
    Redis(RedisProblem),
    /// The URL requires TLS, and the PostgreSQL server declined it.
    TlsDisabled,
    /// The server requires a password, and the URL has none.
    PasswordRequired,
    /// The server requires a method other than `trust` or SCRAM-SHA-256.
    UnsupportedAuthentication,
    /// The server requested an excessive SCRAM iteration count.
    TooManyIterations(u64),
    /// This PostgreSQL version is too old.
    OldPostgres(String),
    /// The address belongs to a connection pooler.
    Pooler,
    /// The server is a read-only standby.
    Standby,
    /// The user cannot create a schema.
    NoCreatePrivilege {
        /// The login role.
        user: String,
        /// The database name.
        database: String,
    },
}

/// A reply that violates the wire protocol or exceeds a size limit.
#[derive(Clone, Debug)]
pub struct ProtocolError {
    kind: ProtocolErrorKind,
    /// The first bytes of the offending input.
    excerpt: Vec<u8>,
    truncated: bool,
}

/// The rule that a malformed reply violates.
#[derive(Clone, Copy, Debug)]
pub enum ProtocolErrorKind {
    /// The input is not a valid message of the named protocol.
    InvalidMessage(&'static str),
    TooLarge {
        max_bytes: usize,
    },
    TooDeep,
    LineTooLong,
    StringTooLong,
    ArrayTooLong,
    InvalidInteger,
    LengthMismatch,
    ExpectedCommand,
    ExpectedPong,
}

impl ProtocolError {
    pub(crate) fn new(kind: ProtocolErrorKind, received: &[u8]) -> ProtocolError {
        let excerpt = received[..received.len().min(MAX_QUOTED_BYTES)].to_vec();
        ProtocolError { kind, excerpt, truncated: received.len() > MAX_QUOTED_BYTES }
    }

    /// Returns whether the peer sent a TLS alert or handshake record (RFC 8446, section 5.1).
    pub fn is_tls(&self) -> bool {
        matches!(self.excerpt[..], [0x15 | 0x16, 0x03, ..])
    }
}

impl From<ProtocolError> for io::Error {
    fn from(error: ProtocolError) -> io::Error {
        io::Error::new(io::ErrorKind::InvalidData, error)
    }
}

/// A timeout with enough context for an error message.
#[derive(Debug)]
pub enum Timeout {
    Reply { command: String, limit: Duration },
    Login { limit: Duration },
}

impl From<Timeout> for io::Error {
    fn from(error: Timeout) -> io::Error {
        io::Error::new(io::ErrorKind::TimedOut, error)
    }
}

impl std::error::Error for LiveError {}
impl std::error::Error for ProtocolError {}
impl std::error::Error for Timeout {}
