//! The address of a PostgreSQL server or pooler that the run started.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};

/// The superuser, whom the server trusts without a password.
pub const USER: &str = "locklab";
/// The database that `initdb` creates.
pub const DATABASE: &str = "postgres";

/// The parameters of a connection.
#[derive(Clone, Debug)]
pub struct PostgresEndpoint {
    pub address: SocketAddr,
    /// The `application_name` parameter.
    pub application: String,
    /// The server's name in messages.
    pub display: String,
}

impl PostgresEndpoint {
    /// Creates the endpoint of a server on a loopback port.
    pub fn local(port: u16) -> PostgresEndpoint {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        PostgresEndpoint { address, application: "locklab".into(), display: format!("PostgreSQL ({address})") }
    }
}

impl fmt::Display for PostgresEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}
