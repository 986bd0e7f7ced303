//! Limits the length of source files and the width of comments, which rustfmt does not wrap.

use super::{Tree, Violation};

const MAX_LINES: usize = 600;
const MAX_COMMENT_WIDTH: usize = 120;
const SOURCE_EXTENSIONS: [&str; 5] = [".rs", ".js", ".css", ".sh", ".c"];

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (path, text) in SOURCE_EXTENSIONS.iter().flat_map(|extension| tree.with_suffix(extension)) {
        for (line, content) in (1..).zip(text.lines()) {
            let mut report =
                |message| violations.push(Violation { file: path.to_owned(), line, rule: "length", message });
            if line == MAX_LINES + 1 {
                report(format!("the file has more than {MAX_LINES} lines; split it"));
            }
            if content.trim_start().starts_with("//") && content.chars().count() > MAX_COMMENT_WIDTH {
                report(format!("the comment is wider than {MAX_COMMENT_WIDTH} columns; wrap it"));
            }
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limits_are_inclusive_and_apply_only_to_source_files() {
        for (unit, limit) in [("\n", MAX_LINES), ("/", MAX_COMMENT_WIDTH)] {
            let (full, over) = (unit.repeat(limit), unit.repeat(limit + 1));
            let found = check(&Tree::from_files([("a.rs", &full), ("b.rs", &over), ("c.timeline", &over)]));
            assert_eq!(found.iter().map(|violation| violation.file.as_str()).collect::<Vec<_>>(), ["b.rs"]);
        }
    }
}
