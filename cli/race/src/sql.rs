//! Labels an SQL statement by its verb and tables, for PostgreSQL and MySQL. A label never contains a value.
//!
//! A parser would reject every statement that it does not know, so this only splits the text into words.
//! `UPDATE stock SET n = 0 FROM orders` gets the verb `UPDATE` and the object `stock`. It also gets a [`Touch`] for
//! each table that it uses: a write of `stock` and a read of `orders`.

use std::collections::BTreeSet;

use crate::names::has_digit;
use crate::step::Access;
use crate::touch::Touch;

/// Statements that change a connection's settings or only prepare something. No other request can observe them.
const HOUSEKEEPING: [&str; 10] =
    ["DEALLOCATE", "DISCARD", "PREPARE", "RELEASE", "RESET", "SAVEPOINT", "SET", "SHOW", "UNLISTEN", "USE"];

/// Functions with which drivers and pools look at a connection.
const HOUSEKEEPING_FUNCTIONS: [&str; 6] =
    ["current_schema", "current_setting", "database", "now", "set_config", "version"];

/// The keywords after which a comma no longer separates the tables of a `FROM`.
const AFTER_FROM: [&str; 11] =
    ["FOR", "GROUP", "HAVING", "LIMIT", "ORDER", "RETURNING", "SELECT", "SET", "UNION", "WHERE", "WINDOW"];

/// Common built-in functions, and the keywords that a parenthesis can follow. A name that ends in `_` is a prefix.
const BUILT_IN: &str = "abs all and any array array_ as avg bool_ by case cast ceil char_length coalesce concat \
    concat_ws convert count date date_format date_part date_trunc dense_rank distinct else exists extract filter floor \
    from greatest group_concat if ifnull in join json_ jsonb_ lag lead least left length lower max min not now nullif \
    numeric on or over rank replace right round row row_number row_to_json select st_ string_agg substr substring sum \
    then to_char to_json to_jsonb trim unix_timestamp upper using varchar when where";

/// Stands for all channels of `LISTEN`.
const NOTIFICATIONS: &str = "(notifications)";

/// Stands for all advisory locks. They cannot be told apart, because their names are values, which are dropped.
const ADVISORY_LOCKS: &str = "(advisory locks)";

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
pub struct SqlSummary {
    /// The verb, in upper case.
    pub verb: String,
    /// The table or function, followed by any locking clause. It may be empty.
    pub object: String,
    /// The kind of access.
    pub access: Access,
    /// The tables that it reads, and those that it writes or locks.
    pub touches: Vec<Touch>,
    /// The keywords and names of the statement, sorted and joined. It identifies the statement whatever its values are.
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
    /// Whether there is a comma between the previous word and this one.
    follows_comma: bool,
}

impl Word<'_> {
    fn is(&self, keyword: &str) -> bool {
        !self.is_quoted && self.text.eq_ignore_ascii_case(keyword)
    }
}

/// Labels the most significant statement of a query. Returns `None` if it has nothing but housekeeping.
pub fn label(query: &str, dialect: Dialect) -> Option<SqlSummary> {
    most_significant(split(query, dialect).iter().filter_map(|words| classify(words, query)))
}

/// Merges statements that are sent together. The result has the label of the most significant one, such as a write
/// rather than a read, and the tables of all.
pub fn most_significant(statements: impl Iterator<Item = SqlSummary>) -> Option<SqlSummary> {
    let statements: Vec<SqlSummary> = statements.collect();
    let touches = statements.iter().flat_map(|statement| statement.touches.clone()).collect();
    let first = statements.into_iter().min_by_key(|statement| match statement.access {
        Access::Write | Access::Unknown => 0,
        Access::Lock | Access::Unlock => 1,
        Access::Commit | Access::Rollback => 2,
        Access::Read => 3,
        Access::Begin => 4,
    })?;
    Some(SqlSummary { touches, ..first })
}

