//! Enforces the module layering described in ARCHITECTURE.md.
//!
//! A top-level module of the core or the live driver may import only its direct and transitive dependencies in
//! [`CORE`] or [`LIVE`]. CLI commands must not import each other, only one part of the CLI may use the live driver, and
//! the web worker must not import the page state.

use std::collections::{BTreeMap, BTreeSet};

use super::code::{line_number, strip_non_code};
use super::{Tree, Violation};

const RULE: &str = "imports";

/// The top-level modules of a crate, each with its direct dependencies.
type Layers = &'static [(&'static str, &'static [&'static str])];

/// The source folder and the layers of each layered crate.
const CRATES: [(&str, Layers); 2] = [("core/src/", CORE), ("cli/live/src/", LIVE)];

const CORE: Layers = &[
    ("time", &[]),
    ("i18n", &["time"]),
    ("config", &["i18n"]),
    ("choices", &["time"]),
    ("replay", &["choices", "i18n"]),
    ("wire", &["choices", "i18n"]),
    ("history", &["wire"]),
    ("locks", &["history"]),
    ("servers", &["history"]),
    ("resource", &["history"]),
    ("worker", &["locks", "servers", "resource"]),
    ("check", &["history"]),
    ("explain", &["check"]),
    ("view", &["explain"]),
    ("scenario", &["worker", "check", "config"]),
    ("catalog", &["compare"]),
    ("sim", &["scenario"]),
    ("explore", &["sim"]),
    ("planner", &["sim"]),
    ("compare", &["explore", "explain", "planner"]),
    ("api", &["compare", "replay", "view"]),
    ("teach", &["api"]),
];

const LIVE: Layers = &[
    ("error", &[]),
    ("transform", &[]),
    ("deadline", &["error"]),
    ("clock", &["error"]),
    ("process", &["deadline"]),
    ("net", &["deadline"]),
    ("resp", &["net"]),
    ("service", &["net"]),
    ("redis", &["resp", "process", "clock"]),
    ("postgres", &["service", "process", "clock"]),
    ("etcd", &["service", "process"]),
    ("zookeeper", &["service", "process"]),
    ("proxy", &["redis"]),
    ("supervisor", &["redis", "postgres"]),
    ("client", &["proxy", "supervisor", "transform"]),
    ("adapter", &["proxy", "supervisor"]),
    ("backend", &["client", "adapter"]),
    ("driver", &["backend", "etcd", "zookeeper"]),
    ("monitor", &["supervisor"]),
    ("probe", &["redis", "postgres", "etcd", "zookeeper"]),
    (TEST_SUPPORT, &["redis", "postgres"]),
];

/// The module with servers for tests, which the tests of every layer may import.
const TEST_SUPPORT: &str = "testing";

/// The only part of the CLI that is compiled with the live driver.
const LIVE_SEAM: &str = "cli/src/live/unix/";

/// Pairs of a path prefix and an import that is forbidden in the files under it.
const FORBIDDEN: &[(&str, &str)] = &[
    ("cli/src/", "locklab_web"),
    ("cli/src/", "locklab_live"),
    ("cli/src/commands/", "crate::commands"),
    ("cli/src/input/", "crate::commands"),
    ("cli/src/jobs/", "crate::commands"),
    ("cli/src/output/", "crate::commands"),
    ("web/src/", "locklab_live"),
    ("web/src/worker/", "crate::state"),
];

