//! Installs programs from conda-forge that Debian lacks, or has in an older version.

use std::path::PathBuf;

use anyhow::Context;
use xshell::{Shell, cmd};

use super::probe::succeeds;
use crate::workspace;

/// Returns whether the package's program, which has the same name, is installed.
pub fn is_installed(package: &str) -> bool {
    prefix(package).is_ok_and(|prefix| prefix.join("bin").join(package).is_file())
}

/// Installs a package into an environment of its own.
pub fn install(shell: &Shell, package: &str, version: &str) -> anyhow::Result<()> {
    let tool = ["micromamba", "mamba", "conda"].into_iter().find(|tool| succeeds(cmd!(shell, "{tool} --version")));
    let tool = tool.with_context(|| {
        format!("{package} {version} comes from conda-forge\nhint: install micromamba (https://mamba.readthedocs.io)")
    })?;
    let prefix = prefix(package)?;
    Ok(cmd!(shell, "{tool} create -q -y -p {prefix} --override-channels -c conda-forge {package}={version}").run()?)
}

fn prefix(package: &str) -> anyhow::Result<PathBuf> {
    Ok(workspace::target()?.join("servers").join(package))
}
