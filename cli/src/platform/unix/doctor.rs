//! `locklab doctor`: checks which servers are installed for live runs, or inspects external Redis deployments.
//!
//! A [`Diagnosis`] has the settings (`facts`) of one deployment and its [`Risk`]s, the ways in which a lock can fail on
//! it. A risk is `unchecked` if it depends on a setting that the server does not reveal.

use std::collections::BTreeSet;

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Inline, TextTone};
use locklab_live_driver::{Capabilities, Diagnosis, LiveError, LiveErrorKind, Risk, probe};

use super::external::external_redis;
use crate::error::{CliError, Exit};
use crate::input::external::ExternalArgs;
use crate::output::terminal;

/// Prints the report. Missing servers and risks are not errors, but an unreachable deployment is.
pub fn doctor(args: &ExternalArgs, language: Language) -> Result<Exit, CliError> {
    let mut doc = Document::default();
    match external_redis(args)? {
        Some(redis) => deployments(&mut doc, &redis.diagnose()?),
        None => installed_servers(&mut doc),
    }
    terminal::print(&doc, language)
}

/// Adds each deployment. The nodes of a Redlock are usually alike, so a repeat is reduced to one line.
fn deployments(doc: &mut Document, diagnoses: &[Diagnosis]) {
    for (index, diagnosis) in diagnoses.iter().enumerate() {
        match diagnoses[..index].iter().find(|earlier| is_alike(earlier, diagnosis)) {
            Some(first) => {
                doc.paragraph(tr!("{server}: the same as {first}", server = diagnosis.server, first = first.server))
            }
            None => {
                deployment(doc, diagnosis);
                doc.gap();
            }
        }
    }
    // A risk is identified by the scenario that demonstrates it, and counts once even if several deployments have it.
    let count = |risks: fn(&Diagnosis) -> &Vec<Risk>| {
        diagnoses.iter().flat_map(risks).map(|risk| &risk.scenario).collect::<BTreeSet<_>>().len() as u64
    };
    let found = tr!("{n} risk found" | "{n} risks found", n = count(|diagnosis| &diagnosis.risks));
    doc.conclude(TextTone::Warning.text(match count(|diagnosis| &diagnosis.unchecked) {
        0 => found,
        unchecked => tr!("{found}, and {unchecked} could not be checked", found, unchecked),
    }));
}

/// Returns whether two deployments have the same settings, from which the same risks follow.
fn is_alike(first: &Diagnosis, second: &Diagnosis) -> bool {
    first.facts == second.facts && first.risks == second.risks && first.unchecked == second.unchecked
}

fn deployment(doc: &mut Document, diagnosis: &Diagnosis) {
    doc.section(&diagnosis.server, |doc| {
        for (label, values) in &diagnosis.facts {
            doc.field_with(label, |doc| values.iter().for_each(|value| doc.paragraph(value)));
        }
    });
    let heading = tr!("Risks, each with a simulation that demonstrates it");
    doc.section(heading, |doc| risks(doc, &diagnosis.risks));
    doc.section(tr!("Could not be checked"), |doc| {
        if !diagnosis.forbidden.is_empty() {
            doc.paragraph(tr!(
                "The server restricts {commands}. Look up the settings marked \"not visible\" in its configuration or \
                 your provider's console.",
                commands = Text::list(&diagnosis.forbidden)
            ));
        }
        risks(doc, &diagnosis.unchecked);
    });
}

fn risks(doc: &mut Document, risks: &[Risk]) {
    for Risk { description, scenario } in risks {
        doc.bullet(|doc| {
            doc.paragraph(description);
            doc.code(&format!("locklab run {scenario}"));
        });
    }
}

/// Adds the status of each server, with an install command for missing ones.
fn installed_servers(doc: &mut Document) {
    let Capabilities { redis, virtual_clock, etcd, zookeeper, postgresql, pgbouncer } = probe();

    doc.conclude(match (&redis, &virtual_clock) {
        (Ok(_), Ok(())) => TextTone::Success.text(tr!("Ready for simulated runs and for live runs with Redis")),
        (Ok(_), Err(_)) => TextTone::Warning.text(tr!("Ready for simulated runs, and for live runs with --clock wall")),
        (Err(_), _) => TextTone::Warning.text(tr!("Ready for simulated runs. Live runs with Redis need redis-server")),
    });

    doc.heading(tr!("Simulation"));
    status(doc, "locklab run", Ok(tr!("no server required")), None);

    doc.heading(tr!("Live runs with Redis (--live)"));
    let redis = redis.map(|(path, version)| Text::same(format!("{version}, {}", path.display())));
    status(doc, "redis-server", redis, Some("redis-server"));
    let clock = virtual_clock.map(|()| tr!("supported, with millisecond precision"));
    status(doc, "--clock virtual", clock, None);

    doc.heading(tr!("Live runs with other servers (optional)"));
    let wall_clock = |version: String| tr!("{version}, wall clock only", version);
    status(doc, "etcd", etcd.map(wall_clock), None);
    status(doc, "ZooKeeper", zookeeper.map(wall_clock), None);
    status(doc, "PostgreSQL", postgresql.map(|path| Text::same(path.display().to_string())), Some("postgresql"));
    status(doc, "PgBouncer", pgbouncer.map(Text::same), None);
    row(doc, TextTone::Muted.text("-"), "Kubernetes", &tr!("simulation only"));
}

/// Adds the result of one probe. `package` is the Debian package to suggest if the error does not name one.
fn status(doc: &mut Document, name: &str, probe: Result<Text, LiveError>, package: Option<&str>) {
    let (problem, packages) = match probe {
        Ok(details) => return row(doc, TextTone::Success.text("✓"), name, &details),
        Err(LiveError { kind: LiveErrorKind::NotInstalled { packages }, .. }) => (tr!("not installed"), Some(packages)),
        Err(error) => (error.message, package),
    };
    row(doc, TextTone::Error.text("✗"), name, &problem);
    if let Some(packages) = packages {
        row(doc, " ".into(), "", &Text::same(format!("Debian/Ubuntu: apt-get install {packages}")));
    }
}

fn row(doc: &mut Document, mark: Inline, name: &str, details: &Text) {
    doc.line(Inline::from("  ") + mark + format!(" {name:<16} ") + details);
}
