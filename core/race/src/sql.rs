//! Labels an SQL statement by its verb and table, for PostgreSQL and MySQL. A label never contains a value.
//!
//! A parser would reject every statement that it does not know, so this only splits the text into words.

use std::collections::BTreeSet;

use crate::names::has_digit;
use crate::step::Access;

/// Statements that change a connection's settings or only prepare something. No other request can observe them.
const HOUSEKEEPING: [&str; 11] =
    ["DEALLOCATE", "DISCARD", "LISTEN", "PREPARE", "RELEASE", "RESET", "SAVEPOINT", "SET", "SHOW", "UNLISTEN", "USE"];

/// Functions with which drivers and pools look at a connection.
const HOUSEKEEPING_FUNCTIONS: [&str; 6] =
    ["current_schema", "current_setting", "database", "now", "set_config", "version"];

/// The lexical rules of a database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// `"name"`, `$$text$$`, and backslash escapes only in `E'text'`.
    Postgres,
    /// `` `name` ``, `"text"`, and backslash escapes in every string.
    MySql,
}

/// What a statement does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The verb, in upper case.
    pub verb: String,
    /// The table or function, followed by any locking clause. It may be empty.
    pub object: String,
    /// The kind of access.
    pub access: Access,
    /// The words of the statement that are the same for all values, sorted and joined.
    pub skeleton: String,
}

/// A keyword or a name.
struct Word<'a> {
    text: &'a str,
    is_quoted: bool,
    /// The number of open parentheses before it.
    depth: usize,
    /// The character after it, or a space.
    next: char,
}

impl Word<'_> {
    fn is(&self, keyword: &str) -> bool {
        !self.is_quoted && self.text.eq_ignore_ascii_case(keyword)
    }
}

/// Labels the most significant statement of a query. Returns `None` if it has nothing but housekeeping.
pub fn label(query: &str, dialect: Dialect) -> Option<Statement> {
    most_significant(split(query, dialect).iter().filter_map(|words| classify(words, query)))
}

/// Returns the first of the statements that are sent together whose access matters most.
pub fn most_significant(statements: impl Iterator<Item = Statement>) -> Option<Statement> {
    statements.min_by_key(|statement| match statement.access {
        Access::Write | Access::Unknown => 0,
        Access::Lock | Access::Unlock => 1,
        Access::Commit | Access::Rollback => 2,
        Access::Read => 3,
        Access::Begin => 4,
    })
}

fn classify(words: &[Word], query: &str) -> Option<Statement> {
    let first = words.first().filter(|word| !word.is_quoted)?;
    let mut verb = first.text.to_ascii_uppercase();
    let mut rest = words;
    if verb == "WITH" {
        let write = words.windows(2).position(|two| is_write(&two[1]) && !two[0].is("FOR") && !two[0].is("KEY"));
        let main = write
            .map(|before| before + 1)
            .or_else(|| words.iter().position(|word| word.depth == 0 && word.is("SELECT")));
        rest = &words[main?..];
        verb = rest[0].text.to_ascii_uppercase();
    }
    let (object, access) = match verb.as_str() {
        "SET" if starts_transaction(words, query) => {
            return Some(statement("BEGIN", String::new(), Access::Begin, &[]));
        }
        "BEGIN" | "START" => return Some(statement("BEGIN", String::new(), Access::Begin, &[])),
        "COMMIT" | "END" => return Some(statement("COMMIT", String::new(), Access::Commit, &[])),
        "ROLLBACK" if words.iter().any(|word| word.is("TO")) => ("TO SAVEPOINT".to_owned(), Access::Read),
        "ROLLBACK" | "ABORT" => (String::new(), Access::Rollback),
        _ if HOUSEKEEPING.contains(&verb.as_str()) => return None,
        "SELECT" | "DO" if rest.len() > 1 => select(rest)?,
        "SELECT" => return None,
        "INSERT" | "REPLACE" | "MERGE" => (name_after(rest, "INTO").unwrap_or_else(|| first_name(rest)), Access::Write),
        "DELETE" => (name_after(rest, "FROM").unwrap_or_default(), Access::Write),
        "UPDATE" | "TRUNCATE" => (first_name(rest), Access::Write),
        "LOCK" => (first_name(rest), Access::Lock),
        "UNLOCK" => (String::new(), Access::Unlock),
        "CALL" | "EXECUTE" => (first_name(rest), Access::Unknown),
        "ALTER" | "COPY" | "CREATE" | "DECLARE" | "DO" | "DROP" | "FETCH" | "NOTIFY" => {
            (String::new(), Access::Unknown)
        }
        _ => return Some(statement("SQL", String::new(), Access::Unknown, &[])),
    };
    Some(statement(&verb, object, access, words))
}

