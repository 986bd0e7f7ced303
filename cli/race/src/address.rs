//! Finds the host and port in a connection string, and replaces them while keeping every other byte.
//!
//! A URL library cannot do this: JDBC URLs, Go's `tcp(...)` and libpq's keywords are not URLs.

use std::ops::Range;

/// The default port of each URL scheme.
const DEFAULT_PORTS: [(&str, u16); 12] = [
    ("amqp", 5672),
    ("http", 80),
    ("https", 443),
    ("mariadb", 3306),
    ("memcached", 11211),
    ("mongodb", 27017),
    ("mysql", 3306),
    ("mysql2", 3306),
    ("postgres", 5432),
    ("postgresql", 5432),
    ("redis", 6379),
    ("rediss", 6379),
];

/// The address within a connection string.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceAddress {
    /// A host name, or an IP address without brackets.
    pub host: String,
    /// The TCP port.
    pub port: u16,
    text: String,
    position: Position,
}

/// The byte ranges of the address in the connection string.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Position {
    /// `host:port`, or only the host.
    Together(Range<usize>),
    /// The values in `host=... port=...`.
    Apart { host: Range<usize>, port: Range<usize> },
}

impl ServiceAddress {
    /// Reads `scheme://user@host:port/...` (also after `jdbc:`), `user@tcp(host:port)/...`, `host=... port=...` or
    /// `host:port`. Returns `None` for any other text, and for a list of hosts.
    pub fn find(text: &str) -> Option<ServiceAddress> {
        if let Some((scheme, rest)) = text.split_once("://") {
            let authority = rest.split(['/', '?', '#', ';']).next()?;
            let offset = text.len() - rest.len();
            let start = authority.rfind('@').map_or(0, |at| at + 1);
            return ServiceAddress::parse_range(text, offset + start..offset + authority.len(), default_port(scheme));
        }
        if let Some(at) = text.rfind("tcp(") {
            let start = at + "tcp(".len();
            return ServiceAddress::parse_range(text, start..start + text[start..].find(')')?, None);
        }
        if text.contains('=') {
            let host = keyword_value(text, "host").or_else(|| keyword_value(text, "server"))?;
            let port = keyword_value(text, "port")?;
            return Some(ServiceAddress {
                host: text[host.clone()].to_owned(),
                port: text[port.clone()].parse().ok()?,
                text: text.to_owned(),
                position: Position::Apart { host, port },
            });
        }
        ServiceAddress::parse_range(text, 0..text.len(), None)
    }

    /// Returns the connection string with another address.
    pub fn replaced(&self, host: &str, port: u16) -> String {
        let mut text = self.text.clone();
        match self.position.clone() {
            Position::Together(range) => text.replace_range(range, &format!("{host}:{port}")),
            Position::Apart { host: host_range, port: port_range } => {
                let mut edits = [(host_range, host.to_owned()), (port_range, port.to_string())];
                // The later range is replaced first, so that the earlier one stays valid.
                edits.sort_by_key(|(range, _)| range.start);
                edits.into_iter().rev().for_each(|(range, value)| text.replace_range(range, &value));
            }
        }
        text
    }

    /// Parses `host:port` or `host` at `range` of `text`. The host may be an IPv6 address, as in `[::1]`.
    fn parse_range(text: &str, range: Range<usize>, default_port: Option<u16>) -> Option<ServiceAddress> {
        let address = &text[range.clone()];
        let (host, port) = match address.rsplit_once(':') {
            Some((host, port)) if !address.ends_with(']') => (host, port.parse().ok()?),
            _ => (address, default_port?),
        };
        if host.is_empty() || host.contains([',', ' ', '@', '/']) {
            return None;
        }
        let host = host.trim_matches(['[', ']']).to_owned();
        Some(ServiceAddress { host, port, text: text.to_owned(), position: Position::Together(range) })
    }
}

/// Returns the default port of `scheme`. In `jdbc:mysql` or `postgresql+psycopg`, the last known word decides.
fn default_port(scheme: &str) -> Option<u16> {
    let mut words = scheme.rsplit([':', '+']);
    words.find_map(|word| DEFAULT_PORTS.iter().find(|(name, _)| *name == word)).map(|(_, port)| *port)
}

/// Returns where the value of `name=value` is, in a list that spaces or semicolons separate.
fn keyword_value(text: &str, name: &str) -> Option<Range<usize>> {
    let mut start = 0;
    for item in text.split([' ', ';']) {
        // PHP's PDO writes its driver before the first keyword: `mysql:host=...`.
        if let Some((key, value)) = item.split_once('=')
            && key.rsplit(':').next()?.eq_ignore_ascii_case(name)
        {
            let end = start + item.len();
            return Some(end - value.len()..end);
        }
        start += item.len() + 1;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_address_is_replaced() {
        for (text, host, port, replaced) in [
            ("postgresql://u:p@ss@db:5433/shop?a=b", "db", 5433, "postgresql://u:p@ss@H:1/shop?a=b"),
            ("postgresql+psycopg://localhost/shop", "localhost", 5432, "postgresql+psycopg://H:1/shop"),
            ("jdbc:mysql://localhost/shop?useSSL=false", "localhost", 3306, "jdbc:mysql://H:1/shop?useSSL=false"),
            ("http://[::1]", "::1", 80, "http://H:1"),
            ("root:pw@tcp(127.0.0.1:3307)/shop", "127.0.0.1", 3307, "root:pw@tcp(H:1)/shop"),
            ("port=5433 dbname=shop host=db", "db", 5433, "port=1 dbname=shop host=H"),
            ("mysql:host=db;port=3306;dbname=shop", "db", 3306, "mysql:host=H;port=1;dbname=shop"),
            ("localhost:11211", "localhost", 11211, "H:1"),
        ] {
            let address = ServiceAddress::find(text).expect(text);
            assert_eq!((address.host.as_str(), address.port, address.replaced("H", 1)), (host, port, replaced.into()));
        }
    }

    #[test]
    fn a_text_without_one_tcp_address_has_none() {
        for text in ["", "5432", "db", "postgresql:///shop", "sqlite:///a.db", "mongodb://a:1,b:2/x", "x://db", "a=b"] {
            assert_eq!(ServiceAddress::find(text), None, "{text}");
        }
    }
}
