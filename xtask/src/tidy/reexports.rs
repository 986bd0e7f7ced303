//! Rejects glob re-exports, so that each module lists its public API explicitly.

use super::code::{line_number, strip_non_code};
use super::{Tree, Violation};

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (path, text) in tree.with_suffix(".rs") {
        let code = strip_non_code(text);
        for (at, statement) in statements(&code) {
            if statement.starts_with("pub") && is_use(statement) && statement.contains('*') {
                let message = "glob re-export; list the names explicitly".to_owned();
                violations.push(Violation {
                    file: path.to_owned(),
                    line: line_number(&code, at),
                    rule: "glob-re-exports",
                    message,
                });
            }
        }
    }
    violations
}

/// Splits code at `;` and `}` and returns each statement with its byte offset.
fn statements(code: &str) -> Vec<(usize, &str)> {
    let mut statements = Vec::new();
    let mut start = 0;
    for (end, _) in code.match_indices([';', '}']).chain(std::iter::once((code.len(), ""))) {
        let statement = &code[start..end];
        let skipped = statement.find("pub").unwrap_or(0);
        statements.push((start + skipped, &statement[skipped..]));
        start = (end + 1).min(code.len());
    }
    statements
}

fn is_use(statement: &str) -> bool {
    let mut words = statement.split_whitespace();
    words.next().is_some_and(|word| word.starts_with("pub")) && words.any(|word| word == "use")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_glob_re_export_is_found_and_a_glob_import_is_not() {
        let found =
            check(&Tree::from_files([("a.rs", "use b::*;\nmod c;\npub use c::*;\npub use d::{\n    e::*,\n};\n")]));
        assert_eq!(found.iter().map(|violation| violation.line).collect::<Vec<_>>(), [3, 4]);
    }

    #[test]
    fn multiplication_is_not_a_glob() {
        assert!(check(&Tree::from_files([("a.rs", "pub fn area(a: u32) -> u32 {\n    a * a\n}\n")])).is_empty());
    }
}
