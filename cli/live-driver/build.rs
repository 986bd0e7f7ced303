//! Compiles the clock shim that live runs preload into servers.
//!
//! The shim needs Linux on x86-64 or aarch64. On other targets, live runs can only use the wall clock.
//! A compile error is only a warning here, because simulation does not need the shim. A unit test fails instead.

use std::env;
use std::path::Path;
use std::process::Command;

const SOURCE: &str = "src/clock/vclock.rs";

fn main() {
    println!("cargo::rerun-if-changed={SOURCE}");
    println!("cargo::rustc-check-cfg=cfg(virtual_clock, shim_supported)");
    let variable = |name: &str| env::var(name).unwrap_or_default();
    let supported = variable("CARGO_CFG_TARGET_OS") == "linux"
        && ["x86_64", "aarch64"].contains(&variable("CARGO_CFG_TARGET_ARCH").as_str());
    if !supported {
        return;
    }
    println!("cargo::rustc-cfg=shim_supported");
    let library = Path::new(&variable("OUT_DIR")).join("libvclock.so");
    let mut compiler = Command::new(variable("RUSTC"));
    compiler.args(["--edition=2024", "--crate-type=cdylib", "--crate-name=vclock", "-Copt-level=2", "-Cpanic=abort"]);
    compiler.args(["-Cstrip=symbols", "-o"]).arg(&library).arg(SOURCE);
    if variable("TARGET") != variable("HOST") {
        compiler.args(["--target", &variable("TARGET")]);
    }
    // A release is linked for an older glibc than the host's, and the shim must load there too.
    if let Ok(linker) = env::var("RUSTC_LINKER") {
        compiler.arg(format!("-Clinker={linker}"));
    }
    match compiler.output() {
        Ok(output) if output.status.success() => println!("cargo::rustc-cfg=virtual_clock"),
        Ok(output) => {
            println!("cargo::warning=no virtual clock: {}", String::from_utf8_lossy(&output.stderr).replace('\n', " "))
        }
        Err(error) => println!("cargo::warning=no virtual clock: {error}"),
    }
}