/// Classifies one statement. Returns `None` if it is housekeeping, or if it has no verb.
fn classify(words: &[Word], query: &str) -> Option<SqlSummary> {
    let first = words.first().filter(|word| !word.is_quoted)?;
    let mut verb = first.text.to_ascii_uppercase();
    let mut rest = words;
    if verb == "WITH" {
        // The verb is the first write, or else the outer `SELECT`. `FOR UPDATE` and `FOR NO KEY UPDATE` are not writes.
        let write = words.windows(2).position(|two| is_write(&two[1]) && !two[0].is("FOR") && !two[0].is("KEY"));
        let main = write
            .map(|before| before + 1)
            .or_else(|| words.iter().position(|word| word.depth == 0 && word.is("SELECT")));
        rest = &words[main?..];
        verb = rest[0].text.to_ascii_uppercase();
    }
    let (object, access) = match verb.as_str() {
        "SET" if starts_transaction(words, query) => {
            return Some(summarize("BEGIN", String::new(), Access::Begin, &[]));
        }
        "BEGIN" | "START" => return Some(summarize("BEGIN", String::new(), Access::Begin, &[])),
        "COMMIT" | "END" => return Some(summarize("COMMIT", String::new(), Access::Commit, &[])),
        "ROLLBACK" if words.iter().any(|word| word.is("TO")) => ("TO SAVEPOINT".to_owned(), Access::Read),
        "ROLLBACK" | "ABORT" => (String::new(), Access::Rollback),
        _ if HOUSEKEEPING.contains(&verb.as_str()) => return None,
        "SELECT" | "DO" if rest.len() > 1 => classify_select(rest)?,
        "SELECT" => return None,
        // `LISTEN` counts as a read, because it misses the notifications that are sent before it.
        "LISTEN" => (String::new(), Access::Read),
        "INSERT" | "REPLACE" | "MERGE" => (name_after(rest, "INTO").unwrap_or_else(|| first_name(rest)), Access::Write),
        "DELETE" => (name_after(rest, "FROM").unwrap_or_default(), Access::Write),
        "UPDATE" | "TRUNCATE" => (first_name(rest), Access::Write),
        "LOCK" => (first_name(rest), Access::Lock),
        "UNLOCK" => (String::new(), Access::Unlock),
        "CALL" | "EXECUTE" => (first_name(rest), Access::Unknown),
        "ALTER" | "COPY" | "CREATE" | "DECLARE" | "DO" | "DROP" | "FETCH" | "NOTIFY" => {
            (String::new(), Access::Unknown)
        }
        _ => return Some(summarize("SQL", String::new(), Access::Unknown, &[])),
    };
    Some(summarize(&verb, object, access, words))
}

fn summarize(verb: &str, object: String, access: Access, words: &[Word]) -> SqlSummary {
    // Drop what varies: words with digits, such as generated aliases, and words that a list repeats for each value.
    let fixed = words.iter().filter(|word| !has_digit(word.text));
    let skeleton: BTreeSet<&str> = fixed.map(|word| word.text).collect();
    let touches = touches(verb, &object, access, words);
    SqlSummary { verb: verb.to_owned(), object, access, touches, skeleton: Vec::from_iter(skeleton).join(" ") }
}

/// Returns the tables that a statement names. It cannot see those behind a view, a trigger or a cascade.
fn touches(verb: &str, object: &str, access: Access, words: &[Word]) -> Vec<Touch> {
    let mut touches = match access {
        Access::Begin | Access::Commit | Access::Rollback => return Vec::new(),
        Access::Unknown => return vec![Touch::anything(verb)],
        // The object is a function such as `pg_advisory_lock()`.
        Access::Lock | Access::Unlock if object.ends_with("()") => vec![Touch::write(verb, ADVISORY_LOCKS)],
        Access::Write | Access::Lock | Access::Unlock => {
            // The table is the first word of an object such as `stock FOR UPDATE`.
            vec![Touch::write(verb, &object.split(' ').next().unwrap_or_default().to_lowercase())]
        }
        Access::Read if verb == "LISTEN" => vec![Touch::read(verb, NOTIFICATIONS)],
        Access::Read => Vec::from_iter(selects_own_function(words).then(|| Touch::anything(verb))),
    };
    // A `WITH` can have several writes, and MySQL's `UPDATE` can write every table that it joins.
    let has_further_writes = access == Access::Write
        && (words[0].is("WITH")
            || (words[0].is("UPDATE") && words.iter().any(|word| word.depth == 0 && word.is("JOIN"))));
    for (table, is_function) in sources(words) {
        if is_function {
            touches.push(Touch::anything(verb));
        } else if touches.iter().all(|touch| touch.object != table) {
            let is_write = has_further_writes || access == Access::Lock;
            touches.push(Touch { is_write, ..Touch::read(verb, &table) });
        }
    }
    touches
}

/// Returns whether the columns of a `SELECT` call a function that may be the application's own, and so may write.
fn selects_own_function(words: &[Word]) -> bool {
    let columns = words.iter().take_while(|word| word.depth > 0 || !word.is("FROM"));
    let mut calls = columns.filter(|word| word.next == '(').map(|word| word.text.to_ascii_lowercase());
    let is_built_in = |name: &str| {
        BUILT_IN.split(' ').any(|known| name == known || (known.ends_with('_') && name.starts_with(known)))
    };
    words[0].is("SELECT") && calls.any(|name| !is_built_in(&name))
}

