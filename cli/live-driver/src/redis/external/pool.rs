//! The connections of a run to the masters of one deployment.

use std::collections::BTreeSet;
use std::os::fd::{AsRawFd, BorrowedFd, RawFd};

use locklab_core::wire::{ClientId, Reply};

use super::link::Link;
use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;
use crate::resp::connection::ConnectionId;

/// Whom a link serves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// Nobody yet. It was opened in advance, as an application's connections are before its first request.
    Spare,
    /// The driver and the operator.
    Driver,
    /// One of a client's connections to its proxy.
    Client(ClientId, ConnectionId),
    /// A client that has hung up. The link stays until its commands have run.
    Gone,
}

#[derive(Debug)]
pub struct Pool<T> {
    masters: Vec<RedisEndpoint>,
    members: Vec<Member<T>>,
}

#[derive(Debug)]
pub struct Member<T> {
    pub owner: Owner,
    master: usize,
    pub link: Link<T>,
}

impl<T> Pool<T> {
    pub fn new(masters: Vec<RedisEndpoint>) -> Pool<T> {
        Pool { masters, members: Vec::new() }
    }

    /// Begins to open a spare link to a master.
    pub fn add_spare(&mut self, master: usize) {
        self.members.push(Member { owner: Owner::Spare, master, link: Link::open(&self.masters[master]) });
    }

    /// Returns an owner's link to a master. It gets a spare one if it has none.
    pub fn link(&mut self, owner: Owner, master: usize) -> &mut Link<T> {
        let find = |owner| self.members.iter().position(|member| (member.owner, member.master) == (owner, master));
        let index = find(owner).or_else(|| find(Owner::Spare)).unwrap_or(self.members.len());
        if index == self.members.len() {
            self.add_spare(master);
        }
        self.members[index].owner = owner;
        &mut self.members[index].link
    }

    /// Returns the messages on the sockets that are `ready`.
    pub fn receive(&mut self, ready: &BTreeSet<RawFd>) -> Result<Vec<(Owner, Option<T>, Reply)>, LiveError> {
        let mut messages = Vec::new();
        for Member { owner, link, .. } in &mut self.members {
            if link.descriptor().is_none_or(|socket| ready.contains(&socket.as_raw_fd())) {
                messages.extend(link.receive()?.into_iter().map(|(tag, reply)| (*owner, tag, reply)));
            }
        }
        Ok(messages)
    }

    /// Takes its links away from an owner.
    pub fn disown(&mut self, owner: Owner) {
        self.members.iter_mut().filter(|member| member.owner == owner).for_each(|member| member.owner = Owner::Gone);
    }

    /// Removes the links that the server has closed, and those of gone clients that expect nothing that `is_needed`.
    /// A spare link replaces each.
    pub fn take_ended(&mut self, is_needed: impl Fn(&T) -> bool) -> Vec<Member<T>> {
        let has_ended = |Member { owner, link, .. }: &mut Member<T>| {
            link.is_closed() || (*owner == Owner::Gone && !link.pending().any(&is_needed))
        };
        let ended = Vec::from_iter(self.members.extract_if(.., has_ended));
        ended.iter().for_each(|member| self.add_spare(member.master));
        ended
    }

    pub fn members(&self) -> impl Iterator<Item = &Member<T>> {
        self.members.iter()
    }

    pub fn descriptors(&self) -> impl Iterator<Item = BorrowedFd<'_>> {
        self.members.iter().filter_map(|member| member.link.descriptor())
    }
}