pub fn check(tree: &Tree) -> Vec<Violation> {
    let mut violations = Vec::new();
    let macros = macros(tree);
    for (path, text) in tree.with_suffix(".rs") {
        let code = strip_non_code(text);
        for (folder, layers) in CRATES {
            if let Some(relative_path) = path.strip_prefix(folder).filter(|relative_path| *relative_path != "lib.rs") {
                check_layering(path, relative_path, &code, layers, &macros, &mut violations);
            }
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

fn check_layering(
    path: &str,
    relative_path: &str,
    code: &str,
    layers: Layers,
    macros: &Macros,
    violations: &mut Vec<Violation>,
) {
    let mut report = |line, message| violations.push(Violation { file: path.to_owned(), line, rule: RULE, message });
    let module = top_level_module(relative_path);
    let Some(allowed) = allowed(layers, module) else {
        report(1, format!("unknown module `{module}`; add it to the table in xtask/src/tidy/imports.rs"));
        return;
    };
    for (at, name) in crate_imports(code) {
        let name = macros.get(name).map_or(name, String::as_str);
        let known = layers.iter().any(|(module, _)| *module == name);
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
            let is_seam = path.starts_with(LIVE_SEAM) && *import == "locklab_live";
            if path.starts_with(folder) && is_word && !is_seam {
                let message = format!("`{}` may not depend on `{import}`", folder.trim_end_matches('/'));
                violations.push(Violation { file: path.to_owned(), line: line_number(code, at), rule: RULE, message });
            }
        }
    }
}

/// Maps each macro to the module that defines it. Exported macros are imported from the crate root.
type Macros = BTreeMap<String, String>;

fn macros(tree: &Tree) -> Macros {
    let mut macros = Macros::new();
    for (path, text) in tree.with_suffix(".rs") {
        let Some(relative_path) = path.strip_prefix("core/src/") else { continue };
        let code = strip_non_code(text);
        for (at, keyword) in code.match_indices("macro_rules!") {
            macros.extend(
                name_at(&code, at + keyword.len())
                    .map(|(_, name)| (name.to_owned(), top_level_module(relative_path).to_owned())),
            );
        }
    }
    macros
}

fn top_level_module(relative_path: &str) -> &str {
    relative_path.split('/').next().unwrap_or(relative_path).trim_end_matches(".rs")
}

/// Returns the transitive dependencies of a module.
fn allowed(layers: Layers, module: &str) -> Option<BTreeSet<&'static str>> {
    let (_, direct) = layers.iter().find(|(name, _)| *name == module)?;
    let mut allowed: BTreeSet<&'static str> = direct.iter().copied().collect();
    for dependency in *direct {
        allowed.extend(self::allowed(layers, dependency)?);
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
        let found = messages([(
            "core/src/locks/redlock.rs",
            "//! Idea.\n\nuse crate::{\n    wire::Reply,\n    servers::redis,\n};\n",
        )]);
        assert_eq!(
            found,
            [
                "core/src/locks/redlock.rs:5: imports: `locks` may not import `servers`; it may import: choices, history, i18n, time, wire"
            ]
        );
    }

    #[test]
    fn a_path_in_the_middle_of_code_counts_like_a_use_line() {
        assert_eq!(messages([("core/src/view/mod.rs", "fn f(s: &crate::scenario::Scenario) {}\n")]).len(), 1);
        assert_eq!(messages([("core/src/sim/mod.rs", "fn f(s: &crate::scenario::Scenario) {}\n")]).len(), 0);
    }

    #[test]
    fn a_macro_belongs_to_its_defining_module() {
        let user = ("core/src/history/mod.rs", "use crate::tr;\n");
        assert!(messages([user, ("core/src/i18n/tr.rs", "macro_rules! tr {\n}\n")]).is_empty());
        assert_eq!(messages([user, ("core/src/view/tr.rs", "macro_rules! tr {\n}\n")]).len(), 1);
    }

    #[test]
    fn a_server_module_may_not_import_the_live_driver() {
        assert_eq!(messages([("cli/live/src/etcd/mod.rs", "use crate::driver::LiveRun;\n")]).len(), 1);
        assert_eq!(messages([("cli/live/src/driver/mod.rs", "use crate::etcd::Etcd;\n")]).len(), 0);
    }

    #[test]
    fn only_one_part_of_the_cli_may_use_the_live_driver() {
        assert_eq!(messages([("cli/src/runner.rs", "use locklab_live::run;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/live/unix/mod.rs", "use locklab_live::run;\n")]).len(), 0);
    }

    #[test]
    fn comments_are_ignored() {
        assert!(messages([("core/src/view/mod.rs", "//! Never [`crate::scenario`].\n")]).is_empty());
    }

    #[test]
    fn super_must_not_leave_the_top_level_module() {
        assert_eq!(messages([("core/src/view/mod.rs", "use super::scenario::Scenario;\n")]).len(), 1);
        assert_eq!(messages([("core/src/view/text.rs", "use super::super::scenario::Scenario;\n")]).len(), 1);
        assert_eq!(
            messages([("core/src/view/text.rs", "use super::Timeline;\nmod tests {\n    use super::*;\n}\n")]).len(),
            0
        );
    }

    #[test]
    fn forbidden_cli_and_web_imports_are_reported() {
        assert_eq!(messages([("cli/src/main.rs", "use locklab_web::App;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/commands/merge.rs", "use crate::commands::risk;\n")]).len(), 1);
        assert_eq!(messages([("cli/src/commands/merge.rs", "use super::risk;\n")]).len(), 1);
        assert_eq!(messages([("web/src/worker/job.rs", "use crate::state::State;\n")]).len(), 1);
        assert_eq!(messages([("web/src/lib.rs", "use locklab_core::i18n::Language;\n")]).len(), 0);
    }
}
