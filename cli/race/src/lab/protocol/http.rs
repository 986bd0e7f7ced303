//! Parses HTTP/1. Each request is a [step](crate::Step). It is labelled by its method and its path without
//! the query.
//!
//! A client waits for each response before its next request, so a request always begins at the start of a
//! socket read, and the proxy need not find the end of a body. [`parse_call`] reads bodies only after a run.

use super::{Chunk, ChunkRole, Parser, ProtocolMessage};
use crate::comparison::{ApiCall, bytes_as_text};
use crate::conditions::Protocol;
use crate::step::{Access, ReplyKind};
use crate::touch::Touch;

/// The methods that RFC 9110, section 9.2.1, defines as read-only.
const READ_ONLY_METHODS: [&str; 3] = ["GET", "HEAD", "OPTIONS"];

/// If a request has more headers than this, [`parse_call`] treats its body as empty.
const MAX_HEADERS: usize = 128;

pub struct Http;

impl Parser for Http {
    fn protocol(&self) -> Protocol {
        Protocol::Http
    }

    fn read_requests(&mut self, bytes: &[u8]) -> Vec<Chunk> {
        let message = request_line(bytes);
        let has_reply = message.is_some();
        let role = message.map_or(ChunkRole::Continuation, ChunkRole::Step);
        vec![Chunk { bytes: bytes.to_vec(), role, has_reply, ..Chunk::default() }]
    }

    fn read_replies(&mut self, bytes: &[u8]) -> Vec<ReplyKind> {
        let mut response = httparse::Response::new(&mut []);
        // There is no room for headers, so this stops after the status line.
        let _ = response.parse(bytes);
        // A 1xx status is not the final response.
        Vec::from_iter(response.code.filter(|code| *code >= 200).map(ReplyKind::Status))
    }
}

/// Reads the request line that `bytes` start with, if they do.
pub fn request_line(bytes: &[u8]) -> Option<ProtocolMessage> {
    let mut request = httparse::Request::new(&mut []);
    // There is no room for headers, so this stops after the request line.
    let _ = request.parse(bytes);
    let (Some(method), Some(path), Some(_)) = (request.method, request.path, request.version) else { return None };
    Some(ProtocolMessage {
        verb: method.to_owned(),
        object: path.split(['?', ';']).next()?.to_owned(),
        variant: 0,
        // Paths do not show which data they share, so any request may conflict with any other to the same service.
        touches: vec![Touch::anything(method)],
        is_conditional: false,
        access: if READ_ONLY_METHODS.contains(&method) { Access::Read } else { Access::Write },
    })
}

/// Reads a whole request to the service with this index.
pub fn parse_call(service: usize, bytes: &[u8]) -> Option<ApiCall> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut request = httparse::Request::new(&mut headers);
    let body = match request.parse(bytes) {
        Ok(httparse::Status::Complete(start)) => &bytes[start..],
        _ => &[],
    };
    let header = |name: &str| request.headers.iter().find(|header| header.name.eq_ignore_ascii_case(name));
    let (path, query) = request.path?.split_once('?').unwrap_or((request.path?, ""));
    Some(ApiCall {
        service,
        method: request.method?.to_owned(),
        path: path.to_owned(),
        query: query.to_owned(),
        body: bytes_as_text(&if header("Transfer-Encoding").is_some() { decode_body(body) } else { body.to_vec() }),
        idempotency_key: header("Idempotency-Key")
            .map(|header| bytes_as_text(header.value))
            .filter(|key| !key.is_empty()),
    })
}

/// Decodes a body with `Transfer-Encoding: chunked`.
fn decode_body(mut bytes: &[u8]) -> Vec<u8> {
    let mut body = Vec::new();
    while let Ok(httparse::Status::Complete((start, length @ 1..))) = httparse::parse_chunk_size(bytes)
        && let Some((piece, rest)) = bytes[start..].split_at_checked(length as usize)
    {
        body.extend(piece);
        bytes = rest.strip_prefix(b"\r\n").unwrap_or(rest);
    }
    body
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_labelled_without_its_query_and_body() {
        let message = request_line(b"POST /charges?key=secret HTTP/1.1\r\nHost: x\r\n\r\n{}").unwrap();
        assert_eq!((message.verb.as_str(), message.object.as_str()), ("POST", "/charges"));
        assert_eq!(request_line(b"get key\r\n"), None);
        assert_eq!(Http.read_replies(b"HTTP/1.1 409 Conflict\r\nA: b\r\n\r\n"), [ReplyKind::Status(409)]);
    }

    #[test]
    fn a_call_has_its_key_and_its_whole_body() {
        let head = "PUT /a?b=1 HTTP/1.1\r\nidempotency-key: k\r\nTransfer-Encoding: chunked\r\n\r\n";
        let call = parse_call(1, format!("{head}2\r\nab\r\n1\r\nc\r\n0\r\n\r\n").as_bytes()).unwrap();
        assert_eq!([call.path, call.query, call.body, call.idempotency_key.unwrap()], ["/a", "b=1", "abc", "k"]);
    }
}
