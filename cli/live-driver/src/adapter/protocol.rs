//! The JSON lines that an adapter reads and prints. See `docs/review.md`.

use locklab_core::lock_review::OptionalCalls;
use locklab_core::time::Span;
use serde_json::{Value, json};

/// The number of characters that are kept of an error or an invalid line.
const MAX_CHARS: usize = 200;

/// A line from an adapter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdapterMessage {
    /// The adapter has started, and declares these calls.
    Ready(OptionalCalls),
    Answer(CallResult),
    /// The lock reports that it is no longer held.
    Lost,
}

/// The result of a call. `fence` is the fencing token, if the lock issues one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CallResult {
    Succeeded { fence: Option<u64> },
    Failed,
    Error(String),
}

pub fn acquire(name: &str, ttl: Span, wait: Span) -> String {
    format!(r#"{{"op":"acquire","name":{},"ttl_ms":{},"wait_ms":{}}}"#, json!(name), ttl.as_millis(), wait.as_millis())
}

pub fn extend(ttl: Span) -> String {
    format!(r#"{{"op":"extend","ttl_ms":{}}}"#, ttl.as_millis())
}

pub fn release() -> String {
    json!({ "op": "release" }).to_string()
}

/// Addresses a request to one of the adapter's threads. The first one is the default.
pub fn on_thread(mut request: String, thread: usize) -> String {
    if thread > 0 {
        // Insert the field before the closing brace.
        request.insert_str(request.len() - 1, &format!(r#","thread":{thread}"#));
    }
    request
}

/// Parses a line, or returns `None` if it is not a message. Fails with an excerpt if a field is invalid.
pub fn parse(line: &str) -> Result<Option<AdapterMessage>, String> {
    let Ok(fields @ Value::Object(_)) = serde_json::from_str(line) else { return Ok(None) };
    if fields["ready"] == true {
        let calls = declared_calls(&fields["supports"]).ok_or_else(|| excerpt(line))?;
        return Ok(Some(AdapterMessage::Ready(calls)));
    }
    if fields["event"] == "lost" {
        return Ok(Some(AdapterMessage::Lost));
    }
    // An answer is `{"ok":true}` with an optional integer `fence`, `{"ok":false}`, or `{"error":"..."}`.
    let answer = match (fields.get("ok"), &fields["fence"], fields["error"].as_str()) {
        (Some(Value::Bool(true)), fence, _) if fence.is_null() || fence.is_u64() => {
            CallResult::Succeeded { fence: fence.as_u64() }
        }
        (Some(Value::Bool(false)), _, None | Some("")) => CallResult::Failed,
        (None | Some(Value::Bool(false) | Value::Null), _, Some(error)) => CallResult::Error(excerpt(error)),
        (None, _, None) => return Ok(None),
        (Some(_), _, _) => return Err(excerpt(line)),
    };
    Ok(Some(AdapterMessage::Answer(answer)))
}

/// Parses the optional `supports` field. Returns `None` if it is not a list of known calls.
fn declared_calls(names: &Value) -> Option<OptionalCalls> {
    let mut calls = OptionalCalls::default();
    if names.is_null() {
        return Some(calls);
    }
    for name in names.as_array()? {
        match name.as_str()? {
            "extend" => calls.extend = true,
            "reenter" => calls.reenter = true,
            "threads" => calls.threads = true,
            _ => return None,
        }
    }
    Some(calls)
}

/// Shortens untrusted text to one line without control characters.
pub fn excerpt(text: &str) -> String {
    text.chars().take(MAX_CHARS).map(|char| if char.is_control() { ' ' } else { char }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_fields_and_other_output_are_ignored() {
        let answer = |answer| Ok(Some(AdapterMessage::Answer(answer)));
        assert_eq!(parse(r#"{"ok":true,"fence":7,"token":"x"}"#), answer(CallResult::Succeeded { fence: Some(7) }));
        assert_eq!(parse(r#"{"ok":false,"error":""}"#), answer(CallResult::Failed));
        assert_eq!(parse(r#"{"ok":false,"error":"a\nb"}"#), answer(CallResult::Error("a b".into())));
        for line in ["", "starting", "[1]", "{", r#"{"level":"info"}"#, r#"{"event":"renewed"}"#] {
            assert_eq!(parse(line), Ok(None), "{line}");
        }
    }

    #[test]
    fn mistyped_answers_are_rejected() {
        for line in [r#"{"ok":1}"#, r#"{"ok":null}"#, r#"{"ok":true,"fence":"7"}"#, r#"{"ok":true,"fence":-1}"#] {
            assert_eq!(parse(line), Err(line.to_owned()));
        }
    }
}
