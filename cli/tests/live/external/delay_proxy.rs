//! A proxy that puts a Redis a network away, and lets a test change commands and hold replies back.

use std::io::{self, Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::Command;
use locklab_live_driver::testing::RespConnection;

use super::url;

/// Runs before each reply on one connection is passed on, and may block.
pub type Hold = Option<Arc<dyn Fn() + Send + Sync>>;

/// Returns the URL of a proxy to `port`. `inspect` can change each command, and set the [`Hold`] of its connection.
pub fn start(
    port: u16,
    round_trip: Duration,
    inspect: impl Fn(&mut Command, &mut Hold) + Send + Sync + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, inspect) = (url(listener.local_addr().unwrap().port()), Arc::new(inspect));
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let inspect = inspect.clone();
            thread::spawn(move || serve(client, port, round_trip, &*inspect));
        }
    });
    address
}

fn serve(client: TcpStream, port: u16, delay: Duration, inspect: &dyn Fn(&mut Command, &mut Hold)) -> io::Result<()> {
    let (server, hold) = (TcpStream::connect(("127.0.0.1", port))?, &Mutex::new(Hold::None));
    let mut commands = RespConnection::from_stream(client.try_clone()?)?;
    let mut upstream = RespConnection::from_stream(server.try_clone()?)?;
    let (sender, receiver) = mpsc::channel();
    let (mut replies, mut downstream) = (&server, &client);
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut chunk = [0; 16 * 1024];
            while let Ok(length @ 1..) = replies.read(&mut chunk) {
                let _ = sender.send((Instant::now() + delay, chunk[..length].to_vec()));
            }
        });
        scope.spawn(move || {
            for (due, bytes) in receiver {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                let wait = hold.lock().unwrap().clone();
                wait.iter().for_each(|wait| wait());
                downstream.write_all(&bytes)?;
            }
            downstream.shutdown(Shutdown::Both)
        });
        while let Ok(Some(mut command)) = commands.receive_command(Duration::from_secs(600)) {
            inspect(&mut command, &mut hold.lock().unwrap());
            upstream.send(&command)?;
        }
        server.shutdown(Shutdown::Both)
    })
}
