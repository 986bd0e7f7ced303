//! Rebuilds the binary when the web page changes, and gives it the same stack size on every system.

use std::env;

/// The size of the main thread's stack on Linux and macOS. Windows reserves only 1 MB by default.
const STACK_BYTES: usize = 8 << 20;

fn main() {
    // `rust-embed` does not detect added files by itself.
    println!("cargo::rerun-if-changed=../web/dist");
    // No `cfg` tells the profiles apart, because neither has debug assertions.
    println!("cargo::rustc-env=LOCKLAB_PROFILE={}", env::var("PROFILE").unwrap_or_default());
    let target = |name| env::var(name).unwrap_or_default();
    match (target("CARGO_CFG_TARGET_OS").as_str(), target("CARGO_CFG_TARGET_ENV").as_str()) {
        ("windows", "msvc") => println!("cargo::rustc-link-arg-bins=/STACK:{STACK_BYTES}"),
        ("windows", _) => println!("cargo::rustc-link-arg-bins=-Wl,--stack,{STACK_BYTES}"),
        _ => {}
    }
}
