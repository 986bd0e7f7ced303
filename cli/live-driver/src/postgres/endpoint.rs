//! The address of a PostgreSQL server or pooler that the run started.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};

/// The role that creates [`USER`], and can no longer log in afterwards.
pub const SUPERUSER: &str = "postgres";
/// The unprivileged role of a run. The driver uses it too, because it queries tables that the scenario controls.
pub const USER: &str = "locklab";
/// The database that `initdb` creates.
pub const DATABASE: &str = "postgres";

/// The parameters of a connection.
#[derive(Clone, Debug)]
pub struct PostgresEndpoint {
    pub address: SocketAddr,
    pub user: &'static str,
    /// The `application_name` parameter.
    pub application: String,
    /// The server's name in messages.
    pub display: String,
}

impl PostgresEndpoint {
    /// Creates the endpoint of a server on a loopback port.
    pub fn local(port: u16) -> PostgresEndpoint {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        PostgresEndpoint {
            address,
            user: USER,
            application: "locklab".into(),
            display: format!("PostgreSQL ({address})"),
        }
    }
}

impl fmt::Display for PostgresEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}
