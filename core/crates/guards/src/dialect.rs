//! The differences in spelling between PostgreSQL and MySQL.

/// Words that PostgreSQL, MySQL or MariaDB does not accept as the name of a table.
const RESERVED_WORDS: &str = include_str!("reserved-words.txt");

/// A dialect of SQL.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Dialect {
    /// PostgreSQL.
    #[default]
    Postgres,
    /// What both MySQL and MariaDB accept.
    Mysql,
}

impl Dialect {
    /// Returns the name of the database.
    pub fn name(self) -> &'static str {
        match self {
            Dialect::Postgres => "PostgreSQL",
            Dialect::Mysql => "MySQL",
        }
    }

    /// Quotes a name from a scenario if it needs that, as `order` and `sku-17` do.
    pub fn identifier(self, name: &str) -> String {
        let is_word = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let is_reserved = RESERVED_WORDS.split_whitespace().any(|word| word.eq_ignore_ascii_case(name));
        match self {
            _ if is_word && !is_reserved => name.to_owned(),
            Dialect::Postgres => format!("\"{name}\""),
            Dialect::Mysql => format!("`{name}`"),
        }
    }

    /// Joins expressions into one text. In MySQL, `||` means OR.
    pub fn concatenate(self, parts: &[&str]) -> String {
        match self {
            Dialect::Postgres => parts.join(" || "),
            Dialect::Mysql => format!("concat({})", parts.join(", ")),
        }
    }

    /// Returns the type of a text that is compared exactly. In a `varchar` of MySQL, `aZ3x` equals `Az3X`.
    pub fn key_type(self) -> &'static str {
        match self {
            Dialect::Postgres => "text",
            Dialect::Mysql => "varbinary(255)",
        }
    }

    /// Returns the definition of a column for the end of a lease, which starts as ended. In MySQL it holds UTC, which a
    /// `timestamp` would convert from the session's time zone.
    pub fn expiry_column(self, name: &str) -> String {
        match self {
            Dialect::Postgres => self.time_column(name),
            Dialect::Mysql => format!("{name} datetime(3) NOT NULL DEFAULT '1970-01-01'"),
        }
    }

    /// Returns the definition of a column that starts as the time at which its row was inserted.
    pub fn time_column(self, name: &str) -> String {
        match self {
            Dialect::Postgres => format!("{name} timestamptz NOT NULL DEFAULT now()"),
            Dialect::Mysql => format!("{name} timestamp(3) NOT NULL DEFAULT now(3)"),
        }
    }
}
