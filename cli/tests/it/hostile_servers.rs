//! Whoever listens at the address of a server that a user names, a run ends soon and says what is wrong.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use crate::command::{GC_PAUSE, Said, locklab};

/// Longer than any of these takes, however busy the machine is; what is silent is given ten seconds.
const LONG: Duration = Duration::from_secs(25);

/// The port of somebody who does this to each caller once it has said something.
fn listening(answer: impl Fn(&mut TcpStream) -> std::io::Result<()> + Send + Sync + Clone + 'static) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let answer = answer.clone();
            thread::spawn(move || {
                let _ = stream.read(&mut [0; 4096]);
                let _hung_up = answer(&mut stream);
                // Until the other side has enough.
                let _ = stream.read(&mut [0; 4096]);
            });
        }
    });
    port
}

/// The port of somebody who answers each caller with this.
fn answering(answer: Vec<u8>) -> u16 {
    listening(move |stream| stream.write_all(&answer))
}

/// Somebody who says a byte now and then.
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

/// Plays on all of them at once.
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
fn whatever_answers_instead_of_a_redis_is_told_soon_and_once() {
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
            (listening(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "no reply to AUTH within the 10 s"),
            (dripping(b"+"), "no reply to AUTH within the 10 s"),
            (dripping(b"+OK\r\n"), "it answers PING with OK"),
            (
                answering(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()),
                r#"malformed reply: this is not the RESP2 protocol: "HTTP/1.1 400"#,
            ),
            (answering(b"\x15\x03\x01\0\x02\x02F".to_vec()), "it wants TLS, which Locklab has not"),
            (listening(|stream| stream.shutdown(std::net::Shutdown::Both)), "it closed the connection"),
            (answering(b"$99999999999\r\n".to_vec()), "malformed reply: a string is too long"),
            (answering(many), "malformed reply: its arrays are nested too deep"),
            (endless, "malformed reply: a line has no end"),
            (numbers, "malformed reply: it is longer than 8 MB"),
            (answering([b"-WRONGPASS ", "x".repeat(60_000).as_bytes(), b"\r\n"].concat()), "refuses: WRONGPASS xxx"),
        ],
    );
}

#[test]
fn whatever_answers_instead_of_a_postgresql_is_told_soon_and_once() {
    assert_each_is_told(
        on_postgres,
        vec![
            (listening(|stream| stream.read_to_end(&mut Vec::new()).map(drop)), "it did not let us in within 5 s"),
            // A notice of four bytes, again and again.
            (dripping(b"N\0\0\0\x04"), "it did not let us in within 5 s"),
            (answering(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()), r#"malformed reply: "HTTP/1.1 400"#),
            (answering(b"-ERR unknown command\r\n".to_vec()), r#"malformed reply: "-ERR unknown command"#),
            (answering(b"\x01\0\0\0\x05?".to_vec()), r#"malformed reply: "\x01"#),
            (answering(b"R\0\x0f\xff\xff".to_vec()), r#"malformed reply: "R\x00\x0f"#),
            (listening(|stream| stream.shutdown(std::net::Shutdown::Both)), "it closed the connection"),
        ],
    );
}
