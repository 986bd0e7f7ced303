//! An `LD_PRELOAD` library that overrides a server's wall clock. The build script compiles it as a separate crate.
//!
//! It uses raw system calls and avoids allocation and `dlsym`, because the server's allocator reads the time during its
//! own initialization. Only `CLOCK_REALTIME` and `CLOCK_REALTIME_COARSE` are affected.
//!
//! The file at `$LOCKLAB_CLOCK` holds two 64-bit nanosecond values that the driver writes: the frozen Unix time (0 to
//! follow real time) and an offset.

#![no_std]

use core::arch::asm;
use core::ffi::{CStr, c_char, c_int, c_long, c_void};
use core::ptr;
use core::sync::atomic::{AtomicI64, AtomicPtr, Ordering};

const REALTIME: c_int = 0;
const REALTIME_COARSE: c_int = 5;
const NANOS_PER_SEC: i64 = 1_000_000_000;

#[repr(C)]
pub struct Timespec {
    seconds: i64,
    nanos: i64,
}

#[repr(C)]
pub struct Timeval {
    seconds: i64,
    micros: i64,
}

#[repr(C)]
struct ClockPage {
    frozen: AtomicI64,
    offset: AtomicI64,
}

static PAGE: AtomicPtr<ClockPage> = AtomicPtr::new(ptr::null_mut());

unsafe extern "C" {
    fn getenv(name: *const c_char) -> *const c_char;
    fn fopen(path: *const c_char, mode: *const c_char) -> *mut c_void;
}

/// Overrides libc's `clock_gettime`.
///
/// # Safety
/// `out` is null or points to a `timespec`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn clock_gettime(id: c_int, out: *mut Timespec) -> c_int {
    if id != REALTIME && id != REALTIME_COARSE {
        let result = unsafe { system_call(syscall::CLOCK_GETTIME, [id as c_long, out as c_long, 0, 0, 0, 0]) };
        return if result < 0 { -1 } else { 0 };
    }
    let now = virtual_time();
    if !out.is_null() {
        unsafe { *out = Timespec { seconds: now.div_euclid(NANOS_PER_SEC), nanos: now.rem_euclid(NANOS_PER_SEC) } };
    }
    0
}

/// Overrides libc's `gettimeofday`. Ignores the time zone argument.
///
/// # Safety
/// `out` is null or points to a `timeval`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn gettimeofday(out: *mut Timeval, _zone: *mut c_void) -> c_int {
    let now = virtual_time();
    if !out.is_null() {
        unsafe {
            *out = Timeval { seconds: now.div_euclid(NANOS_PER_SEC), micros: now.rem_euclid(NANOS_PER_SEC) / 1_000 }
        };
    }
    0
}

/// Overrides libc's `time`.
///
/// # Safety
/// `out` is null or points to a `time_t`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn time(out: *mut i64) -> i64 {
    let seconds = virtual_time().div_euclid(NANOS_PER_SEC);
    if !out.is_null() {
        unsafe { *out = seconds };
    }
    seconds
}

/// Overrides libc's `fopen64` to make `/proc/cpuinfo` look empty while the clock is frozen.
///
/// If that file lists a constant-rate CPU timestamp counter, Valkey 9.1 reads the wall clock only once per millisecond
/// and extrapolates in between, so it would miss the driver's updates.
///
/// # Safety
/// `path` and `mode` are C strings.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fopen64(path: *const c_char, mode: *const c_char) -> *mut c_void {
    let is_frozen = page().is_some_and(|page| page.frozen.load(Ordering::Acquire) != 0);
    let is_hidden = is_frozen && !path.is_null() && unsafe { CStr::from_ptr(path) } == c"/proc/cpuinfo";
    unsafe { fopen(if is_hidden { c"/dev/null".as_ptr() } else { path }, mode) }
}

/// Returns the frozen or real Unix time plus the offset, in nanoseconds.
fn virtual_time() -> i64 {
    let Some(page) = page() else { return real_time() };
    let frozen = page.frozen.load(Ordering::Acquire);
    let base = if frozen == 0 { real_time() } else { frozen };
    base + page.offset.load(Ordering::Acquire)
}

fn real_time() -> i64 {
    let mut now = Timespec { seconds: 0, nanos: 0 };
    unsafe { system_call(syscall::CLOCK_GETTIME, [REALTIME as c_long, &raw mut now as c_long, 0, 0, 0, 0]) };
    now.seconds * NANOS_PER_SEC + now.nanos
}

/// Returns the shared page, mapping it on first use. Returns `None` if the file is unavailable.
fn page() -> Option<&'static ClockPage> {
    let cached = PAGE.load(Ordering::Acquire);
    if !cached.is_null() {
        return Some(unsafe { &*cached });
    }
    const O_RDONLY: c_long = 0;
    const O_CLOEXEC: c_long = 0o2000000;
    const AT_FDCWD: c_long = -100;
    const PROT_READ: c_long = 1;
    const MAP_SHARED: c_long = 1;
    const PAGE_BYTES: c_long = 4096;
    const MAX_ERRNO: c_long = 4095;
    unsafe {
        let path = getenv(c"LOCKLAB_CLOCK".as_ptr());
        if path.is_null() {
            return None;
        }
        let file = system_call(syscall::OPENAT, [AT_FDCWD, path as c_long, O_RDONLY | O_CLOEXEC, 0, 0, 0]);
        if file < 0 {
            return None;
        }
        let address = system_call(syscall::MMAP, [0, PAGE_BYTES, PROT_READ, MAP_SHARED, file, 0]);
        system_call(syscall::CLOSE, [file, 0, 0, 0, 0, 0]);
        if (-MAX_ERRNO..0).contains(&address) {
            return None;
        }
        let page = address as *mut ClockPage;
        PAGE.store(page, Ordering::Release);
        Some(&*page)
    }
}

#[cfg(target_arch = "x86_64")]
mod syscall {
    use core::ffi::c_long;
    pub const CLOSE: c_long = 3;
    pub const MMAP: c_long = 9;
    pub const CLOCK_GETTIME: c_long = 228;
    pub const OPENAT: c_long = 257;
}

#[cfg(target_arch = "x86_64")]
unsafe fn system_call(number: c_long, arguments: [c_long; 6]) -> c_long {
    let result;
    let [arg1, arg2, arg3, arg4, arg5, arg6] = arguments;
    unsafe {
        asm!("syscall", inlateout("rax") number => result, in("rdi") arg1, in("rsi") arg2, in("rdx") arg3,
            in("r10") arg4, in("r8") arg5, in("r9") arg6, lateout("rcx") _, lateout("r11") _, options(nostack));
    }
    result
}

#[cfg(target_arch = "aarch64")]
mod syscall {
    use core::ffi::c_long;
    pub const OPENAT: c_long = 56;
    pub const CLOSE: c_long = 57;
    pub const CLOCK_GETTIME: c_long = 113;
    pub const MMAP: c_long = 222;
}

#[cfg(target_arch = "aarch64")]
unsafe fn system_call(number: c_long, arguments: [c_long; 6]) -> c_long {
    let result;
    let [arg1, arg2, arg3, arg4, arg5, arg6] = arguments;
    unsafe {
        asm!("svc 0", in("x8") number, inlateout("x0") arg1 => result, in("x1") arg2, in("x2") arg3, in("x3") arg4,
            in("x4") arg5, in("x5") arg6, options(nostack));
    }
    result
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {}
}
