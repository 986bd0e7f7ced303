//! `locklab audit`: finds, measures and checks the locks in real Redis traffic.

mod args;
pub use args::AuditArgs;
mod drafts;

use std::time::Duration;

use locklab_core::audit::{Audit, AuditVerdict};
use locklab_core::i18n::Language;
use locklab_core::time::Span;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::input::kind::ArgumentKind;
use crate::output::data;
use crate::output::format::Format;
use crate::platform::EarlyEnd;
use crate::{input, platform};

const DEFAULT_DURATION: Span = Span::from_secs(60);
const DEFAULT_MAX_MB: u32 = 1_000;

/// Audits the traffic and writes the report to each output.
pub fn audit(args: &AuditArgs, language: Language) -> Result<Exit, CliError> {
    let destinations = args.output.destinations(Format::DOCUMENT, language)?;
    if let Some(file) = &args.file {
        input::argument::require(file, ArgumentKind::MonitorLog)?;
    }
    if let Some(dir) = &args.draft {
        drafts::prepare(dir)?;
    }

    let mut audit = Audit::new(&args.keys).accepting(&args.accept)?;
    let mut sink = |server_index, bytes: &[u8]| audit.push(server_index, bytes);
    let early_end = if let Some(file) = &args.file {
        input::stream(file, &mut |bytes| sink(/* server_index */ 0, bytes))?;
        None
    } else if let Some(command) = &args.app {
        // The program's own output goes to the terminal.
        let _screen = crate::output::idle_timer::ScreenUse::begin();
        platform::capture_program(command, args.server_binary.as_deref(), &mut sink, language)?
    } else {
        let duration = Duration::from_micros(args.duration.unwrap_or(DEFAULT_DURATION).micros());
        let max_bytes = u64::from(args.max_mb.unwrap_or(DEFAULT_MAX_MB)) * 1_000_000;
        platform::capture(&args.external, (duration, max_bytes), &mut sink, language)?
    };
    let mut capture_error = None;
    if let Some(EarlyEnd { cause, error }) = early_end {
        audit.cut_short(cause);
        capture_error = error;
    }
    // If the capture broke off, that is the likely cause of any error here.
    let report = audit.finish().map_err(|error| capture_error.take().unwrap_or(error.into()))?;

    for destination in &destinations {
        destination.write(&match destination.format {
            Format::Json => data::json(&report),
            _ => destination.render(&report.document(destination.extent)),
        })?;
    }
    if let Some(dir) = &args.draft {
        drafts::write(&report, dir, language)?;
    }
    match (report.verdict, capture_error) {
        (AuditVerdict::Defects, _) => Ok(Exit::Failure),
        (_, Some(error)) => Err(error),
        (AuditVerdict::NotUnderstood, None) => Err(CliError::input(tr!(
            "a lock was not understood; review it with locklab review --exec, or select the others with --key"
        ))),
        (AuditVerdict::UnknownClients, None) => Err(CliError::input(tr!(
            "the log cannot tell the clients of a Unix socket apart; capture over TCP, or select other locks with --key"
        ))),
        (AuditVerdict::Incomplete, None) => Ok(Exit::NoResult),
        (AuditVerdict::NoDefect, None) => Ok(Exit::Success),
    }
}
