//! Encodes resource requests and outcomes as RESP, so that they use the same proxy as server commands.

use std::sync::Arc;

use locklab_core::history::{CellId, Operation, Outcome, Token, VersionedValue};
use locklab_core::resource::ResourceRequest;
use locklab_core::wire::{Command, Reply};

/// Encodes a request as `OPERATION hold cell token idempotency-key amount [base-version value]`.
pub fn encode_request(request: &ResourceRequest) -> Command {
    let operation = match request.operation {
        Operation::Read => "READ",
        Operation::Write => "WRITE",
        Operation::Atomic => "ATOMIC",
        Operation::Call => "CALL",
    };
    let token = match &request.token {
        None => "-".into(),
        Some(Token::Fencing(number)) => format!("#{number}"),
        Some(Token::Opaque(text)) => format!("={text}"),
    };
    let (hold, cell, amount) = (request.hold.to_string(), request.cell.0.to_string(), request.amount.to_string());
    let mut args = vec![operation.into(), hold, cell, token, request.idempotency_key.to_string(), amount];
    if let Some((base, value)) = &request.write {
        args.extend([base.to_string(), value.to_string()]);
    }
    Command::new(args)
}

/// Decodes a request. Returns `None` if it is malformed.
pub fn decode_request(command: &Command) -> Option<ResourceRequest> {
    let arg = |index| command.arg(index);
    let operation = match arg(0)? {
        "READ" => Operation::Read,
        "WRITE" => Operation::Write,
        "ATOMIC" => Operation::Atomic,
        "CALL" => Operation::Call,
        _ => return None,
    };
    let token = match arg(3)?.split_at_checked(1)? {
        ("-", "") => None,
        ("#", number) => Some(Token::Fencing(number.parse().ok()?)),
        ("=", text) => Some(Token::Opaque(text.into())),
        _ => return None,
    };
    let write = match arg(6) {
        None => None,
        Some(base) => Some((base.parse().ok()?, Arc::from(arg(7)?))),
    };
    let (hold, cell, amount) = (arg(1)?.parse().ok()?, CellId(arg(2)?.parse().ok()?), arg(5)?.parse().ok()?);
    Some(ResourceRequest { hold, cell, operation, token, write, amount, idempotency_key: arg(4)?.into() })
}

/// Encodes an outcome as `[base-version, version, value]` or as an error reply.
pub fn encode_outcome(outcome: &Outcome) -> Reply {
    match outcome {
        Outcome::Accepted(VersionedValue { base, version, value }) => Reply::Array(vec![
            Reply::Integer(i64::from(*base)),
            Reply::Integer(i64::from(*version)),
            Reply::bulk(value.as_bytes()),
        ]),
        Outcome::Rejected { conflict } => Reply::Error(format!("REFUSED {conflict}")),
        Outcome::SoldOut => Reply::Error("SOLDOUT".into()),
    }
}

/// Decodes an outcome. Returns `None` if it is malformed.
pub fn decode_outcome(reply: &Reply) -> Option<Outcome> {
    match reply {
        Reply::Array(items) => {
            let [Reply::Integer(base), Reply::Integer(version), Reply::Bulk(value)] = items.as_slice() else {
                return None;
            };
            let value = Arc::from(std::str::from_utf8(value).ok()?);
            Some(Outcome::Accepted(VersionedValue {
                base: u32::try_from(*base).ok()?,
                version: u32::try_from(*version).ok()?,
                value,
            }))
        }
        Reply::Error(text) if text == "SOLDOUT" => Some(Outcome::SoldOut),
        Reply::Error(text) => Some(Outcome::Rejected { conflict: text.strip_prefix("REFUSED ")?.into() }),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_and_outcomes_round_trip() {
        let idempotency_key: Arc<str> = "A-1".into();
        let (hold, cell, operation) = (0, CellId(0), Operation::Read);
        let plain = ResourceRequest { hold, cell, operation, token: None, write: None, amount: -5, idempotency_key };
        let token = Some(Token::Fencing(33));
        let full = ResourceRequest { operation: Operation::Write, token, write: Some((7, "".into())), ..plain.clone() };
        let opaque = ResourceRequest { token: Some(Token::Opaque("".into())), ..full.clone() };
        for request in [plain, full, opaque] {
            assert_eq!(decode_request(&encode_request(&request)), Some(request));
        }
        let written = VersionedValue { base: 1, version: 2, value: "A 锁".into() };
        for outcome in [Outcome::Accepted(written), Outcome::Rejected { conflict: "34".into() }, Outcome::SoldOut] {
            assert_eq!(decode_outcome(&encode_outcome(&outcome)), Some(outcome));
        }
    }
}
