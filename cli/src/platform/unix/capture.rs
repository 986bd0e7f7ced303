//! Captures Redis traffic for `locklab audit`. Warns that `MONITOR` slows the server, and says if a capture ends early.

use std::path::Path;
use std::time::Duration;

use locklab_core::i18n::Language;
use locklab_core::time::Span;
use locklab_core::tr;
use locklab_live_driver::{CaptureEnd, LogSink};

use super::external::external_redis;
use crate::error::CliError;
use crate::execution::interrupt::Interrupt;
use crate::input::external::ExternalArgs;
use crate::output::note::note;
use crate::platform::EarlyEnd;

/// Passes the `MONITOR` output of an external Redis to `sink`, up to the `limits` on duration and bytes.
///
/// An error during the capture is an [`EarlyEnd`], so that the partial log can still be audited.
pub fn capture(
    args: &ExternalArgs,
    limits: (Duration, u64),
    sink: LogSink<'_>,
    language: Language,
) -> Result<Option<EarlyEnd>, CliError> {
    if args.redis.len() > 1 {
        return Err(CliError::input(tr!("an audit reads one deployment, but --redis was given more than once"))
            .hint(tr!("for a quorum lock, audit one of its nodes")));
    }
    let redis = external_redis(args)?.expect("clap requires a source");
    let (max_duration, _) = limits;
    let duration = Span::from_millis(max_duration.as_millis() as u64);
    note(
        &tr!("MONITOR slows a busy server. Capturing for {duration}; press Ctrl-C to stop sooner.", duration),
        language,
    );
    let interrupt = Interrupt::install();
    let cause = match locklab_live_driver::capture(&redis, limits, &|| interrupt.is_requested(), sink)? {
        CaptureEnd::Done => return Ok(None),
        CaptureEnd::Failed(error) => {
            let cause = tr!("the connection to the server failed");
            return Ok(Some(EarlyEnd { cause, error: Some(error.into()) }));
        }
        CaptureEnd::TooLarge => tr!("the capture ended early, at the limit of --max-mb"),
        CaptureEnd::Behind => tr!("the capture ended early, because it could not keep up with the server"),
    };
    note(&cause, language);
    Ok(Some(EarlyEnd { cause, error: None }))
}

/// Runs a program against a temporary Redis and passes its Redis commands to `sink`. Fails if it sent none.
pub fn capture_program(
    command: &str,
    binary: Option<&Path>,
    sink: LogSink<'_>,
    language: Language,
) -> Result<Option<EarlyEnd>, CliError> {
    let mut is_empty = true;
    let interrupt = Interrupt::install();
    let failure =
        locklab_live_driver::capture_program(command, binary, &|| interrupt.is_requested(), &mut |server, line| {
            is_empty = false;
            sink(server, line);
        })?;
    let early_end = if interrupt.is_requested() {
        Some(EarlyEnd { cause: tr!("the program was interrupted"), error: None })
    } else {
        let error = CliError::input(tr!("the program failed, so the audit may have missed some of its locks"));
        failure.map(|status| EarlyEnd { cause: tr!("the program failed ({status})", status), error: Some(error) })
    };
    if let Some(EarlyEnd { cause, .. }) = &early_end {
        note(cause, language);
    }
    if is_empty {
        return Err(CliError::input(tr!("the program sent no command to the temporary Redis"))
            .hint(tr!("make it connect to the URL in the environment variable REDIS_URL")));
    }
    Ok(early_end)
}
