//! Finds what Locklab needs to log in to a database, in the application's environment variables.

use percent_encoding::percent_decode_str;

use crate::sql::Dialect;

/// The names of each part of a log-in. They match a keyword, as in `user=ann`, and a variable's ending: `DB_USER`.
const USER: [&str; 4] = ["user", "username", "uid", "user id"];
const PASSWORD: [&str; 4] = ["password", "pass", "pwd", "passwd"];
const DATABASE: [&str; 4] = ["dbname", "database", "name", "db"];

/// How the name of a variable with an address can end. Replacing the ending finds the log-in: `DB_URL` gives `DB_USER`.
const ADDRESS_ENDINGS: [&str; 4] = ["URL", "URI", "DSN", "PORT"];

/// The parts of a log-in that were found. A client has its own defaults for the others.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Login {
    /// The kind of database, if the connection string names it.
    pub dialect: Option<Dialect>,
    /// The name of the user.
    pub user: Option<String>,
    /// That user's password.
    pub password: Option<String>,
    /// The name of the database.
    pub database: Option<String>,
}

impl Login {
    /// Reads the connection string or the port in `variable`, in the forms of
    /// [`ServiceAddress`](crate::ServiceAddress). Missing parts come from the related variables: `DB_USER`,
    /// `DB_PASSWORD` and `DB_NAME` for `DB_URL` or `DB_PORT`.
    ///
    /// Returns `None` for the URL of an HTTP API.
    pub fn find(variable: &str, lookup: impl Fn(&str) -> Option<String>) -> Option<Login> {
        let value = lookup(variable)?;
        let stated = match value.split_once("://") {
            Some(("http" | "https", _)) => return None,
            Some((scheme, rest)) => Login { dialect: dialect_of(scheme), ..Login::parse_url(rest) },
            None if value.contains("tcp(") => Login::parse_go_dsn(&value),
            // ADO.NET and PDO separate keywords with `;`, and libpq with spaces: `host=db password='pw'`.
            None => Login::parse_keywords(value.split(if value.contains(';') { ';' } else { ' ' }), |text| {
                text.trim_matches('\'').to_owned()
            }),
        };
        let prefix = ADDRESS_ENDINGS.iter().find_map(|ending| variable.strip_suffix(ending));
        // With an empty prefix, the shell's `USER` and `PWD` would be taken for a login.
        let prefix = prefix.filter(|prefix| !prefix.is_empty()).map_or_else(|| format!("{variable}_"), str::to_owned);
        let related =
            |endings: [&str; 4]| endings.iter().find_map(|ending| lookup(&(prefix.clone() + &ending.to_uppercase())));
        Some(stated.or(Login {
            dialect: None,
            user: related(USER),
            password: related(PASSWORD),
            database: related(DATABASE),
        }))
    }

    /// Reads `user:password@host/database?name=value`.
    fn parse_url(url: &str) -> Login {
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let (location, query) = url.split_once('?').unwrap_or((url, ""));
        let (authority, database) = location.split_once('/').unwrap_or((location, ""));
        let account = authority.rsplit_once('@').map_or("", |(account, _)| account);
        Login::from_account(account, database, decode).or(Login::parse_keywords(query.split('&'), decode))
    }

    /// Reads `user:password@tcp(host)/database?name=value`, in which nothing is encoded.
    fn parse_go_dsn(dsn: &str) -> Login {
        let account = dsn.rsplit_once("@tcp(").map_or("", |(account, _)| account);
        let database = dsn.rsplit_once(")/").and_then(|(_, rest)| rest.split('?').next()).unwrap_or_default();
        Login { dialect: Some(Dialect::MySql), ..Login::from_account(account, database, str::to_owned) }
    }

    fn from_account(account: &str, database: &str, decode: impl Fn(&str) -> String) -> Login {
        let (user, password) = account.split_once(':').unwrap_or((account, ""));
        let [user, password, database] =
            [user, password, database].map(|part| (!part.is_empty()).then(|| decode(part)));
        Login { dialect: None, user, password, database }
    }

    fn parse_keywords<'a>(pairs: impl Iterator<Item = &'a str>, decode: impl Fn(&str) -> String) -> Login {
        let pairs = pairs.filter_map(|pair| pair.split_once('='));
        // PHP's PDO writes its driver before the first keyword: `mysql:dbname=...`.
        let pairs: Vec<(String, &str)> =
            pairs.map(|(name, value)| (name.rsplit(':').next().unwrap_or(name).trim().to_lowercase(), value)).collect();
        let find = |names: [&str; 4]| {
            pairs.iter().find(|(name, _)| names.contains(&name.as_str())).map(|(_, value)| decode(value))
        };
        Login { dialect: None, user: find(USER), password: find(PASSWORD), database: find(DATABASE) }
    }

    fn or(self, other: Login) -> Login {
        Login {
            dialect: self.dialect.or(other.dialect),
            user: self.user.or(other.user),
            password: self.password.or(other.password),
            database: self.database.or(other.database),
        }
    }
}

fn dialect_of(scheme: &str) -> Option<Dialect> {
    // `postg` covers `postgres`, `postgresql` and `postgis`.
    let names = [("postg", Dialect::Postgres), ("mysql", Dialect::MySql), ("mariadb", Dialect::MySql)];
    names.into_iter().find(|(name, _)| scheme.contains(name)).map(|(_, dialect)| dialect)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(variables: &[(&str, &str)]) -> Option<String> {
        let lookup =
            |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.to_string());
        let Login { dialect, user, password, database } = Login::find(variables[0].0, lookup)?;
        Some(format!("{dialect:?} {}", [user, password, database].map(Option::unwrap_or_default).join(" ")))
    }

    #[test]
    fn a_login_is_read_from_every_form_of_connection_string() {
        for (value, login) in [
            ("postgresql+psycopg://ann:p%40w@db:1/shop?sslmode=disable", "Some(Postgres) ann p@w shop"),
            ("jdbc:mariadb://db/shop?user=ann&password=pw", "Some(MySql) ann pw shop"),
            ("ann:p@/w@tcp(db:1)/shop?parseTime=true", "Some(MySql) ann p@/w shop"),
            ("host=db port=1 user=ann password='pw' dbname=shop", "None ann pw shop"),
            ("Server=db;Port=1;User Id=ann;Pwd=pw;Database=shop", "None ann pw shop"),
        ] {
            assert_eq!(find(&[("DB", value)]).unwrap(), login);
        }
        assert_eq!(find(&[("API", "http://ann@api/shop")]), None);
    }

    #[test]
    fn the_rest_comes_from_the_variables_beside_it() {
        let spring = [("SOURCE_URL", "jdbc:mysql://db/shop"), ("SOURCE_USERNAME", "ann"), ("SOURCE_PASSWORD", "pw")];
        assert_eq!(find(&spring).unwrap(), "Some(MySql) ann pw shop");
        assert_eq!(find(&[("PGPORT", "1"), ("PGUSER", "ann"), ("PGDATABASE", "shop")]).unwrap(), "None ann  shop");
    }

    #[test]
    fn the_variables_of_the_shell_are_no_login() {
        assert_eq!(find(&[("URL", "mysql://db/shop"), ("USER", "root"), ("PWD", "/")]).unwrap(), "Some(MySql)   shop");
    }
}
