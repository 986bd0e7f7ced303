//! Non-interactive package installation on Debian.

use xshell::{Shell, cmd};

/// Returns whether this process runs as root on Debian.
pub fn can_install(shell: &Shell) -> bool {
    let release = shell.read_file("/etc/os-release").unwrap_or_default();
    let is_debian = release.lines().any(|line| matches!(line, "ID=debian" | "ID=\"debian\""));
    is_debian && cmd!(shell, "id -u").quiet().read().is_ok_and(|id| id == "0")
}

/// Installs packages, waiting up to five minutes for the dpkg lock.
pub fn install(shell: &Shell, packages: &[&str]) -> anyhow::Result<()> {
    let _frontend = shell.push_env("DEBIAN_FRONTEND", "noninteractive");
    let wait = "DPkg::Lock::Timeout=300";
    // Keep the packages from starting their services: the tests start their own servers.
    let _no_services = shell.push_env("RUNLEVEL", "1");
    cmd!(shell, "apt-get -o {wait} -q update").run()?;
    cmd!(shell, "apt-get -o {wait} -q install -y --no-install-recommends {packages...}").run()?;
    Ok(())
}