fn statement(verb: &str, object: String, access: Access, words: &[Word]) -> Statement {
    // Generated aliases and savepoints have numbers, and lists have as many words as values.
    let fixed = words.iter().filter(|word| !has_digit(word.text));
    let skeleton: BTreeSet<&str> = fixed.map(|word| word.text).collect();
    Statement { verb: verb.to_owned(), object, access, skeleton: Vec::from_iter(skeleton).join(" ") }
}

fn is_write(word: &Word) -> bool {
    ["INSERT", "UPDATE", "DELETE"].iter().any(|verb| word.is(verb))
}

/// Returns whether this is MySQL's `SET autocommit=0`, with which JDBC begins a transaction.
fn starts_transaction(words: &[Word], query: &str) -> bool {
    words.len() == 2 && words[1].is("autocommit") && query.trim_end_matches([' ', ';']).ends_with('0')
}

/// Returns the object and access of a `SELECT`, or `None` for one such as `SELECT 1`.
fn select(words: &[Word]) -> Option<(String, Access)> {
    let calls = || words[1..].iter().filter(|word| word.next == '(').map(|word| word.text.to_ascii_lowercase());
    if let Some(function) =
        calls().find(|name| name.contains("advisory") || ["get_lock", "release_lock"].contains(&name.as_str()))
    {
        let is_release = function.contains("unlock") || function.starts_with("release");
        return Some((format!("{function}()"), if is_release { Access::Unlock } else { Access::Lock }));
    }
    let Some(table) = name_after(words, "FROM") else {
        let function = calls().find(|name| !HOUSEKEEPING_FUNCTIONS.contains(&name.as_str()))?;
        return Some((format!("{function}()"), Access::Unknown));
    };
    let mode = words.windows(2).find(|two| two[0].is("FOR") || two[0].is("LOCK")).map(|two| &two[1]);
    Some(match mode {
        Some(mode) if mode.is("UPDATE") || mode.is("NO") => (format!("{table} FOR UPDATE"), Access::Lock),
        Some(mode) if mode.is("SHARE") || mode.is("KEY") || mode.is("IN") => {
            (format!("{table} FOR SHARE"), Access::Lock)
        }
        _ => (table, Access::Read),
    })
}

/// Returns the name after the outermost `keyword` that is not followed by a subquery.
fn name_after(words: &[Word], keyword: &str) -> Option<String> {
    let is_candidate = |index: &usize| words[*index].is(keyword) && !words[index + 1].is("SELECT");
    let index = (0..words.len().saturating_sub(1)).filter(is_candidate).min_by_key(|index| words[*index].depth)?;
    Some(first_name(&words[index..]))
}

/// Returns the first name after the first word, without its schema.
fn first_name(words: &[Word]) -> String {
    const MODIFIERS: [&str; 5] = ["IGNORE", "LOW_PRIORITY", "ONLY", "TABLE", "TABLES"];
    let mut names = words[1..].iter().filter(|word| !MODIFIERS.iter().any(|modifier| word.is(modifier)));
    names.find(|word| word.next != '.').map(|word| word.text.to_owned()).unwrap_or_default()
}

/// Returns the words of each statement, without comments, strings and numbers.
fn split(query: &str, dialect: Dialect) -> Vec<Vec<Word<'_>>> {
    let mut statements = Vec::new();
    let mut words = Vec::new();
    let mut depth = 0_usize;
    let mut rest = query;
    while let Some(first) = rest.chars().next() {
        let (token, after) = rest.split_at(token_length(rest, dialect));
        let next = after.chars().next().unwrap_or(' ');
        let is_quoted = first == '`' || (first == '"' && dialect == Dialect::Postgres);
        match first {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            ';' => statements.push(std::mem::take(&mut words)),
            _ if is_quoted => words.push(Word { text: token.trim_matches(first), is_quoted, depth, next }),
            _ if (first.is_alphabetic() || first == '_') && !token.contains('\'') => {
                words.push(Word { text: token, is_quoted, depth, next });
            }
            _ => {}
        }
        rest = after;
    }
    statements.push(words);
    statements
}

