//! What is inside the program beside its code: the virtual clock, and the page.

use std::env;
use std::fs;
use std::path::Path;

/// Where `cargo xtask web` puts the page. The folder is always there, so that cargo can watch it.
const PAGE: &str = "../web/dist";

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    embed_page();
}

/// Writes the list of the page's files, each with its bytes. It is empty if the page has not been built: the program then
/// names the command that does.
fn embed_page() {
    println!("cargo::rerun-if-changed={PAGE}");
    let folder = Path::new(&env::var("CARGO_MANIFEST_DIR").expect("cargo names the package's folder")).join(PAGE);
    let entries = fs::read_dir(&folder).into_iter().flatten().flatten();
    let mut files: Vec<_> = entries.filter(|entry| entry.path().is_file()).map(|entry| entry.file_name()).collect();
    files.retain(|name| name != ".gitignore");
    files.sort();
    let mut list = String::from("pub const FILES: &[(&str, &[u8])] = &[\n");
    for name in files {
        let name = name.to_str().expect("the page's files have plain names");
        let path = folder.join(name);
        list.push_str(&format!("    ({name:?}, include_bytes!({:?})),\n", path.display().to_string()));
    }
    list.push_str("];\n");
    let place = Path::new(&env::var("OUT_DIR").expect("cargo names a folder for what is generated")).join("page.rs");
    fs::write(place, list).expect("cargo's folder can be written to");
}
