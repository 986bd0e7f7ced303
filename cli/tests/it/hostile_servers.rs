//! A run against a broken or malicious external server must fail quickly with a useful error.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use crate::command::{CommandOutput, GC_PAUSE, locklab};

/// The longest I/O timeout plus slack for a busy machine.
const MAX_DURATION: Duration = Duration::from_secs(25);

/// Starts a fake server that calls `respond` after each connection's first read. Returns its port.
fn fake_server(respond: impl Fn(&mut TcpStream) -> std::io::Result<()> + Send + Sync + Clone + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let respond = respond.clone();
            thread::spawn(move || {
                let _ = stream.read(&mut [0; 4096]);
                let _result = respond(&mut stream);
                // Keep the connection open for the client.
                let _ = stream.read(&mut [0; 4096]);
            });
        }
    });
    port
}

/// Starts a fake server that sends fixed bytes.
fn fixed_reply_server(bytes: Vec<u8>) -> u16 {
    fake_server(move |stream| stream.write_all(&bytes))
}

/// Starts a fake server that repeats `chunk` every 300 ms.
fn slow_server(chunk: &'static [u8]) -> u16 {
    fake_server(move |stream| {
        loop {
            stream.write_all(chunk)?;
            thread::sleep(Duration::from_millis(300));
        }
    })
}

fn on_redis(port: u16) -> CommandOutput {
    locklab(&["run", GC_PAUSE, "--redis", &format!("redis://:secret@127.0.0.1:{port}")])
}

fn on_postgres(port: u16) -> CommandOutput {
    let url = format!("postgres://me:secret@127.0.0.1:{port}");
    locklab(&["run", "database/for-update", "--postgres", &url])
}

/// Runs against all servers in parallel and checks each error message.
fn assert_errors(run: fn(u16) -> CommandOutput, servers: Vec<(u16, &'static str)>) {
    let runs: Vec<_> = servers
        .into_iter()
        .map(|(port, expected)| {
            thread::spawn(move || {
                let start = Instant::now();
                let output = run(port);
                assert_eq!((output.code, output.stdout.as_str()), (Some(3), ""), "{expected}: {}", output.stderr);
                assert!(
                    output.stderr.contains(expected) && output.stderr.contains("\nhint: "),
                    "{expected}: {}",
                    output.stderr
                );
                assert!(!output.stderr.contains("secret"), "a password is never shown: {}", output.stderr);
                assert!(output.stderr.len() < 1_000, "{expected}: {} bytes", output.stderr.len());
                assert!(start.elapsed() < MAX_DURATION, "{expected}: {:?}", start.elapsed());
            })
        })
        .collect();
    runs.into_iter().for_each(|run| run.join().unwrap());
}

#[test]
fn hostile_redis_fails_quickly_with_one_error() {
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
    assert_errors(
        on_redis,
        vec![
            (fake_server(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "no reply to AUTH within 3 s"),
            (slow_server(b"+"), "no reply to AUTH within 3 s"),
            (slow_server(b"+OK\r\n"), "unexpected reply to PING: \"OK\""),
            (
                fixed_reply_server(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()),
                r#"invalid RESP message: "HTTP/1.1 400"#,
            ),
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
        ],
    );
}

#[test]
fn misplaced_url_is_quoted_without_its_password() {
    for url in ["redis://me:secret@localhost", "unix:///redis.sock?pass=secret"] {
        for output in [locklab(&["doctor", url]), locklab(&["run", GC_PAUSE, "--live", url])] {
            assert!(output.stderr.contains("PASSWORD") && !output.stderr.contains("secret"), "{}", output.stderr);
        }
    }
}

#[test]
fn hostile_postgresql_fails_quickly_with_one_error() {
    assert_errors(
        on_postgres,
        vec![
            (fake_server(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "login timed out after 3 s"),
            // An endless stream of empty notices.
            (slow_server(b"N\0\0\0\x04"), "login timed out after 3 s"),
            (
                fixed_reply_server(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()),
                r#"invalid PostgreSQL message: "HTTP/1.1 400"#,
            ),
            (
                fixed_reply_server(b"-ERR unknown command\r\n".to_vec()),
                r#"invalid PostgreSQL message: "-ERR unknown command"#,
            ),
            (fixed_reply_server(b"\x01\0\0\0\x05?".to_vec()), r#"invalid PostgreSQL message: "\x01"#),
            (fixed_reply_server(b"R\0\x0f\xff\xff".to_vec()), r#"invalid PostgreSQL message: "R\x00\x0f"#),
            (fake_server(|stream| stream.shutdown(std::net::Shutdown::Both)), "connection closed by peer"),
        ],
    );
}