/// Returns the length in bytes of the token that `text` starts with. An unterminated one takes the rest.
fn token_length(text: &str, dialect: Dialect) -> usize {
    let is_mysql = dialect == Dialect::MySql;
    match text.as_bytes() {
        [b'-', b'-', ..] => end_of(text, 2, "\n"),
        [b'#', ..] if is_mysql => end_of(text, 1, "\n"),
        [b'/', b'*', ..] => end_of(text, 2, "*/"),
        [b'\'' | b'"', ..] => quoted_length(text, is_mysql),
        [b'`', ..] => quoted_length(text, false),
        [b'E' | b'e', b'\'', ..] => 1 + quoted_length(&text[1..], true),
        [b'$', second, ..] if !is_mysql && !second.is_ascii_digit() => {
            let tag = &text[..end_of(text, 1, "$")];
            end_of(text, tag.len(), tag)
        }
        _ => match text.find(|char: char| !char.is_alphanumeric() && char != '_') {
            Some(0) => text.chars().next().map_or(1, char::len_utf8),
            end => end.unwrap_or(text.len()),
        },
    }
}

/// Returns the offset after the first `terminator` from `start` on.
fn end_of(text: &str, start: usize, terminator: &str) -> usize {
    text[start..].find(terminator).map_or(text.len(), |at| start + at + terminator.len())
}

/// Returns the length of a quoted text. A doubled quote just starts another one.
fn quoted_length(text: &str, has_escapes: bool) -> usize {
    let quote = text.as_bytes()[0];
    let mut bytes = text.bytes().enumerate().skip(1);
    while let Some((index, byte)) = bytes.next() {
        if byte == quote {
            return index + 1;
        }
        if byte == b'\\' && has_escapes {
            bytes.next();
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::Dialect::{MySql, Postgres};
    use super::*;

    fn text(query: &str, dialect: Dialect) -> String {
        label(query, dialect)
            .map(|found| format!("{} {} {:?}", found.verb, found.object, found.access))
            .unwrap_or_default()
    }

    #[test]
    fn statements_are_labelled_by_verb_and_table() {
        for (query, dialect, expected) in [
            (r#"SELECT COUNT(*) AS "n" FROM "public"."tickets" WHERE 1"#, Postgres, "SELECT tickets Read"),
            ("select extract(year from d) from stock for no key update", Postgres, "SELECT stock FOR UPDATE Lock"),
            ("SELECT count(*) FROM (SELECT 1 FROM lines) x", Postgres, "SELECT lines Read"),
            ("SELECT pg_advisory_xact_lock($1)", Postgres, "SELECT pg_advisory_xact_lock() Lock"),
            ("SELECT buy(7)", Postgres, "SELECT buy() Unknown"),
            ("WITH x AS (SELECT 1 FROM a FOR UPDATE) UPDATE ONLY b SET n = 1", Postgres, "UPDATE b Write"),
            ("BEGIN; INSERT INTO orders VALUES (1)", Postgres, "INSERT orders Write"),
            ("/* app */ UPDATE `shop`.`stock` SET n = n - 1", MySql, "UPDATE stock Write"),
            ("SELECT RELEASE_LOCK('stock')", MySql, "SELECT release_lock() Unlock"),
            ("SET autocommit=0", MySql, "BEGIN  Begin"),
            ("SET autocommit=1", MySql, ""),
            ("/* ping */ SELECT 1", MySql, ""),
            ("SELECT @@session.transaction_read_only", MySql, ""),
            ("SAVEPOINT s1; SET LOCAL a = 1", Postgres, ""),
        ] {
            assert_eq!(text(query, dialect), expected, "{query}");
        }
    }

    #[test]
    fn a_value_never_becomes_part_of_a_label() {
        for (query, dialect) in [
            ("SELECT 'it''s FROM secret' FROM t", Postgres),
            (r"SELECT E'\' FROM secret', '\' FROM t", Postgres),
            ("SELECT $x$ FROM secret; $$ $x$ FROM t", Postgres),
            (r#"SELECT "\" FROM secret", '\' FROM secret' FROM t"#, MySql),
            ("SELECT a -- FROM secret\nFROM t WHERE b = 'secret", MySql),
        ] {
            let statement = label(query, dialect).unwrap();
            assert!(statement.object == "t" && !statement.skeleton.contains("secret"), "{query}");
        }
    }

    #[test]
    fn a_statement_that_is_cut_anywhere_causes_no_panic() {
        let query = "WITH é AS (SELECT $a$'\"`/* E'\\ FROM x.) UPDATE ; DELETE FROM; INSERT INTO; LOCK; DO $$";
        for (start, _) in query.char_indices() {
            for (length, _) in query[start..].char_indices() {
                label(&query[start..start + length], Postgres);
                label(&query[start..start + length], MySql);
            }
        }
    }
}
