//! Rejects absolute paths that exist only on one developer's machine.

use super::code::line_number;
use super::{Tree, Violation};

/// The forbidden prefixes, split in two so that this file passes the lint.
const PATHS: [(&str, &str); 4] = [("/ho", "me/"), ("/ro", "ot/"), ("/Use", "rs/"), ("/wo", "rk/")];

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (file, text) in tree.files() {
        for (left, right) in PATHS {
            let path = format!("{left}{right}");
            for (at, _) in text.match_indices(&path) {
                if starts_a_path(&text[..at]) {
                    let message = format!("`{path}` is machine-specific; use a workspace-relative path");
                    violations.push(Violation {
                        file: file.to_owned(),
                        line: line_number(text, at),
                        rule: "machine-paths",
                        message,
                    });
                }
            }
        }
    }
    violations
}

/// Returns whether a slash after `before` starts an absolute path, rather than continuing a path or URL.
fn starts_a_path(before: &str) -> bool {
    !before.ends_with(|character: char| character.is_alphanumeric() || "_-./}~*".contains(character))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_path_counts() {
        let path = format!("cd {}{}ada\n", PATHS[0].0, PATHS[0].1);
        let url = format!("https://example.org{}{}ada\n", PATHS[0].0, PATHS[0].1);
        let found = check(&Tree::from_files([("a.md", &path), ("b.md", &url)]));
        assert_eq!(found.iter().map(|violation| violation.file.as_str()).collect::<Vec<_>>(), ["a.md"]);
    }
}
