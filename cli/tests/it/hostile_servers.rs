//! A run against a broken or malicious external server must fail quickly with a useful error.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use crate::command::{GC_PAUSE, Said, locklab};

/// The 10 s I/O timeout plus slack for a busy machine.
const LONG: Duration = Duration::from_secs(25);

/// Starts a fake server that calls `respond` after each connection's first read. Returns its port.
fn listening(answer: impl Fn(&mut TcpStream) -> std::io::Result<()> + Send + Sync + Clone + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let answer = answer.clone();
            thread::spawn(move || {
                let _ = stream.read(&mut [0; 4096]);
                let _hung_up = answer(&mut stream);
                // Keep the connection open for the client.
                let _ = stream.read(&mut [0; 4096]);
            });
        }
    });
    port
}

/// Starts a fake server that sends fixed bytes.
fn answering(answer: Vec<u8>) -> u16 {
    listening(move |stream| stream.write_all(&answer))
}

/// Starts a fake server that repeats `chunk` every 300 ms.
fn dripping(piece: &'static [u8]) -> u16 {
    listening(move |stream| {
        loop {
            stream.write_all(piece)?;
            thread::sleep(Duration::from_millis(300));
        }
    })
}

fn on_redis(port: u16) -> Said {
    locklab(&["run", GC_PAUSE, "--redis", &format!("redis://:secret@127.0.0.1:{port}")])
}

fn on_postgres(port: u16) -> Said {
    let url = format!("postgres://me:secret@127.0.0.1:{port}");
    locklab(&["run", "database/for-update", "--postgres", &url])
}

/// Runs against all servers in parallel and checks each error message.
fn assert_each_is_told(run: fn(u16) -> Said, servers: Vec<(u16, &'static str)>) {
    let runs: Vec<_> = servers
        .into_iter()
        .map(|(port, wanted)| {
            thread::spawn(move || {
                let begun = Instant::now();
                let said = run(port);
                assert_eq!((said.code, said.out.as_str()), (Some(3), ""), "{wanted}: {}", said.err);
                assert!(said.err.contains(wanted) && said.err.contains("\nhint: "), "{wanted}: {}", said.err);
                assert!(!said.err.contains("secret"), "a password is never shown: {}", said.err);
                assert!(said.err.len() < 1_000, "{wanted}: {} bytes", said.err.len());
                assert!(begun.elapsed() < LONG, "{wanted}: {:?}", begun.elapsed());
            })
        })
        .collect();
    runs.into_iter().for_each(|run| run.join().unwrap());
}

#[test]
fn hostile_redis_fails_quickly_with_one_error() {
    let many = "*1\r\n".repeat(1_000_000).into_bytes();
    let endless = listening(|stream| {
        loop {
            stream.write_all(&[b'+'; 4096])?;
        }
    });
    let numbers = listening(|stream| {
        stream.write_all(b"*8000000\r\n")?;
        loop {
            stream.write_all(":1\r\n".repeat(1024).as_bytes())?;
        }
    });
    assert_each_is_told(
        on_redis,
        vec![
            (listening(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "no reply to AUTH within 10 s"),
            (dripping(b"+"), "no reply to AUTH within 10 s"),
            (dripping(b"+OK\r\n"), "unexpected reply to PING: \"OK\""),
            (answering(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()), r#"invalid RESP2 message: "HTTP/1.1 400"#),
            (answering(b"\x15\x03\x01\0\x02\x02F".to_vec()), "the server requires TLS"),
            (listening(|stream| stream.shutdown(std::net::Shutdown::Both)), "connection closed by peer"),
            (answering(b"$99999999999\r\n".to_vec()), "bulk string too long"),
            (answering(many), "arrays nested too deeply"),
            (endless, "line too long"),
            (numbers, "reply exceeds 8 MB"),
            (
                answering([b"-WRONGPASS ", "x".repeat(60_000).as_bytes(), b"\r\n"].concat()),
                "returned an error: WRONGPASS xxx",
            ),
        ],
    );
}

#[test]
fn hostile_postgresql_fails_quickly_with_one_error() {
    assert_each_is_told(
        on_postgres,
        vec![
            (listening(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "login timed out after 5 s"),
            // An endless stream of empty notices.
            (dripping(b"N\0\0\0\x04"), "login timed out after 5 s"),
            (answering(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()), r#"invalid PostgreSQL message: "HTTP/1.1 400"#),
            (answering(b"-ERR unknown command\r\n".to_vec()), r#"invalid PostgreSQL message: "-ERR unknown command"#),
            (answering(b"\x01\0\0\0\x05?".to_vec()), r#"invalid PostgreSQL message: "\x01"#),
            (answering(b"R\0\x0f\xff\xff".to_vec()), r#"invalid PostgreSQL message: "R\x00\x0f"#),
            (listening(|stream| stream.shutdown(std::net::Shutdown::Both)), "connection closed by peer"),
        ],
    );
}
//@ LONG MAX_DURATION, listening fake_server, answering.answer bytes, answer respond, _hung_up _result, answering fixed_reply_server, dripping slow_server, piece chunk, assert_each_is_told assert_errors, wanted expected, begun start, said output, many nested
