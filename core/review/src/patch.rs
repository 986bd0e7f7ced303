//! Stock edits for the common mistakes in a lock definition.
//!
//! An edit is only a guess, for a lock in one string key. [`fix`](super::fix) reviews the result before it is shown.

use locklab_explain::CauseKind;
use locklab_history::Phase;

use super::source::{LockEntry, Source, StockScript};

const RELEASE_SCRIPT: StockScript = StockScript {
    name: "release_if_owner",
    lua: "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('DEL', KEYS[1]) or 0",
};
const RENEW_SCRIPT: StockScript = StockScript {
    name: "renew_if_owner",
    lua: "return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('PEXPIRE', KEYS[1], ARGV[2]) or 0",
};
const RENEW_HEADER: &str = "renew every {ttl}/3:";
const VALIDITY_CHECK: &str = "if {elapsed_ms} >= {ttl_ms}: release then refused";

/// Returns the edits of `text` that may remove a finding at `lines`, smallest first.
pub(super) fn candidates(text: &str, kind: CauseKind, operation: Phase, lines: &[u16]) -> Vec<String> {
    let mut texts = Vec::new();
    for mut edited in edits(&Source::new(text), kind, operation, lines) {
        edited.remove_unused_scripts();
        edited.add_called_scripts(&[RELEASE_SCRIPT, RENEW_SCRIPT]);
        texts.push(edited.text());
    }
    texts.dedup();
    if text.contains("\r\n") {
        for edited in &mut texts {
            *edited = edited.replace('\n', "\r\n");
        }
    }
    texts.retain(|edited| edited.trim_end() != text.trim_end());
    texts
}

/// Returns the stock edits for a kind of finding that apply to `original`.
fn edits(original: &Source, kind: CauseKind, operation: Phase, lines: &[u16]) -> Vec<Source> {
    let with_token = original.with_token();
    let Some(entry) = with_token.lock_entry() else { return Vec::new() };
    let attempts = match kind {
        CauseKind::SharedToken => vec![Some(with_token)],
        CauseKind::NoValidityCheck => vec![original.append("acquire", VALIDITY_CHECK)],
        CauseKind::LongWork => vec![with_renewal(&with_token, operation, &entry)],
        CauseKind::IneffectiveRenewal | CauseKind::RenewalNotRetried | CauseKind::RenewedAfterRelease => {
            vec![original.with_renewal_header(RENEW_HEADER), with_renewal(&with_token, operation, &entry)]
        }
        CauseKind::TokenOrder | CauseKind::NoTimeout | CauseKind::FailedNode | CauseKind::SilentNode => Vec::new(),
        _ => vec![replace_lines(&with_token, operation, &entry, lines), replace_all(&with_token, operation, &entry)],
    };
    attempts.into_iter().flatten().collect()
}

/// Sets the renewal interval to a third of the TTL, and replaces an operation with its correct command.
fn with_renewal(source: &Source, operation: Phase, entry: &LockEntry) -> Option<Source> {
    replace_all(&source.with_renewal_header(RENEW_HEADER)?, operation, entry)
}

/// Replaces the lines of an operation that have these numbers with its correct command.
fn replace_lines(source: &Source, operation: Phase, entry: &LockEntry, numbers: &[u16]) -> Option<Source> {
    let command = correct_command(operation, entry);
    source.replace(section(operation), &entry.key, &command, |index| {
        let line_number = index + 1;
        numbers.iter().any(|number| usize::from(*number) == line_number)
    })
}

/// Replaces all lines of an operation with its correct command.
fn replace_all(source: &Source, operation: Phase, entry: &LockEntry) -> Option<Source> {
    source.replace(section(operation), &entry.key, &correct_command(operation, entry), |_| true)
}

fn section(operation: Phase) -> &'static str {
    match operation {
        Phase::Release => "release",
        Phase::Renew => "renew",
        Phase::Acquire | Phase::Check | Phase::Resource => "acquire",
    }
}

/// Returns the one command that performs an operation atomically.
fn correct_command(operation: Phase, LockEntry { key, value }: &LockEntry) -> String {
    match operation {
        Phase::Release => format!("EVAL @{} 1 {key} {value} -> 1: next, 0: lost", RELEASE_SCRIPT.name),
        Phase::Renew => format!("EVAL @{} 1 {key} {value} {{ttl_ms}} -> 1: next, 0: lost", RENEW_SCRIPT.name),
        Phase::Acquire | Phase::Check | Phase::Resource => {
            format!("SET {key} {value} NX PX {{ttl_ms}} -> OK: next, nil: retry")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release_edits(release: &str) -> Vec<String> {
        let text = format!(
            "acquire:\r\n SET {{key}} {{token}} NX PX {{ttl_ms}} -> OK: next, nil: retry\r\nrelease:\r\n{release}"
        );
        candidates(&text, CauseKind::CheckThenAct, Phase::Release, &[4, 6])
    }

    #[test]
    fn an_edit_keeps_comments_line_endings_and_unrelated_commands() {
        let edits =
            release_edits(" GET {key} -> {token}: next, *: lost # who\r\n INCR released\r\n DEL {key} # bye\r\n");
        assert_eq!(edits.len(), 1);
        assert!(edits[0].contains("0: lost # who\r\n INCR released\r\n # bye\r\n"), "{}", edits[0]);
    }

    #[test]
    fn a_command_that_also_changes_another_key_is_not_replaced() {
        assert_eq!(release_edits(" DEL {key} {key}:meta\r\n"), Vec::<String>::new());
    }
}
