//! Controls a server's wall clock through an `LD_PRELOAD` shim.
//!
//! The build script compiles and embeds `vclock.rs`. The driver and the shim share a 16-byte memory-mapped file that
//! holds a frozen time and an offset. The monotonic clock, which drives the server's event loop, is unaffected.
//!
//! This works on Linux on x86-64 and aarch64. Redis 6 to 8 and Valkey 8 follow the clock exactly. Valkey 9 lags,
//! because it caches the time between commands.

use std::ffi::OsString;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicI64, Ordering};

use memmap2::MmapMut;

/// The compiled shim, or `None` if it could not be built.
const LIBRARY: Option<&[u8]> = {
    #[cfg(virtual_clock)]
    {
        Some(include_bytes!(concat!(env!("OUT_DIR"), "/libvclock.so")))
    }
    #[cfg(not(virtual_clock))]
    {
        None
    }
};

/// The indexes of the two `i64` values in the clock file. Both are in nanoseconds.
const FROZEN_TIME: usize = 0;
const OFFSET: usize = 1;
const FILE_BYTES: usize = 2 * size_of::<i64>();

/// The library on disk, ready to be preloaded.
#[derive(Clone, Debug)]
pub struct Shim {
    library: PathBuf,
}

impl Shim {
    /// Writes the library to a directory. Returns `None` if this build has no shim.
    pub fn install(dir: &Path) -> io::Result<Option<Shim>> {
        let Some(bytes) = LIBRARY else { return Ok(None) };
        let library = dir.join("libvclock.so");
        fs::write(&library, bytes)?;
        Ok(Some(Shim { library }))
    }

    /// Creates a clock frozen at `unix_micros`, backed by the file `<name>.clock` next to the library.
    pub fn clock(&self, name: &str, unix_micros: i64) -> io::Result<ServerClock> {
        ServerClock::create(self.library.clone(), self.library.with_file_name(format!("{name}.clock")), unix_micros)
    }
}

/// The wall clock of one server.
#[derive(Debug)]
pub struct ServerClock {
    library: PathBuf,
    file: PathBuf,
    page: MmapMut,
}

impl ServerClock {
    fn create(library: PathBuf, file: PathBuf, unix_micros: i64) -> io::Result<ServerClock> {
        let mut handle = fs::OpenOptions::new().read(true).write(true).create(true).truncate(true).open(&file)?;
        // Avoid a sparse file, because storing to it would raise `SIGBUS` on a full disk.
        handle.write_all(&[0; FILE_BYTES])?;
        #[expect(unsafe_code, reason = "the file is private to this run and is never truncated")]
        let page = unsafe { MmapMut::map_mut(&handle)? };
        let clock = ServerClock { library, file, page };
        clock.freeze(unix_micros);
        Ok(clock)
    }

    /// Freezes the clock. Times are clamped to at least 1 ns after the Unix epoch, because 0 means unfrozen.
    pub fn freeze(&self, unix_micros: i64) {
        self.slot(FROZEN_TIME).store(unix_micros.saturating_mul(1_000).max(1), Ordering::Release);
    }

    /// Returns whether the clock is frozen, so that it advances only when the driver sets it.
    pub fn is_frozen(&self) -> bool {
        self.slot(FROZEN_TIME).load(Ordering::Acquire) != 0
    }

    /// Makes the clock follow real time.
    pub fn unfreeze(&self) {
        self.slot(FROZEN_TIME).store(0, Ordering::Release);
    }

    /// Sets the offset that is added to the frozen or real time.
    pub fn set_offset(&self, micros: i64) {
        self.slot(OFFSET).store(micros.saturating_mul(1_000), Ordering::Release);
    }

    /// Returns the environment variables that make a server use this clock.
    pub fn environment(&self) -> [(&'static str, OsString); 2] {
        [("LD_PRELOAD", self.library.clone().into()), ("LOCKLAB_CLOCK", self.file.clone().into())]
    }

    /// Returns whether a process has mapped the clock file. If preloading fails, the process only logs a warning and
    /// uses the real clock.
    pub fn is_loaded_by(&self, process_id: u32) -> bool {
        let mapped = fs::read_to_string(format!("/proc/{process_id}/maps")).unwrap_or_default();
        mapped.lines().any(|line| line.ends_with(&*self.file.to_string_lossy()))
    }

    fn slot(&self, index: usize) -> &AtomicI64 {
        assert!(index <= OFFSET, "the file has two slots");
        #[expect(
            unsafe_code,
            reason = "both sides use the mapped page only through atomics; it is page-aligned and 16 bytes long"
        )]
        unsafe {
            &*self.page.as_ptr().cast::<AtomicI64>().add(index)
        }
    }
}

#[cfg(all(test, shim_supported))]
mod tests {
    use super::*;

    #[test]
    fn the_shim_is_built_on_supported_targets() -> io::Result<()> {
        let dir = tempfile::tempdir()?;
        assert!(Shim::install(dir.path())?.is_some(), "vclock.rs failed to compile; see the build script's warning");
        Ok(())
    }
}
