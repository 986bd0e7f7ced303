//! `cargo xtask install` and `cargo xtask dist`. Both build the page first, because the binary embeds it.

use std::env::consts::{ARCH, EXE_SUFFIX, OS};
use std::path::{Path, PathBuf};

use xshell::{Shell, cmd};

use crate::{web, workspace};

/// Each shell and the file name that it expects.
const COMPLETIONS: [(&str, &str); 4] =
    [("bash", "locklab.bash"), ("zsh", "_locklab"), ("fish", "locklab.fish"), ("powershell", "_locklab.ps1")];

/// Installs `locklab` into Cargo's `bin` directory.
pub fn install(shell: &Shell) -> anyhow::Result<()> {
    web::build(shell)?;
    Ok(cmd!(shell, "cargo install --locked --path cli").run()?)
}

/// Writes `locklab-VERSION-ARCH-OS` and `locklab-VERSION-site` to `target/dist`, as directories and `.tar.gz` files,
/// and the page as `locklab-VERSION.html`.
pub fn build(shell: &Shell) -> anyhow::Result<()> {
    web::build(shell)?;
    cmd!(shell, "cargo build --release --locked --package locklab").run()?;
    let output = workspace::target()?.join("dist");
    shell.remove_path(&output)?;
    let version = env!("CARGO_PKG_VERSION");
    let (program, site) = (format!("locklab-{version}-{ARCH}-{OS}"), format!("locklab-{version}-site"));
    copy_program(shell, &shell.create_dir(output.join(&program))?)?;
    let site_directory = shell.create_dir(output.join(&site))?;
    let is_published = |file: &&PathBuf| file.extension().is_some() && !web::is_compressed_copy(file);
    for file in shell.read_dir("web/dist")?.iter().filter(is_published) {
        shell.copy_file(file, &site_directory)?;
    }
    shell.copy_file(site_directory.join(web::SINGLE_FILE), output.join(format!("locklab-{version}.html")))?;
    let third_party = third_party_licenses(shell)?;
    for name in [program, site] {
        let (directory, archive) = (output.join(&name), output.join(format!("{name}.tar.gz")));
        shell.copy_file("LICENSE-APACHE", &directory)?;
        shell.copy_file("LICENSE-MIT", &directory)?;
        shell.write_file(directory.join("LICENSE-THIRD-PARTY"), &third_party)?;
        // GNU tar would take the drive letter of an absolute Windows path for a host name.
        let _directory = shell.push_dir(&output);
        cmd!(shell, "tar -czf {name}.tar.gz {name}").quiet().run()?;
        println!("Built {}", archive.display());
    }
    Ok(())
}

fn copy_program(shell: &Shell, directory: &Path) -> anyhow::Result<()> {
    let binary = workspace::target()?.join(format!("release/locklab{EXE_SUFFIX}"));
    for file in [&binary, Path::new("README.md"), Path::new("README.zh.md"), Path::new("CHANGELOG.md")] {
        shell.copy_file(file, directory)?;
    }
    for (kind, file) in COMPLETIONS {
        let script = cmd!(shell, "{binary} completions {kind}").read()?;
        shell.write_file(directory.join("completions").join(file), script + "\n")?;
    }
    Ok(())
}

/// Returns the license expression and the license files of every crate that the binary or the page depends on.
fn third_party_licenses(shell: &Shell) -> anyhow::Result<String> {
    let vendor = shell.create_temp_dir()?;
    let vendor = vendor.path();
    cmd!(shell, "cargo vendor --quiet --locked --versioned-dirs {vendor}").ignore_stdout().run()?;
    let tree =
        cmd!(shell, "cargo tree -p locklab -p locklab-web --target all --edges normal,no-proc-macro --prefix none")
            .args(["--format", "{p} {l}"])
            .read()?;
    let mut crates: Vec<&str> = tree.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    crates.sort_unstable();
    crates.dedup();
    let mut text = String::new();
    for line in crates.into_iter().filter(|line| !line.starts_with("locklab")) {
        let [name, version, ..] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
        text += &format!("==== {line}\n\n");
        for file in shell.read_dir(vendor.join(format!("{name}-{}", version.trim_start_matches('v'))))? {
            let name = file.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
            if file.is_file() && ["LICEN", "COPY", "NOTICE"].iter().any(|prefix| name.starts_with(prefix)) {
                text += &String::from_utf8_lossy(&shell.read_binary_file(file)?);
                text.push('\n');
            }
        }
    }
    Ok(text)
}
