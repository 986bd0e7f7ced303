//! Removes the comments from a definition.

use super::line::strip_comment;
use super::parse::blocks;
use super::spelling;

/// Returns a valid definition without its comments. Every line keeps its number, and a script stays as it is sent.
pub fn without_comments(definition: &str) -> String {
    let definition = &*spelling::standard(definition);
    let mut lines = vec![""; definition.lines().count()];
    for block in blocks(definition, &mut Vec::new()) {
        lines[block.header.number as usize - 1] = strip_comment(block.header.text);
        for line in block.body {
            lines[line.number as usize - 1] = line.text;
        }
    }
    lines.join("\n") + "\n"
}
