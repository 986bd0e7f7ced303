//! Rebuilds the binary when the web page changes. `rust-embed` does not detect added files by itself.

fn main() {
    println!("cargo::rerun-if-changed=../web/dist");
}
