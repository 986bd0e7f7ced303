//! Allocates loopback ports for servers.
//!
//! Binding port 0 and closing the socket is racy, because the kernel can assign the same port again. These ports are
//! below the ephemeral range, and a process never uses one twice.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::process;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::error::LiveError;

const FIRST_PORT: u32 = 10_000;
const PORT_COUNT: u32 = 22_700;
/// The distance between the first ports of consecutive process ids.
const STRIDE: u32 = 64;

static NEXT_INDEX: AtomicU32 = AtomicU32::new(0);

/// Returns a port that is currently unused.
pub fn free_port() -> Result<u16, LiveError> {
    let exhausted = || io::Error::new(io::ErrorKind::AddrInUse, "no free port between 10000 and 32700");
    next().ok_or_else(exhausted).map_err(LiveError::listen)
}

fn next() -> Option<u16> {
    let start = process::id().wrapping_mul(STRIDE) % PORT_COUNT;
    loop {
        let index = NEXT_INDEX.fetch_add(1, Ordering::Relaxed);
        if index >= PORT_COUNT {
            return None;
        }
        let port = u16::try_from(FIRST_PORT + (start + index) % PORT_COUNT).expect("the range ends below 65536");
        if TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok() {
            return Some(port);
        }
    }
}
