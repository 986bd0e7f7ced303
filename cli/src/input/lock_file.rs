//! A lock of one's own: a listing in a file, named where a lock is named.

use std::path::Path;

use locklab_core::i18n::Text;
use locklab_core::locks::{self, Kind};
use locklab_core::scenario::{self, Scenario, library};
use locklab_core::tr;

use crate::error::Failure;
use crate::input::{self, Source};
use crate::runner::Stage;

/// The most bytes that are read of a listing: more than the largest, so that its parser can say that it is too large.
const MOST: u64 = 1 << 20;

/// Whether this names a listing's file: it is none of the locks, and it is a file or looks like one.
pub fn is_file(name: &str) -> bool {
    let path = Path::new(name);
    locks::find(name).is_err()
        && (path.is_file() || name.contains('/') || path.extension().is_some_and(|end| end == "lock"))
}

/// A scenario with one client and no fault: what a lock does by itself shows there.
pub const PLAIN: &str = "basics/uncontended";

/// The lock of a listing's file, once it has been tried: where it cannot be played, no command takes it.
pub fn read(name: &str) -> Result<Kind, Failure> {
    let path = Path::new(name);
    let bytes = input::read_bytes(path, MOST)?;
    let text = String::from_utf8(bytes).map_err(|_| {
        Failure::input(tr!("{name} is not text in UTF-8", "{name} 不是 UTF-8 文本", name))
            .hint(tr!("a listing is a text file", "listing 是文本文件"))
    })?;
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    // Editors on Windows put a mark before the first line.
    let text = text.trim_start_matches('\u{feff}');
    let lock = scenario::own_lock(name, &stem, text).map_err(Failure::File)?;
    if let Some(plain) = library::find(PLAIN) {
        let source = told_of(Source::built_in(plain.name, plain.text), &lock)?;
        Stage::new(&source, Vec::new(), &[&lock.name])?.lock(&lock.name)?;
    }
    Ok(lock)
}

/// A scenario and the locks to play in it. Where one of these is a listing's file, it becomes the scenario's own lock: the scenario holds it, so whatever is
/// made of the scenario (a search, a live run, an address) has it too. A scenario has one lock of its own: each file has the scenario once more.
pub fn settled(source: Source, locks: &[String]) -> Result<Vec<(Source, Vec<String>)>, Failure> {
    let files = locks.iter().filter(|name| is_file(name)).count();
    if files < 2 {
        return settled_together(source, locks).map(|settled| vec![settled]);
    }
    let alike = |left: &String, right: &String| !is_file(left) && !is_file(right);
    locks.chunk_by(alike).map(|locks| settled_together(source.clone(), locks)).collect()
}

/// The same for a command that takes all locks in one scenario, of which one can be a file.
pub fn settled_together(source: Source, locks: &[String]) -> Result<(Source, Vec<String>), Failure> {
    // What is wrong with the scenario itself is told at the lines of its own file.
    Scenario::parse_bytes(&source.shown, &source.bytes).map_err(Failure::File)?;
    let files: Vec<&String> = locks.iter().filter(|name| is_file(name)).collect();
    let file = match files.as_slice() {
        [] => return Ok((source, locks.to_vec())),
        [file] => file.as_str(),
        _ => return Err(several()),
    };
    let lock = read(file)?;
    let shown = format!("{} ({file})", source.shown);
    let name = |name: &String| if name == file { lock.name.to_string() } else { name.clone() };
    let locks = locks.iter().map(name).collect();
    Ok((Source { shown, ..told_of(source, &lock)? }, locks))
}

/// A scenario that holds its lock if that is one's own; a shipped lock needs no place in it.
pub fn told_of(source: Source, lock: &Kind) -> Result<Source, Failure> {
    if locks::find(&lock.name).is_ok() {
        return Ok(source);
    }
    let text = String::from_utf8_lossy(&source.bytes).into_owned();
    let text = scenario::with_own_lock(&text, lock).map_err(|error| Failure::input(Text::same(error.message())))?;
    Ok(Source { bytes: text.into_bytes(), is_built_in: false, ..source })
}

/// The same for a command that takes one lock.
pub fn settled_one(source: Source, lock: Option<&String>) -> Result<(Source, Option<String>), Failure> {
    let asked: Vec<String> = lock.into_iter().cloned().collect();
    let (source, locks) = settled_together(source, &asked)?;
    Ok((source, locks.into_iter().next()))
}

fn several() -> Failure {
    Failure::input(tr!(
        "a search takes only one file with a lock of one's own at a time",
        "一次只能搜索一个自己的 listing 文件"
    ))
    .hint(tr!("run it once for each; shipped locks can stand beside it", "请分几次运行；内置的锁可以同时写上"))
}
