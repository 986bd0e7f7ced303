//! Notices that the requests write to an SQLite database, which no proxy can see.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// Source: "Database File Format" in the SQLite documentation.
const HEADER: &[u8; 16] = b"SQLite format 3\0";

/// The files that are looked at, relative to a folder.
const PATTERNS: [&str; 4] = ["*.db", "*.sqlite*", "*/*.db", "*/*.sqlite*"];

/// The SQLite databases in some folders, and when each was last written.
#[derive(Debug)]
pub struct SqliteFiles(BTreeMap<PathBuf, Option<SystemTime>>);

impl SqliteFiles {
    pub fn find(folders: &[&Path]) -> SqliteFiles {
        let mut databases = BTreeMap::new();
        for folder in folders.iter().map(|folder| glob::Pattern::escape(&folder.to_string_lossy())) {
            let paths =
                PATTERNS.iter().flat_map(|pattern| glob::glob(&format!("{folder}/{pattern}"))).flatten().flatten();
            databases.extend(paths.filter(|path| is_database(path)).map(|path| (path.clone(), last_write(&path))));
        }
        SqliteFiles(databases)
    }

    /// Returns the file name of a database that has been written since [`find`](Self::find).
    pub fn changed_file(&self) -> Option<String> {
        let (path, _) = self.0.iter().find(|(path, written)| last_write(path) != **written)?;
        Some(path.file_name()?.to_string_lossy().into_owned())
    }
}

fn is_database(path: &Path) -> bool {
    let mut header = [0; HEADER.len()];
    File::open(path).and_then(|mut file| file.read_exact(&mut header)).is_ok() && header == *HEADER
}

/// Returns when the database or its write-ahead log was modified. An empty log, which a reader creates, is ignored.
fn last_write(path: &Path) -> Option<SystemTime> {
    let log = PathBuf::from(format!("{}-wal", path.display()));
    let files = [path, &log].into_iter().filter_map(|file| fs::metadata(file).ok());
    files.filter(|file| file.len() > 0).filter_map(|file| file.modified().ok()).max()
}
