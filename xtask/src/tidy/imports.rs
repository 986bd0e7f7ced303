//! Enforces the layers inside the live driver, the CLI and the page. Cargo enforces those of the core.
//!
//! A top-level module of the live driver may import only its direct and transitive dependencies in [`LIVE`]. CLI
//! commands must not import each other, only one part of the CLI may use the live driver, and the web worker must not
//! import the page state.

use std::collections::BTreeSet;

use super::code::{line_number, strip_non_code};
use super::{Tree, Violation};

const RULE: &str = "imports";

/// The top-level modules of the live driver, each with its direct dependencies.
const LIVE: &[(&str, &[&str])] = &[
    ("error", &[]),
    ("transform", &[]),
    ("deadline", &["error"]),
    ("clock", &["error"]),
    ("process", &["deadline"]),
    ("net", &["deadline"]),
    ("resp", &["net"]),
    ("service", &["deadline"]),
    ("redis", &["resp", "process", "clock"]),
    ("postgres", &["service", "net", "process", "clock"]),
    ("etcd", &["service", "process"]),
    ("zookeeper", &["service", "process"]),
    ("proxy", &["redis"]),
    ("supervisor", &["redis"]),
    ("client", &["proxy", "supervisor", "transform"]),
    ("adapter", &["proxy", "supervisor"]),
    ("backend", &["client", "adapter", "service"]),
    ("driver", &["backend", "postgres", "etcd", "zookeeper"]),
    ("monitor", &["supervisor"]),
    ("race", &["supervisor"]),
    ("probe", &["redis", "postgres", "etcd", "zookeeper"]),
    (TEST_SUPPORT, &["redis"]),
];

/// The module with servers for tests, which the tests of every layer may import.
const TEST_SUPPORT: &str = "testing";

/// The only part of the CLI that is compiled with the live driver.
const LIVE_SEAM: &str = "cli/src/platform/unix/";

/// Pairs of a path prefix and an import that is forbidden in the files under it.
const FORBIDDEN: &[(&str, &str)] = &[
    ("cli/src/", "locklab_web"),
    ("cli/src/", "locklab_live_driver"),
    ("cli/src/commands/", "crate::commands"),
    ("cli/src/input/", "crate::commands"),
    ("cli/src/execution/", "crate::commands"),
    ("cli/src/output/", "crate::commands"),
    ("web/src/", "locklab_live_driver"),
    ("web/src/worker/", "crate::state"),
];

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (path, text) in tree.with_suffix(".rs") {
        let code = strip_non_code(text);
        if let Some(relative_path) =
            path.strip_prefix("cli/live-driver/src/").filter(|relative_path| *relative_path != "lib.rs")
        {
            check_layering(path, relative_path, &code, &mut violations);
        }
        if let Some(relative_path) =
            path.strip_prefix("cli/src/commands/").filter(|relative_path| *relative_path != "mod.rs")
        {
            check_super(path, relative_path, &code, &mut violations);
        }
        check_forbidden(path, &code, &mut violations);
    }
    violations
}

fn check_layering(path: &str, relative_path: &str, code: &str, violations: &mut Vec<Violation>) {
    let mut report = |line, message| violations.push(Violation { file: path.to_owned(), line, rule: RULE, message });
    let module = top_level_module(relative_path);
    let Some(allowed) = allowed(module) else {
        report(1, format!("unknown module `{module}`; add it to the table in xtask/src/tidy/imports.rs"));
        return;
    };
    for (at, name) in crate_imports(code) {
        let known = LIVE.iter().any(|(module, _)| *module == name);
        if name != module && !known {
            report(
                line_number(code, at),
                format!("`crate::{name}` is not a top-level module; import it from its module"),
            );
        } else if name != module && name != TEST_SUPPORT && !allowed.contains(name) {
            let allowed = allowed.iter().copied().collect::<Vec<_>>().join(", ");
            report(line_number(code, at), format!("`{module}` may not import `{name}`; it may import: {allowed}"));
        }
    }
    check_super(path, relative_path, code, violations);
}

/// Reports `super::` paths that leave the file's top-level module and would bypass the other checks.
fn check_super(path: &str, relative_path: &str, code: &str, violations: &mut Vec<Violation>) {
    for (at, _) in super_imports(code).into_iter().filter(|(_, levels)| *levels >= depth(relative_path)) {
        let message = format!("`super` leaves the module `{}`; use a `crate::` path", top_level_module(relative_path));
        violations.push(Violation { file: path.to_owned(), line: line_number(code, at), rule: RULE, message });
    }
}

fn check_forbidden(path: &str, code: &str, violations: &mut Vec<Violation>) {
    for (folder, import) in FORBIDDEN {
        for (at, _) in code.match_indices(import) {
            let is_word = !code[..at].ends_with(|before: char| before.is_alphanumeric() || "_-:".contains(before));
            let is_seam = path.starts_with(LIVE_SEAM) && *import == "locklab_live_driver";
            if path.starts_with(folder) && is_word && !is_seam {
                let message = format!("`{}` may not depend on `{import}`", folder.trim_end_matches('/'));
                violations.push(Violation { file: path.to_owned(), line: line_number(code, at), rule: RULE, message });
            }
        }
    }
}

fn top_level_module(relative_path: &str) -> &str {
    relative_path.split('/').next().unwrap_or(relative_path).trim_end_matches(".rs")
}

