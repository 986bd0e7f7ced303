//! Tests of the web server over a loopback socket.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::thread;
use std::time::Duration;

use super::*;

/// Starts a server, sends `request` with `PORT` replaced by the server's port, and returns the raw response.
fn send(request: &str) -> String {
    let files: FileLookup = |path| match path {
        "index.html" => Some(b"<!doctype html>".into()),
        "locklab_bg.wasm" => Some(b"\0asm".into()),
        "locklab_bg.wasm.zz" => Some(b"as deflate".into()),
        "locklab_bg.wasm.br" => Some(b"as br".into()),
        _ => None,
    };
    let server = PageServer::with_files(PageServer::FREE_LOCAL_PORT, files).unwrap();
    let port = server.address.port();
    thread::spawn(|| server.serve());
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let mut response = String::new();
    // The server may reset the connection after rejecting a request that it has not read completely.
    let _ = stream.write_all(request.replace("PORT", &port.to_string()).as_bytes());
    let _ = stream.read_to_string(&mut response);
    response
}

#[track_caller]
fn expect_status(status: u16, method_and_path: &str, host: &str) -> String {
    let response = send(&format!("{method_and_path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n"));
    assert!(response.starts_with(&format!("HTTP/1.1 {status} ")), "{method_and_path} on {host}: {response}");
    for header in [
        "content-security-policy: default-src 'none'; script-src 'self' 'wasm-unsafe-eval';",
        "cross-origin-resource-policy: same-origin",
        "referrer-policy: no-referrer",
        "x-content-type-options: nosniff",
        "cache-control: no-cache",
    ] {
        assert!(response.contains(header), "missing {header}: {response}");
    }
    response
}

#[test]
fn root_serves_the_index_page() {
    let response = expect_status(200, "GET /?v=1", "localhost:PORT");
    assert!(response.contains("content-type: text/html; charset=utf-8\r\n"), "{response}");
    assert!(response.ends_with("\r\n\r\n<!doctype html>"), "{response}");
}

#[test]
fn a_client_gets_the_smallest_copy_that_it_accepts() {
    for (codings, expected) in
        [("gzip, deflate, br", Some("br")), ("gzip, deflate", Some("deflate")), ("gzip", None), ("deflate;q=0", None)]
    {
        let response =
            expect_status(200, "GET /locklab_bg.wasm", &format!("localhost:PORT\r\nAccept-Encoding: {codings}"));
        let declared = response.lines().find_map(|line| line.strip_prefix("content-encoding: "));
        let sent = response.split_once("\r\n\r\nas ").map(|(_, coding)| coding);
        assert!([declared, sent] == [expected; 2] && response.contains("application/wasm"), "{codings}: {response}");
    }
}

#[test]
fn a_file_that_the_client_has_is_not_sent_again() {
    let response = expect_status(200, "GET /locklab_bg.wasm", "localhost:PORT");
    let tag = response.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
    let headers = format!("localhost:PORT\r\nIf-None-Match: {tag}");
    expect_status(304, "GET /locklab_bg.wasm", &headers);
    expect_status(200, "GET /", &headers);
}

#[test]
fn wasm_has_the_content_type_that_browsers_require() {
    assert!(
        expect_status(200, "GET /locklab_bg.wasm", "127.0.0.1:PORT").contains("content-type: application/wasm\r\n")
    );
}

#[test]
fn path_traversal_returns_not_found() {
    for path in ["/../Cargo.toml", "/%2e%2e/Cargo.toml", "//etc/passwd", "/index.html/"] {
        expect_status(404, &format!("GET {path}"), "localhost:PORT");
        assert!(Assets::get(&path[1..]).is_none(), "{path}");
    }
}

#[test]
fn other_hosts_are_rejected() {
    for host in ["evil.example:PORT", "localhost", "localhost:80", "127.0.0.1.evil.example:PORT", ""] {
        expect_status(421, "GET /", host);
    }
}

#[test]
fn post_is_not_allowed() {
    expect_status(405, "POST /", "localhost:PORT");
}

#[test]
fn head_returns_the_length_without_a_body() {
    let response = expect_status(200, "HEAD /", "localhost:PORT");
    assert!(response.contains("content-length: 15\r\n") && response.ends_with("\r\n\r\n"), "{response}");
}

#[test]
fn malformed_and_oversized_requests_are_rejected() {
    assert!(send("\x16\x03\x01\x02\x00 hello").starts_with("HTTP/1.1 400 "));
    assert!(send(&format!("GET / HTTP/1.1\r\nX: {}", "a".repeat(1 << 20))).starts_with("HTTP/1.1 431 "));
}

#[test]
fn a_binary_without_the_page_suggests_the_build_command() {
    let Err(CliError::Server { hint: Some(hint), .. }) = PageServer::with_files(PageServer::FREE_LOCAL_PORT, |_| None)
    else {
        panic!("expected a server error with a hint")
    };
    assert!(hint.in_language(Language::English).contains("cargo xtask install"));
}
