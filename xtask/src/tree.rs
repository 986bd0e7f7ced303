//! An in-memory snapshot of the workspace for the lints.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use anyhow::Context;

/// Generated files and tool metadata.
const IGNORED: [&str; 6] = [".venv", "__pycache__", "target", ".git", "node_modules", "web/dist"];

/// The workspace's text files, keyed by `/`-separated relative path.
pub struct Tree {
    files: BTreeMap<String, String>,
    /// The paths of all files, including binary ones.
    paths: BTreeSet<String>,
}

impl Tree {
    /// Reads every UTF-8 file under `root`.
    pub fn read(root: &Path) -> anyhow::Result<Self> {
        let mut tree = Self { files: BTreeMap::new(), paths: BTreeSet::new() };
        walk(root, "", &mut tree)?;
        Ok(tree)
    }

    /// Builds a tree from pairs of path and content.
    #[cfg(test)]
    pub fn from_files<const N: usize>(files: [(&str, &str); N]) -> Self {
        let paths = files.iter().map(|(path, _)| (*path).to_owned()).collect();
        Self { files: files.into_iter().map(|(path, text)| (path.to_owned(), text.to_owned())).collect(), paths }
    }

    /// Returns the path and content of every text file, sorted by path.
    pub fn files(&self) -> impl Iterator<Item = (&str, &str)> {
        self.files.iter().map(|(path, text)| (path.as_str(), text.as_str()))
    }

    /// Returns the text files whose path ends with `suffix`.
    pub fn with_suffix(&self, suffix: &'static str) -> impl Iterator<Item = (&str, &str)> {
        self.files().filter(move |(path, _)| path.ends_with(suffix))
    }

    /// Returns the content of a text file.
    pub fn text(&self, path: &str) -> Option<&str> {
        self.files.get(path).map(String::as_str)
    }

    /// Returns whether a non-empty directory exists.
    pub fn has_folder(&self, path: &str) -> bool {
        let folder = format!("{path}/");
        self.paths.range(folder.clone()..).next().is_some_and(|file| file.starts_with(&folder))
    }

    /// Returns whether a file exists.
    pub fn has(&self, path: &str) -> bool {
        self.paths.contains(path)
    }
}

fn walk(folder: &Path, prefix: &str, tree: &mut Tree) -> anyhow::Result<()> {
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read the folder {}", folder.display()))? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().to_string_lossy());
        let kind = entry.file_type()?;
        if IGNORED.iter().any(|ignored| Path::new(&path).ends_with(ignored)) {
            continue;
        }
        if kind.is_dir() {
            walk(&entry.path(), &format!("{path}/"), tree)?;
        } else if kind.is_file() {
            tree.paths.insert(path.clone());
            if let Ok(text) = fs::read_to_string(entry.path()) {
                tree.files.insert(path, text);
            }
        }
    }
    Ok(())
}
