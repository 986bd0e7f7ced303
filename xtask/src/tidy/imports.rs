//! Enforces the layers inside the live driver, the CLI and the page. Cargo enforces those of the core.
//!
//! A top-level module of the live driver may import only its direct and transitive dependencies in [`LIVE`]. CLI
//! commands must not import each other, only the places in [`RESTRICTED`] may use the live driver, and the
//! web worker must not import the page state.

use std::collections::BTreeSet;

use super::code::{CodePath, line_number, paths};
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
    ("etcd", &["service", "process"]),
    ("zookeeper", &["service", "process"]),
    ("proxy", &["redis"]),
    ("supervisor", &["redis"]),
    ("postgres", &["service", "supervisor"]),
    ("client", &["proxy", "supervisor", "transform"]),
    ("adapter", &["proxy", "supervisor"]),
    ("backend", &["client", "adapter", "postgres"]),
    ("driver", &["backend", "etcd", "zookeeper"]),
    ("monitor", &["supervisor"]),
    ("probe", &["redis", "postgres", "etcd", "zookeeper"]),
    (TEST_SUPPORT, &["redis"]),
];

/// The module with servers for tests, which the tests of every layer may import.
const TEST_SUPPORT: &str = "testing";

/// Imports that only certain files may have, each with the path prefixes of those files.
const RESTRICTED: &[(&str, &[&str])] = &[
    // These are compiled only on Unix.
    ("locklab_live_driver", &["cli/src/platform/unix/", "cli/tests/"]),
];

/// Pairs of a path prefix and an import that is forbidden in the files under it.
const FORBIDDEN: &[(&str, &str)] = &[
    ("cli/src/", "locklab_web"),
    ("cli/src/commands/", "crate::commands"),
    ("cli/src/input/", "crate::commands"),
    ("cli/src/execution/", "crate::commands"),
    ("cli/src/output/", "crate::commands"),
    ("web/src/worker/", "crate::state"),
];

/// A line number and a message.
type Problem = (usize, String);

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (file, text) in tree.with_suffix(".rs").filter(|(file, _)| file.starts_with("cli/") || file.starts_with("web/"))
    {
        let problems = match paths(text) {
            Ok(paths) => check_file(file, &paths),
            Err(error) => vec![(error.span().start().line, error.to_string())],
        };
        for (line, message) in problems {
            violations.push(Violation { file: file.to_owned(), line, rule: RULE, message });
        }
    }
    // The entries of one `use` group can have the same problem.
    violations.dedup();
    violations
}

fn check_file(file: &str, paths: &[CodePath]) -> Vec<Problem> {
    let mut problems = check_forbidden(file, paths);
    problems.extend(check_restricted(file, paths));
    if let Some(relative_path) = file.strip_prefix("cli/live-driver/src/").filter(|path| *path != "lib.rs") {
        problems.extend(check_layering(top_level_module(relative_path), paths));
        problems.extend(check_super(relative_path, paths));
    }
    if let Some(relative_path) = file.strip_prefix("cli/src/commands/").filter(|path| *path != "mod.rs") {
        problems.extend(check_super(relative_path, paths));
    }
    problems
}

fn check_forbidden(file: &str, paths: &[CodePath]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (folder, import) in FORBIDDEN {
        if !file.starts_with(folder) {
            continue;
        }
        for path in paths.iter().filter(|path| path.starts_with(import)) {
            let message = format!("`{}` may not depend on `{import}`", folder.trim_end_matches('/'));
            problems.push((line_number(&path.segments[0]), message));
        }
    }
    problems
}

fn check_restricted(file: &str, paths: &[CodePath]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (import, folders) in RESTRICTED {
        if folders.iter().any(|folder| file.starts_with(folder)) {
            continue;
        }
        for path in paths.iter().filter(|path| path.starts_with(import)) {
            let message = format!("`{import}` may be used only in: {}", folders.join(", "));
            problems.push((line_number(&path.segments[0]), message));
        }
    }
    problems
}

fn check_layering(module: &str, paths: &[CodePath]) -> Vec<Problem> {
    let Some(allowed) = allowed(module) else {
        return vec![(1, format!("unknown module `{module}`; add it to the table in xtask/src/tidy/imports.rs"))];
    };
    let mut problems = Vec::new();
    for segment in paths.iter().filter(|path| path.starts_with("crate")).filter_map(|path| path.segments.get(1)) {
        let (line, name) = (line_number(segment), segment.to_string());
        if [module, "self", TEST_SUPPORT].contains(&name.as_str()) || allowed.contains(name.as_str()) {
            continue;
        }
        if LIVE.iter().any(|(known, _)| *known == name) {
            let allowed = allowed.iter().copied().collect::<Vec<_>>().join(", ");
            problems.push((line, format!("`{module}` may not import `{name}`; it may import: {allowed}")));
        } else {
            problems.push((line, format!("`crate::{name}` is not a top-level module; import it from its module")));
        }
    }
    problems
}

/// Reports `super::` paths that leave the file's top-level module and would bypass the other checks.
fn check_super(relative_path: &str, paths: &[CodePath]) -> Vec<Problem> {
    let levels = |path: &CodePath| path.segments.iter().take_while(|segment| *segment == "super").count();
    let leaving = paths.iter().filter(|path| path.is_top_level && levels(path) >= depth(relative_path));
    let message = format!("`super` leaves the module `{}`; use a `crate::` path", top_level_module(relative_path));
    leaving.map(|path| (line_number(&path.segments[0]), message.clone())).collect()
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
