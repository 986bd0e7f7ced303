//! `locklab doctor`: checks which servers are installed for live runs.

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::live::{self, Capabilities, LiveError};
use crate::output::Output;
use crate::output::document::Document;
use crate::output::terminal::{DIM, ERROR, SUCCESS};

/// Prints the status of each server, with an install command for missing ones. Missing servers are not an error.
pub fn doctor(language: Language) -> Result<Exit, CliError> {
    let Capabilities { redis, virtual_clock, etcd, zookeeper, sqlite, postgresql, pgbouncer } = live::probe();
    let mut doc = Document::new(language);

    doc.heading(&tr!("Simulation", "模拟运行"));
    status(&mut doc, "locklab run", Ok(tr!("no server required", "无需服务器")), None);

    doc.heading(&tr!("Live runs with Redis (--live)", "Redis 真实运行（--live）"));
    let redis = redis.map(|(path, version)| Text::same(format!("{version}, {}", path.display())));
    status(&mut doc, "redis-server", redis, Some("redis-server"));
    let clock = virtual_clock.map(|()| tr!("supported, with millisecond precision", "支持，精确到毫秒"));
    status(&mut doc, "--clock virtual", clock, None);

    doc.heading(&tr!("Live runs with other servers (optional)", "其他服务器的真实运行（可选）"));
    let wall_clock = |version: String| tr!("{version}, wall clock only", "{version}，仅支持真实时钟", version);
    status(&mut doc, "etcd", etcd.map(wall_clock), None);
    status(&mut doc, "ZooKeeper", zookeeper.map(wall_clock), None);
    status(&mut doc, "SQLite", Ok(tr!("{sqlite}, built in", "{sqlite}，已内置", sqlite)), None);
    status(&mut doc, "PostgreSQL", postgresql.map(|path| Text::same(path.display().to_string())), Some("postgresql"));
    status(&mut doc, "PgBouncer", pgbouncer.map(Text::same), None);
    for name in ["Kubernetes", "Consul"] {
        row(&mut doc, &format!("{DIM}-{DIM:#}"), name, &tr!("simulation only", "仅支持模拟"));
    }

    Output::stdout().write(&doc.finish())?;
    Ok(Exit::Success)
}

/// Adds the result of one probe. `package` is the Debian package to suggest if the error does not name one.
fn status(doc: &mut Document, name: &str, probe: Result<Text, LiveError>, package: Option<&str>) {
    let (problem, packages) = match probe {
        Ok(details) => return row(doc, &format!("{SUCCESS}✓{SUCCESS:#}"), name, &details),
        Err(LiveError::NotInstalled { packages, .. }) => (tr!("not installed", "未安装"), Some(packages)),
        Err(error) => (error.message(), package),
    };
    row(doc, &format!("{ERROR}✗{ERROR:#}"), name, &problem);
    if let Some(packages) = packages {
        row(doc, " ", "", &Text::same(format!("Debian/Ubuntu: apt-get install {packages}")));
    }
}

fn row(doc: &mut Document, mark: &str, name: &str, details: &Text) {
    doc.line(&format!("  {mark} {name:<16} {}", doc.localize(details)));
}
