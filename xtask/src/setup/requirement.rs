//! The external tools and servers that tasks require, and how to detect each one.

use std::path::Path;

use xshell::{Shell, cmd};

use super::conda;
use super::probe::succeeds;

/// A tool or server that must be installed.
pub struct Requirement {
    /// The name shown in error messages, with the minimum version if there is one.
    pub name: &'static str,
    pub source: Source,
    pub is_installed: fn(&Shell) -> bool,
}

/// How a requirement is installed.
pub enum Source {
    /// With `rustup <kind> add <name>`.
    Rustup { kind: &'static str, name: &'static str },
    /// From these Debian packages.
    Debian(&'static [&'static str]),
    /// From conda-forge, into `target/servers/<package>`.
    Conda { package: &'static str, version: &'static str },
}

/// Required to build the web page.
pub const WASM_TARGET: &[Requirement] = &[Requirement {
    name: "the wasm32-unknown-unknown target",
    source: Source::Rustup { kind: "target", name: "wasm32-unknown-unknown" },
    is_installed: |shell| has_target(shell, "wasm32-unknown-unknown"),
}];

/// Required by the `windows` suite.
pub const WINDOWS_TARGET: &[Requirement] = &[
    Requirement {
        name: "the x86_64-pc-windows-gnu target",
        source: Source::Rustup { kind: "target", name: "x86_64-pc-windows-gnu" },
        is_installed: |shell| has_target(shell, "x86_64-pc-windows-gnu"),
    },
    Requirement {
        name: "the MinGW-w64 C compiler",
        source: Source::Debian(&["gcc-mingw-w64-x86-64-win32"]),
        is_installed: |shell| succeeds(cmd!(shell, "x86_64-w64-mingw32-gcc --version")),
    },
];

/// Required by the `lint` suite.
pub const LINTERS: &[Requirement] = &[
    Requirement {
        name: "rustfmt",
        source: Source::Rustup { kind: "component", name: "rustfmt" },
        is_installed: |shell| succeeds(cmd!(shell, "cargo fmt --version")),
    },
    Requirement {
        name: "clippy",
        source: Source::Rustup { kind: "component", name: "clippy" },
        is_installed: |shell| succeeds(cmd!(shell, "cargo clippy --version")),
    },
];

/// Required by the `live` suite.
pub const SERVERS: &[Requirement] = &[
    Requirement {
        name: "openssl",
        source: Source::Debian(&["openssl"]),
        is_installed: |shell| succeeds(cmd!(shell, "openssl version")),
    },
    Requirement {
        name: "Python 3",
        source: Source::Debian(&["python3"]),
        is_installed: |shell| succeeds(cmd!(shell, "python3 --version")),
    },
    Requirement {
        name: "SQLAlchemy 1.4+ and psycopg2 (for /usr/bin/python3)",
        source: Source::Debian(&["python3-sqlalchemy", "python3-psycopg2"]),
        is_installed: |shell| succeeds(cmd!(shell, "/usr/bin/python3 -c 'import sqlalchemy, psycopg2'")),
    },
    Requirement {
        name: "redis-server 7.0+",
        source: Source::Debian(&["redis-server"]),
        is_installed: |shell| succeeds(cmd!(shell, "redis-server --version")),
    },
    Requirement {
        name: "Redis 8",
        source: Source::Conda { package: "redis-server", version: "8.8" },
        is_installed: |_| conda::is_installed("redis-server"),
    },
    Requirement {
        name: "Valkey",
        source: Source::Conda { package: "valkey-server", version: "9.1" },
        is_installed: |_| conda::is_installed("valkey-server"),
    },
    Requirement {
        name: "etcd 3.4+",
        source: Source::Debian(&["etcd-server"]),
        is_installed: |shell| succeeds(cmd!(shell, "etcd --version")),
    },
    Requirement {
        name: "Java and ZooKeeper 3.5+ (in /usr/share/java)",
        source: Source::Debian(&["zookeeper"]),
        is_installed: |shell| {
            succeeds(cmd!(shell, "java -version")) && shell.path_exists("/usr/share/java/zookeeper.jar")
        },
    },
    Requirement {
        name: "PostgreSQL 15+ (in /usr/lib/postgresql)",
        source: Source::Debian(&["postgresql"]),
        is_installed: |shell| {
            let versions = shell.read_dir("/usr/lib/postgresql").unwrap_or_default();
            versions.iter().any(|version| version.join("bin/postgres").is_file())
        },
    },
    Requirement {
        name: "MariaDB",
        source: Source::Debian(&["mariadb-server-core", "mariadb-client-core"]),
        is_installed: |shell| {
            succeeds(cmd!(shell, "/usr/sbin/mariadbd --version")) && succeeds(cmd!(shell, "mariadb --version"))
        },
    },
    Requirement {
        name: "pgbouncer",
        source: Source::Debian(&["pgbouncer"]),
        // `/usr/sbin` is not on every user's PATH.
        is_installed: |shell| shell.path_exists("/usr/sbin/pgbouncer") || succeeds(cmd!(shell, "pgbouncer --version")),
    },
];

/// Required by the `browser` suite.
pub const BROWSER: &[Requirement] = &[
    Requirement {
        name: "chromium",
        source: Source::Debian(&["chromium", "chromium-headless-shell"]),
        is_installed: |shell| succeeds(cmd!(shell, "chromium --version")),
    },
    Requirement {
        name: "chromedriver",
        source: Source::Debian(&["chromium-driver"]),
        is_installed: |shell| succeeds(cmd!(shell, "chromedriver --version")),
    },
    Requirement {
        name: "Firefox",
        source: Source::Debian(&["firefox-esr"]),
        is_installed: |shell| succeeds(cmd!(shell, "firefox --version")),
    },
    Requirement {
        name: "geckodriver",
        source: Source::Conda { package: "geckodriver", version: "0.37" },
        is_installed: |_| conda::is_installed("geckodriver"),
    },
    Requirement {
        name: "a Chinese font",
        source: Source::Debian(&["fontconfig", "fonts-wqy-microhei"]),
        // Other operating systems include one.
        is_installed: |shell| {
            !cfg!(target_os = "linux") || cmd!(shell, "fc-list :lang=zh").read().is_ok_and(|fonts| !fonts.is_empty())
        },
    },
];

/// Required by the `engines` suite, in addition to [`BROWSER`].
pub const WEBKIT: &[Requirement] = &[
    Requirement {
        name: "WebKitWebDriver",
        source: Source::Debian(&["webkit2gtk-driver"]),
        is_installed: |shell| succeeds(cmd!(shell, "WebKitWebDriver --help")),
    },
    Requirement {
        name: "Xvfb",
        source: Source::Debian(&["xvfb"]),
        is_installed: |shell| succeeds(cmd!(shell, "Xvfb -help")),
    },
];

fn has_target(shell: &Shell, target: &str) -> bool {
    let directory = cmd!(shell, "rustc --print target-libdir --target {target}").read();
    directory.is_ok_and(|directory| Path::new(&directory).is_dir())
}