/// Returns the transitive dependencies of a module.
fn allowed(module: &str) -> Option<BTreeSet<&'static str>> {
    let (_, direct) = LIVE.iter().find(|(name, _)| *name == module)?;
    let mut allowed: BTreeSet<&'static str> = direct.iter().copied().collect();
    for dependency in *direct {
        allowed.extend(self::allowed(dependency)?);
    }
    Some(allowed)
}

/// Returns the offset and first segment of every `crate::` path, including groups such as `crate::{a::b, c}`.
fn crate_imports(code: &str) -> Vec<(usize, &str)> {
    let mut names = Vec::new();
    for (at, root) in code.match_indices("crate::") {
        if code[..at].ends_with(|before: char| before.is_alphanumeric() || before == '_') {
            continue;
        }
        let start = at + root.len();
        if code[start..].starts_with('{') {
            names.extend(names_in_group(code, start))
        } else {
            names.extend(name_at(code, start))
        }
    }
    names
}

/// Returns the first segment of each entry in the group that starts at offset `open`.
fn names_in_group(code: &str, open: usize) -> Vec<(usize, &str)> {
    let mut names = Vec::new();
    let mut depth = 0;
    for (offset, character) in code[open..].char_indices() {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            break;
        }
        if depth == 1 && matches!(character, '{' | ',') {
            names.extend(name_at(code, open + offset + 1));
        }
    }
    names
}

/// Returns the identifier at an offset, skipping whitespace.
fn name_at(code: &str, at: usize) -> Option<(usize, &str)> {
    let start = at + code[at..].find(|character: char| !character.is_whitespace())?;
    let end = code[start..].find(|character: char| !character.is_alphanumeric() && character != '_');
    let name = &code[start..end.map_or(code.len(), |length| start + length)];
    (!name.is_empty() && name != "self").then_some((start, name))
}

/// Returns the offset and number of `super` segments of each unindented import. Inline modules are indented.
fn super_imports(code: &str) -> Vec<(usize, usize)> {
    let mut super_imports = Vec::new();
    let mut start = 0;
    for line in code.split_inclusive('\n') {
        let path = line.trim_start_matches("pub ").trim_start_matches("use ");
        let count = path.split("::").take_while(|part| *part == "super").count();
        if count > 0 {
            super_imports.push((start, count));
        }
        start += line.len();
    }
    super_imports
}

/// Returns the nesting depth of the module that a file defines.
fn depth(relative_path: &str) -> usize {
    let names = relative_path.split('/').count();
    if relative_path.ends_with("/mod.rs") { names - 1 } else { names }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn messages<const N: usize>(files: [(&str, &str); N]) -> Vec<String> {
        check(&Tree::from_files(files)).iter().map(Violation::to_string).collect()
    }

    #[test]
    fn a_forbidden_import_is_reported_with_its_line() {
        let code = "//! Idea.\n\nuse crate::{\n    error::LiveError,\n    redis::Node,\n};\n";
        assert_eq!(
            messages([("cli/live-driver/src/net/tls.rs", code)]),
            ["cli/live-driver/src/net/tls.rs:5: imports: `net` may not import `redis`; it may import: deadline, error"]
        );
    }

    #[test]
    fn a_path_in_the_middle_of_code_counts_like_a_use_line() {
        assert_eq!(messages([("cli/live-driver/src/net/mod.rs", "fn f(s: &crate::redis::Node) {}\n")]).len(), 1);
        assert_eq!(messages([("cli/live-driver/src/proxy.rs", "fn f(s: &crate::redis::Node) {}\n")]).len(), 0);
    }

    #[test]
    fn a_server_module_may_not_import_the_live_driver() {
        assert_eq!(messages([("cli/live-driver/src/etcd/mod.rs", "use crate::driver::LiveRun;\n")]).len(), 1);
        assert_eq!(messages([("cli/live-driver/src/driver/mod.rs", "use crate::etcd::Etcd;\n")]).len(), 0);
    }

    #[test]
    fn only_one_part_of_the_cli_may_use_the_live_driver() {
        assert_eq!(messages([("cli/src/runner.rs", "use locklab_live_driver::run;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/platform/unix/mod.rs", "use locklab_live_driver::run;\n")]).len(), 0);
    }

    #[test]
    fn comments_are_ignored() {
        assert!(messages([("cli/live-driver/src/net/mod.rs", "//! Never [`crate::redis`].\n")]).is_empty());
    }

    #[test]
    fn super_must_not_leave_the_top_level_module() {
        assert_eq!(messages([("cli/live-driver/src/net/mod.rs", "use super::redis::Node;\n")]).len(), 1);
        assert_eq!(messages([("cli/live-driver/src/net/tls.rs", "use super::super::redis::Node;\n")]).len(), 1);
        assert_eq!(
            messages([("cli/live-driver/src/net/tls.rs", "use super::Stream;\nmod tests {\n    use super::*;\n}\n")])
                .len(),
            0
        );
    }

    #[test]
    fn forbidden_cli_and_web_imports_are_reported() {
        assert_eq!(messages([("cli/src/main.rs", "use locklab_web::App;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/commands/merge.rs", "use crate::commands::explore;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/commands/merge.rs", "use super::explore;\n")]).len(), 1);
        assert_eq!(messages([("web/src/worker/job.rs", "use crate::state::State;\n")]).len(), 1);
        assert_eq!(messages([("web/src/lib.rs", "use locklab_core::i18n::Language;\n")]).len(), 0);
    }
}
