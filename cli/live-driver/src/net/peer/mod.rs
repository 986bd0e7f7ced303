//! Keeps other local users away from a loopback port whose clients have no password.
//!
//! Both ends of a loopback connection are sockets of this machine, and Linux tells who owns each. Other systems have no
//! such lookup, so there every connection is admitted.

#[cfg(target_os = "linux")]
mod linux;

use std::io::Write;
use std::net::TcpStream;

#[cfg(target_os = "linux")]
use self::linux::is_trusted;

/// A Redis error, which tells the user why a program that runs under another account fails.
const REFUSAL: &[u8] = b"-DENIED Locklab serves only the user who started it\r\n";

/// Returns a connection that has just been accepted, if it comes from this user or from root. Closes any other, and one
/// whose owner cannot be found.
pub fn admit(mut stream: TcpStream) -> Option<TcpStream> {
    if is_trusted(&stream) {
        return Some(stream);
    }
    // The peer may have gone already.
    let _ = stream.write_all(REFUSAL);
    None
}

#[cfg(not(target_os = "linux"))]
fn is_trusted(_stream: &TcpStream) -> bool {
    true
}
