//! Keeps each crate's gettext catalog, `locales/zh.po`, in step with the messages in its code.

mod extract;
mod lint;

use std::collections::BTreeMap;
use std::fs;
use std::io::BufWriter;

use anyhow::{Context, anyhow};
use polib::catalog::Catalog;
use polib::message::{Message, MessageView};
use polib::po_file;

use self::extract::{Key, Source};
pub use self::lint::check;
use crate::tree::Tree;
use crate::workspace;

/// The folder with the pseudocode (`.txt`) and the definitions (`.lock`) of the built-in locks.
const LOCKS: &str = "core/crates/locks/src/";

/// The crate that translates that code for display, and therefore has its lines in its catalog.
const LOCK_CODE_TRANSLATOR: &str = "core/crates/view";

/// The folders with the files that `locklab init` writes. The CLI's catalog translates their comments.
const STARTERS: [&str; 5] =
    ["examples/definition/", "examples/node-redlock/", "examples/redis-py/", "examples/redisson/", "examples/redsync/"];

/// The folder with the starters of the tasks, and the crate that translates their comments.
const TASKS: &str = "scenarios/tasks/";
const TASK_TRANSLATOR: &str = "core/crates/scenario";

/// `cargo xtask messages`: rewrites the catalogs in source order, with an empty translation for each new message.
/// A message that has moved to another crate keeps its translation.
pub fn update() -> anyhow::Result<()> {
    let tree = Tree::read(&workspace::root())?;
    let catalogs = read_catalogs(&tree)?;
    for (path, sources) in sources_by_catalog(&tree)? {
        let (Some(text), Some(old)) = (tree.text(&path), catalogs.get(path.as_str())) else { continue };
        let mut new = Catalog::new(old.metadata.clone());
        for (_, source) in &sources {
            for call in &source.calls {
                if find(&new, &call.key).is_none() {
                    let known = [old].into_iter().chain(catalogs.values()).find_map(|catalog| find(catalog, &call.key));
                    new.append_or_update(entry(&call.key, known));
                }
            }
        }
        let mut updated = BufWriter::new(Vec::new());
        po_file::write(&new, &mut updated)?;
        let updated = updated.into_inner()?;
        // A crate embeds its catalog, so even an unchanged one would make Cargo rebuild all that depends on it.
        if updated != text.as_bytes() {
            fs::write(workspace::root().join(&path), updated).with_context(|| format!("failed to write {path}"))?;
        }
        let untranslated = new.messages().filter(|message| translation(*message).is_none()).count();
        println!("{path}: {} messages, {untranslated} to translate", new.count());
    }
    Ok(())
}

/// Parses the catalog of each crate, and returns them by path.
fn read_catalogs(tree: &Tree) -> anyhow::Result<BTreeMap<&str, Catalog>> {
    let mut catalogs = BTreeMap::new();
    for (path, text) in tree.with_suffix("/locales/zh.po") {
        let catalog = po_file::parse_from_reader(text.as_bytes()).with_context(|| format!("failed to parse {path}"))?;
        catalogs.insert(path, catalog);
    }
    Ok(catalogs)
}

/// Parses every file with messages, and groups the files by their crate's catalog, which need not exist.
fn sources_by_catalog(tree: &Tree) -> anyhow::Result<BTreeMap<String, Vec<(&str, Source)>>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (file, text) in tree.files() {
        let (root, source) = match file.rsplit_once('.') {
            Some((_, "rs")) => {
                let Some(root) = crate_root(tree, file) else { continue };
                (root, Source::parse(text).map_err(|error| anyhow!("failed to parse {file}: {error}"))?)
            }
            Some((_, kind @ ("txt" | "lock"))) if file.starts_with(LOCKS) => {
                (LOCK_CODE_TRANSLATOR, Source::of_lock_code(text, kind == "txt"))
            }
            Some((stem, "toml")) if file.starts_with(TASKS) && !stem.ends_with("-cured") => {
                (TASK_TRANSLATOR, Source::of_task(text))
            }
            _ if STARTERS.iter().filter_map(|folder| file.strip_prefix(folder)).any(|name| !name.contains('/')) => {
                ("cli", Source::of_starter(text))
            }
            _ => continue,
        };
        groups.entry(format!("{root}/locales/zh.po")).or_default().push((file, source));
    }
    Ok(groups)
}

/// Returns the folder of the crate that a file belongs to.
fn crate_root<'a>(tree: &Tree, file: &'a str) -> Option<&'a str> {
    let mut folders = file.rmatch_indices('/').map(|(at, _)| &file[..at]);
    folders.find(|folder| tree.has(&format!("{folder}/Cargo.toml")))
}

fn find<'a>(catalog: &'a Catalog, key: &Key) -> Option<&'a dyn MessageView> {
    catalog.find_message(key.context.as_deref(), &key.english, key.plural.as_deref())
}

/// Returns the translation unless it is empty. Chinese has one plural form.
fn translation(message: &dyn MessageView) -> Option<&str> {
    let plural = || message.msgstr_plural().ok()?.first().map(String::as_str);
    message.msgstr().ok().or_else(plural).filter(|text| !text.is_empty())
}

/// Builds the entry for a message, keeping what the translator wrote in the `old` one. It names no source file, because
/// the page would download those paths with the catalog.
fn entry(key: &Key, old: Option<&dyn MessageView>) -> Message {
    let chinese = old.and_then(translation).unwrap_or_default().to_owned();
    let mut builder = if key.plural.is_some() { Message::build_plural() } else { Message::build_singular() };
    match &key.plural {
        Some(plural) => builder.with_msgid_plural(plural.clone()).with_msgstr_plural(vec![chinese]),
        None => builder.with_msgstr(chinese),
    };
    if let Some(old) = old {
        builder.with_translator_comments(old.translator_comments().to_owned()).with_flags(old.flags().clone());
    }
    builder.with_msgctxt(key.context.clone().unwrap_or_default()).with_msgid(key.english.clone()).done()
}
