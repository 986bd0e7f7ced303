//! Checks that relative links in Markdown files point to existing files.

use super::{Tree, Violation};

const RULE: &str = "links";

pub fn check(tree: &Tree) -> Vec<Violation> {
    let pages = tree.with_suffix(".md");
    pages.flat_map(|(path, text)| broken_links(tree, path, text)).collect()
}

fn broken_links(tree: &Tree, path: &str, text: &str) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (line, content) in prose(text) {
        for target in targets(content) {
            let Some(file) = resolve(path, target) else { continue };
            if !tree.has(&file) && !tree.has_folder(&file) {
                let message = format!("broken link to {target}: {file} does not exist");
                violations.push(Violation { file: path.to_owned(), line, rule: RULE, message });
            }
        }
    }
    violations
}

/// Returns the lines outside fenced code blocks, with their 1-based numbers.
pub fn prose(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut is_code = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    })
}

/// Returns the link targets in a line, ignoring inline code.
fn targets(line: &str) -> impl Iterator<Item = &str> {
    let outside = line.split('`').step_by(2);
    outside.flat_map(|content| {
        content.split("](").skip(1).filter_map(|rest| rest.split_once(')').map(|(target, _)| target))
    })
}

/// Resolves a link to a workspace-relative path. Returns `None` for external URLs and same-page anchors.
fn resolve(page: &str, target: &str) -> Option<String> {
    let target = target.split('#').next().filter(|target| !target.is_empty() && !target.contains(':'))?;
    let mut segments: Vec<&str> = page.split('/').collect();
    segments.pop();
    for segment in target.trim_end_matches('/').split('/') {
        match segment {
            "." => {}
            ".." => {
                segments.pop();
            }
            segment => segments.push(segment),
        }
    }
    Some(segments.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        let tree = Tree::from_files([("docs/zh/a.md", text), ("docs/b.md", ""), ("docs/models/c.toml", "")]);
        check(&tree).iter().map(Violation::to_string).collect()
    }

    #[test]
    fn a_link_to_a_page_a_folder_a_heading_or_another_site_is_fine() {
        let text = "[b](../b.md#c) [models](../models/) [here](#d) [site](https://example.org)\n";
        assert_eq!(lines(text), Vec::<String>::new());
        assert_eq!(lines("`[x](gone.md)`\n```\n[x](gone.md)\n```\n"), Vec::<String>::new());
    }

    #[test]
    fn a_broken_link_is_reported_with_its_line() {
        let found = lines("a\n[b](b.md)\n");
        assert_eq!(found, ["docs/zh/a.md:2: links: broken link to b.md: docs/zh/b.md does not exist"]);
    }
}
