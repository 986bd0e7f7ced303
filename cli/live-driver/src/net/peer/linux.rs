//! Finds the user who owns the other end of a loopback connection.
//!
//! Sources: sock_diag(7) and proc_net(5).

use std::net::{SocketAddr, SocketAddrV4, TcpStream};
use std::{fs, io};

use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, netlink, recv, send, socket_with};
use rustix::process::geteuid;

const ROOT: u32 = 0;

/// What the kernel reports about a socket.
#[derive(Debug, PartialEq, Eq)]
struct Socket {
    user: u32,
    /// Zero once its process has closed the socket. The kernel may then name root as the user, whoever it was.
    inode: u32,
}

/// Returns whether the peer is this user, or root, who can read the run's password anyway.
pub fn is_trusted(stream: &TcpStream) -> bool {
    let (Ok(SocketAddr::V4(peer)), Ok(SocketAddr::V4(own))) = (stream.peer_addr(), stream.local_addr()) else {
        return false;
    };
    // The table takes milliseconds to read, so it is only for kernels and sandboxes without `sock_diag`.
    let socket = ask_kernel(peer, own).ok().or_else(|| search_table(peer, own));
    socket.is_some_and(|Socket { user, inode }| inode != 0 && [geteuid().as_raw(), ROOT].contains(&user))
}

/// Looks up the socket that is connected from `source` to `target`.
fn ask_kernel(source: SocketAddrV4, target: SocketAddrV4) -> io::Result<Socket> {
    const SOCK_DIAG_BY_FAMILY: [u8; 2] = 20_u16.to_ne_bytes();
    const NLM_F_REQUEST: [u8; 2] = 1_u16.to_ne_bytes();
    const AF_INET: u8 = 2;
    const IPPROTO_TCP: u8 = 6;
    let ports = [source.port().to_be_bytes(), target.port().to_be_bytes()].concat();
    let request: [&[u8]; 13] = [
        // `nlmsghdr`: length, type, flags, and no sequence number or sender.
        &72_u32.to_ne_bytes(),
        &SOCK_DIAG_BY_FAMILY,
        &NLM_F_REQUEST,
        &[0; 8],
        // `inet_diag_req_v2`: no extensions, and any state.
        &[AF_INET, IPPROTO_TCP, 0, 0],
        &[0xff; 4],
        // Its `inet_diag_sockid`: the addresses have room for IPv6. Any interface, and no cookie.
        &ports,
        &source.ip().octets(),
        &[0; 12],
        &target.ip().octets(),
        &[0; 12],
        &[0; 4],
        &[0xff; 8],
    ];
    let kernel =
        socket_with(AddressFamily::NETLINK, SocketType::DGRAM, SocketFlags::CLOEXEC, Some(netlink::SOCK_DIAG))?;
    send(&kernel, &request.concat(), SendFlags::empty())?;
    // A `nlmsghdr` and an `inet_diag_msg`, which the kernel has queued during `send`.
    let mut reply = [0; 88];
    recv(&kernel, &mut reply, RecvFlags::DONTWAIT)?;
    // If there is no such connection, the reply is an error, or describes a socket that listens on `source`.
    if reply[4..6] != SOCK_DIAG_BY_FAMILY || reply[20..24] != ports {
        return Err(io::ErrorKind::NotFound.into());
    }
    let number = |at: usize| u32::from_ne_bytes([reply[at], reply[at + 1], reply[at + 2], reply[at + 3]]);
    Ok(Socket { user: number(80), inode: number(84) })
}

/// Like [`ask_kernel`], from the tables in `/proc`. An IPv6 socket, such as Java's, has IPv4-mapped addresses there.
fn search_table(source: SocketAddrV4, target: SocketAddrV4) -> Option<Socket> {
    let hex = |word: [u8; 4]| format!("{:08X}", u32::from_ne_bytes(word));
    let mapped = [[0; 4], [0; 4], [0, 0, 0xff, 0xff]].map(hex).concat();
    [("/proc/net/tcp", ""), ("/proc/net/tcp6", &mapped)].into_iter().find_map(|(path, prefix)| {
        let ends = [source, target].map(|end| format!("{prefix}{}:{:04X}", hex(end.ip().octets()), end.port()));
        let table = fs::read_to_string(path).ok()?;
        let row = table.lines().find(|row| row.split_whitespace().skip(1).take(2).eq(&ends))?;
        let number = |column| row.split_whitespace().nth(column)?.parse().ok();
        Some(Socket { user: number(7)?, inode: number(9)? })
    })
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, TcpListener};

    use super::*;

    #[test]
    fn both_lookups_find_the_owner_of_an_ipv4_or_ipv6_socket() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let target = SocketAddrV4::new(Ipv4Addr::LOCALHOST, listener.local_addr().unwrap().port());
        // A machine can lack IPv6.
        let ipv6 = TcpStream::connect((target.ip().to_ipv6_mapped(), target.port())).ok();
        for client in ipv6.into_iter().chain([TcpStream::connect(target).unwrap()]) {
            let source = SocketAddrV4::new(Ipv4Addr::LOCALHOST, client.local_addr().unwrap().port());
            let inode = rustix::fs::fstat(&client).unwrap().st_ino as u32;
            let expected = Socket { user: geteuid().as_raw(), inode };
            assert!(ask_kernel(source, target).ok().is_none_or(|socket| socket == expected));
            assert_eq!(search_table(source, target), Some(expected));
        }
        // The listener is not taken for the end of a connection.
        let nowhere = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1);
        assert!(ask_kernel(target, nowhere).is_err() && search_table(target, nowhere).is_none());
    }

    #[test]
    fn a_closed_socket_is_not_taken_for_one_of_root() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (accepted, _) = listener.accept().unwrap();
        assert!(is_trusted(&accepted));
        drop(client);
        // A process that another test is starting can share the socket for a moment. It is closed at the end of file.
        assert_eq!(accepted.peek(&mut [0]).unwrap(), 0);
        assert!(!is_trusted(&accepted));
    }
}