/// Returns the name of everything that a statement takes rows from or puts rows in, and whether it is a function.
fn sources(words: &[Word]) -> Vec<(String, bool)> {
    let mut sources = Vec::new();
    // The parenthesis depths at which a `FROM` list is open, so that a comma there is followed by a table.
    let mut lists: BTreeSet<usize> = BTreeSet::new();
    for (index, word) in words.iter().enumerate().skip(1) {
        let previous = &words[index - 1];
        lists.retain(|depth| *depth <= word.depth);
        let is_listed = word.follows_comma && lists.contains(&word.depth);
        let is_source = previous.is("FROM") || previous.is("JOIN") || is_listed;
        let is_target = previous.is("INTO") || (previous.is("UPDATE") && words[0].is("WITH") && !word.is("SET"));
        // `DELETE ... USING b` names a table, but `JOIN ... USING (id)` names a column.
        let is_using_table = previous.is("USING") && previous.depth == word.depth;
        if (is_source || is_target || is_using_table) && !word.is("SELECT") {
            // Skip the schema in `public.stock`, and the keyword in `ONLY stock`.
            let name = words[index..].iter().find(|name| name.next != '.' && !name.is("ONLY")).unwrap_or(word);
            sources.push((name.text.to_lowercase(), is_source && name.next == '('));
        }
        if word.is("FROM") {
            lists.insert(word.depth);
        } else if AFTER_FROM.iter().any(|keyword| word.is(keyword)) {
            lists.remove(&word.depth);
        }
    }
    sources
}

fn is_write(word: &Word) -> bool {
    ["INSERT", "UPDATE", "DELETE"].iter().any(|verb| word.is(verb))
}

/// Returns whether this is MySQL's `SET autocommit=0`, with which JDBC begins a transaction.
fn starts_transaction(words: &[Word], query: &str) -> bool {
    words.len() == 2 && words[1].is("autocommit") && query.trim_end_matches([' ', ';']).ends_with('0')
}

/// Returns the object and access of a `SELECT`, or `None` for one such as `SELECT 1`.
fn classify_select(words: &[Word]) -> Option<(String, Access)> {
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
    // The clauses are `FOR UPDATE`, `FOR NO KEY UPDATE`, `FOR SHARE`, `FOR KEY SHARE` and `LOCK IN SHARE MODE`.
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
    let mut follows_comma = false;
    let mut rest = query;
    while let Some(first) = rest.chars().next() {
        let (token, after) = rest.split_at(token_length(rest, dialect));
        let next = after.chars().next().unwrap_or(' ');
        let is_quoted = first == '`' || (first == '"' && dialect == Dialect::Postgres);
        // The string `E'text'` also starts with a letter.
        let is_bare_word = (first.is_alphabetic() || first == '_') && !token.contains('\'');
        match first {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            ';' => statements.push(std::mem::take(&mut words)),
            ',' => follows_comma = true,
            _ if is_quoted || is_bare_word => {
                let text = if is_quoted { token.trim_matches(first) } else { token };
                words.push(Word { text, is_quoted, depth, next, follows_comma: std::mem::take(&mut follows_comma) });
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
        // PostgreSQL's `$tag$text$tag$`, as opposed to the parameter `$1`.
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

/// Returns the length of a quoted text. `'it''s'` is read as two texts, which is just as good here.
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
    fn every_table_of_a_statement_is_read_or_written() {
        for (query, expected) in [
            ("SELECT a.x, b.y FROM a JOIN s.b ON a.id = b.id WHERE z IN (SELECT z FROM c) ORDER BY x, y", "a b c"),
            ("SELECT 1 FROM a x, (SELECT p, q FROM b) y, c", "a b c"),
            ("INSERT INTO Orders (a, b) SELECT a, b FROM cart", "orders! cart"),
            ("UPDATE a SET x = 1, y = 2 FROM b, c WHERE 1", "a! b c"),
            ("DELETE FROM a USING b WHERE 1", "a! b"),
            ("SELECT 1 FROM a JOIN b USING (id) FOR UPDATE", "a! b!"),
            ("WITH x AS (UPDATE a SET n = 1) INSERT INTO b VALUES (1)", "a! b!"),
            ("SELECT 1 FROM a; UPDATE b SET n = 1", "a b!"),
            ("SELECT * FROM buy(7)", "!"),
            ("SELECT coalesce(count_debit(id), 0), COUNT(*) FROM a", "! a"),
            ("SELECT json_agg(x), COUNT(*) FROM a", "a"),
        ] {
            let touches = label(query, Postgres).unwrap().touches;
            let found =
                touches.iter().map(|touch| format!("{}{}", touch.object, if touch.is_write { "!" } else { "" }));
            assert_eq!(Vec::from_iter(found).join(" "), expected, "{query}");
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
