//! Keeps passwords out of reports, which quote what the user's commands printed.

use std::collections::BTreeSet;

use percent_encoding::percent_decode_str;

/// The endings of the names of variables and parameters whose values are secret.
const SECRET_NAMES: [&str; 11] = [
    "SECRET_KEY",
    "ACCESS_KEY",
    "PRIVATE_KEY",
    "PASSWORD",
    "PASSWD",
    "PASS",
    "_PWD",
    "SECRET",
    "TOKEN",
    "_AUTH",
    "API_KEY",
];

/// The shortest secret that is hidden. A shorter one would also match parts of ordinary words.
const MIN_LENGTH: usize = 3;

/// The shortest secret that is hidden in the name of a key or table. A shorter one can occur there by coincidence.
const MIN_LENGTH_IN_NAMES: usize = 8;

/// The words of a command that are followed by a secret.
const SECRET_MARKERS: [&str; 4] = ["Basic", "Bearer", "--pass", "--password"];

/// A word of at least this length with several digits is taken for a session id or another token.
const TOKEN_LENGTH: usize = 20;

const MASK: &str = "***";

/// The passwords that Locklab has come across.
#[derive(Clone, Debug, Default)]
pub struct Secrets(BTreeSet<String>);

impl Secrets {
    /// Remembers a password, unless it is very short or is a reference to a variable, such as `$PASSWORD`.
    pub fn add(&mut self, secret: &str) {
        if secret.len() >= MIN_LENGTH && !secret.starts_with('$') {
            self.0.insert(secret.to_owned());
            self.0.insert(percent_decode_str(secret).decode_utf8_lossy().into_owned());
        }
    }

    /// Remembers the value of a variable if its name says that it is secret, and any password within the value.
    pub fn add_variable(&mut self, name: &str, value: &str) {
        if is_secret_name(name) {
            self.add(value);
        }
        self.add_within(value);
    }

    /// Remembers the passwords in a connection string, a shell command or a TOML file: `user:password@`,
    /// `password=value`, curl's `-u user:password`, a token in a header and the `-ppassword` of MySQL's clients.
    pub fn add_within(&mut self, text: &str) {
        // A TOML line, such as `DB_PASSWORD = 'x'`. The form without spaces is a parameter, and is handled below.
        for (name, value) in text.lines().filter_map(|line| line.split_once('=')) {
            if is_secret_name(name.trim()) && name.ends_with(' ') {
                self.add(value.trim_matches([' ', '[', ']', '\'', '"']));
            }
        }
        // Drop the quotes, and rewrite `--user=ann:x` and `-uann:x` as `-u ann:x`.
        let text = text.replace(['\'', '"'], "").replace("--user=", "-u ").replace(" -u", " -u ");
        let words: Vec<&str> = text.split_whitespace().collect();
        let is_mysql = text.contains("mysql") || text.contains("mariadb");
        for (previous, word) in [""].iter().chain(&words).zip(&words) {
            let is_secret_header =
                previous.strip_suffix(':').is_some_and(|name| is_secret_name(&name.replace('-', "_")));
            if is_secret_header || SECRET_MARKERS.contains(previous) {
                self.add(word);
            }
            // A login is `user:password`, either before the `@` of an address or after `-u`.
            let is_login = ["-u", "--user"].contains(previous) && !word.contains("://");
            let login = word.rsplit_once('@').map(|(login, _)| login).or(is_login.then_some(word));
            // Hiding a password that is also the user's name would mask that name too, and so reveal the password.
            if let Some((user, password)) = login.and_then(|login| login.rsplit("://").next()?.split_once(':'))
                && user != password
            {
                self.add(password);
            }
            if is_mysql && let Some(password) = word.strip_prefix("-p") {
                self.add(password);
            }
            for (name, value) in word.split(['?', '&', ';']).filter_map(|parameter| parameter.split_once('=')) {
                if is_secret_name(name) {
                    self.add(value);
                }
            }
        }
    }

    /// Returns `text` with every password replaced by `***`.
    pub fn hide(&self, text: &str) -> String {
        self.longest_first().fold(text.to_owned(), |text, secret| text.replace(secret, MASK))
    }

    /// Like [`hide`](Self::hide), for a key, table or path.
    pub fn hide_in_name(&self, name: &str) -> String {
        let long = self.longest_first().filter(|secret| secret.len() >= MIN_LENGTH_IN_NAMES);
        long.fold(name.to_owned(), |name, secret| name.replace(secret, MASK))
    }

    /// Like [`hide`](Self::hide), but writes one `*` for each byte, so that offsets into `text` stay valid.
    pub(crate) fn blank(&self, text: &str) -> String {
        self.longest_first().fold(text.to_owned(), |text, secret| text.replace(secret, &"*".repeat(secret.len())))
    }

    /// Returns the secrets in the order in which to replace them, since one can be a part of another.
    fn longest_first(&self) -> impl Iterator<Item = &str> {
        let mut secrets: Vec<&str> = self.0.iter().map(String::as_str).collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        secrets.into_iter()
    }
}

/// Returns a key or path with only the start of each token in it, such as `session:9476…`.
pub(crate) fn without_tokens(name: &str) -> String {
    replace_tokens(name, |token| format!("{}…", &token[..4]))
}

/// Returns a key or path with `*` for each token in it.
pub(crate) fn with_stars_for_tokens(name: &str) -> String {
    replace_tokens(name, |_| "*".to_owned())
}

fn replace_tokens(name: &str, replace: impl Fn(&str) -> String) -> String {
    let is_token_char = |char: char| char.is_ascii_alphanumeric() || char == '-';
    let mut shortened = String::new();
    for piece in name.split_inclusive(|char| !is_token_char(char)) {
        let word = piece.trim_end_matches(|char| !is_token_char(char));
        if word.len() >= TOKEN_LENGTH && word.bytes().filter(u8::is_ascii_digit).count() > 1 {
            shortened.extend([&replace(word), &piece[word.len()..]]);
        } else {
            shortened += piece;
        }
    }
    shortened
}

fn is_secret_name(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    SECRET_NAMES.iter().any(|ending| name.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_in_a_key_is_shortened() {
        assert_eq!(without_tokens("session:9476f0c2-1111-4bd1-a3c5-0e1d2f3a4b5c:cart:7"), "session:9476…:cart:7");
    }

    #[test]
    fn passwords_are_found_in_variables_and_connection_strings() {
        let mut secrets = Secrets::default();
        secrets.add_variable("PGPASSWORD", "one1");
        secrets.add_variable("DATABASE_URL", "postgresql://ann:tw@o2@db/shop");
        secrets.add_variable("JDBC", "jdbc:mysql://db/shop?user=ann&password=three3&ssl=0");
        secrets.add_variable("DSN", "ann:four4@tcp(db:3306)/shop");
        secrets
            .add_within("curl -u ann:five5 -H 'Authorization: Bearer six6' redis://:se%40ven@db redis://shop:shop@db");
        assert_eq!(secrets.hide("five5 six6 se@ven shop"), "*** *** *** shop");
        secrets.add_within("curl -uann:eight8 --user=ann:nine9 -H 'X-Api-Key: ten10'\nDB_PASSWORD   = ['el even']");
        assert_eq!(secrets.hide("eight8 nine9 ten10 el even"), "*** *** *** ***");
        secrets.add_variable("PWD", "/shop");
        assert_eq!(secrets.hide("one1 tw@o2 three3 four4 /shop"), "*** *** *** *** /shop");
    }
}
