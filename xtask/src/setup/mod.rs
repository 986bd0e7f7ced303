//! Installs the tools and servers that a task requires.
//!
//! Toolchain components are added with rustup. System packages are installed only when running as root on Debian;
//! elsewhere the error lists the missing packages.

mod conda;
mod debian;
mod probe;
mod requirement;

use anyhow::{Context, ensure};
use xshell::{Shell, cmd};

pub use requirement::{BROWSER, LINTERS, SERVERS, WASM_TARGET, WEBKIT, WINDOWS_TARGET};
use requirement::{Requirement, Source};

/// Installs the missing requirements, or fails with instructions for installing them.
pub fn ensure_installed(shell: &Shell, requirements: &[Requirement]) -> anyhow::Result<()> {
    let missing = || requirements.iter().filter(|requirement| !(requirement.is_installed)(shell));
    let mut packages = Vec::new();
    for requirement in missing() {
        match requirement.source {
            Source::Rustup { kind, name } => cmd!(shell, "rustup {kind} add {name}")
                .run()
                .with_context(|| format!("failed to install {}", requirement.name))?,
            Source::Conda { package, version } => conda::install(shell, package, version)?,
            Source::Debian(names) => packages.extend(names),
        }
    }
    if !packages.is_empty() && debian::can_install(shell) {
        debian::install(shell, &packages)?;
    }
    let names: Vec<&str> = missing().map(|requirement| requirement.name).collect();
    ensure!(
        names.is_empty(),
        "not installed: {}\nhint: on Debian, run `apt install --no-install-recommends {}`",
        names.join(", "),
        packages.join(" ")
    );
    Ok(())
}
