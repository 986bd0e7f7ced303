//! A run against a broken or malicious external server must fail with a useful error.
//!
//! The servers that only a timeout can expose are in the `live` tests, because those tests wait in real time.

use std::io::Write;

use locklab_live_driver::testing::fake_server;

use crate::command::{CommandOutput, GC_PAUSE, locklab};

/// Starts a fake server that sends fixed bytes.
fn fixed_reply_server(bytes: Vec<u8>) -> u16 {
    fake_server(move |stream| stream.write_all(&bytes))
}

fn on_redis(port: u16) -> CommandOutput {
    locklab(&["run", GC_PAUSE, "--redis", &format!("redis://:secret@127.0.0.1:{port}")])
}

/// Runs against each server and checks the error message.
fn assert_errors(servers: Vec<(u16, &str)>) {
    for (port, expected) in servers {
        let CommandOutput { code, stdout, stderr } = on_redis(port);
        assert_eq!((code, stdout.as_str()), (Some(3), ""), "{expected}: {stderr}");
        assert!(stderr.contains(expected) && stderr.contains("\nhint: "), "{expected}: {stderr}");
        assert!(!stderr.contains("secret"), "a password is never shown: {stderr}");
        assert!(stderr.len() < 1_000, "{expected}: {} bytes", stderr.len());
    }
}

#[test]
fn hostile_redis_fails_with_one_error() {
    let nested = "*1\r\n".repeat(1_000_000).into_bytes();
    let endless = fake_server(|stream| {
        loop {
            stream.write_all(&[b'+'; 4096])?;
        }
    });
    let numbers = fake_server(|stream| {
        stream.write_all(b"*8000000\r\n")?;
        loop {
            stream.write_all(":1\r\n".repeat(1024).as_bytes())?;
        }
    });
    assert_errors(vec![
        (fixed_reply_server(b"+OK\r\n+OK\r\n".to_vec()), "unexpected reply to PING: \"OK\""),
        (fixed_reply_server(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()), r#"invalid RESP message: "HTTP/1.1 400"#),
        (fixed_reply_server(b"\x15\x03\x01\0\x02\x02F".to_vec()), "the server requires TLS"),
        (fake_server(|stream| stream.shutdown(std::net::Shutdown::Both)), "connection closed by peer"),
        (fixed_reply_server(b"$99999999999\r\n".to_vec()), "bulk string too long"),
        (fixed_reply_server(nested), "arrays nested too deeply"),
        (endless, "line too long"),
        (numbers, "reply exceeds 8 MB"),
        (
            fixed_reply_server([b"-WRONGPASS ", "x".repeat(60_000).as_bytes(), b"\r\n"].concat()),
            "returned an error: WRONGPASS xxx",
        ),
    ]);
}

#[test]
fn misplaced_url_is_quoted_without_its_password() {
    for url in ["redis://me:secret@localhost", "unix:///redis.sock?pass=secret"] {
        for output in [locklab(&["doctor", url]), locklab(&["run", GC_PAUSE, "--live", url])] {
            assert!(output.stderr.contains("PASSWORD") && !output.stderr.contains("secret"), "{}", output.stderr);
        }
    }
}
