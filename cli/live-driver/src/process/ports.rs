//! Allocates loopback ports for servers.
//!
//! Binding port 0 and closing the socket is racy, because the kernel can assign the same port again. These ports are
//! below the ephemeral range, and a process never uses one twice.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::process;
use std::sync::atomic::{AtomicU32, Ordering};

use crate::error::LiveError;

/// The range is 10000..32700, which ends below the start of Linux's ephemeral ports at 32768.
const FIRST_PORT: u32 = 10_000;
const PORT_COUNT: u32 = 22_700;
/// Each process starts at an offset of its pid times this, so that concurrent processes rarely try the same ports.
const STRIDE: u32 = 64;

static NEXT_INDEX: AtomicU32 = AtomicU32::new(0);

/// Returns a port that is currently unused.
pub fn free_port() -> Result<u16, LiveError> {
    let exhausted = || io::Error::new(io::ErrorKind::AddrInUse, "no free port between 10000 and 32700");
    next_free_port().ok_or_else(exhausted).map_err(LiveError::listen)
}

fn next_free_port() -> Option<u16> {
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
