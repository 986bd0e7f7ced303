//! A connection to an external server on which nothing waits: neither connecting, nor a reply.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::os::fd::{AsFd, BorrowedFd};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use locklab_core::wire::{Command, Reply};

use crate::error::LiveError;
use crate::redis::endpoint::RedisEndpoint;
use crate::resp::connection::RespConnection;
use crate::resp::conversation::RespConversation;

/// A pipelined connection. Each command has a tag `T`, which comes back with its reply.
#[derive(Debug)]
pub struct Link<T> {
    server: RedisEndpoint,
    /// The thread that connects and logs in, until it has finished.
    opening: Option<JoinHandle<Result<RespConnection, LiveError>>>,
    /// `None` before the login, and after the server has closed the connection.
    connection: Option<RespConnection>,
    /// The commands without a reply, oldest first.
    pending: VecDeque<(Command, T)>,
    conversation: RespConversation,
    /// The frames of the next reply so far.
    frames: Vec<Reply>,
}

impl<T> Link<T> {
    /// Begins to connect.
    pub fn open(server: &RedisEndpoint) -> Link<T> {
        let target = server.clone();
        let (connection, pending, conversation, frames) = Default::default();
        let opening = Some(thread::spawn(move || target.connect_raw()));
        Link { server: server.clone(), opening, connection, pending, conversation, frames }
    }

    /// Sends commands in one write, now or after the login.
    pub fn send(&mut self, commands: Vec<(Command, T)>) -> Result<(), LiveError> {
        let first = self.pending.len();
        self.pending.extend(commands);
        self.write_from(first)
    }

    /// Returns the messages that have arrived. One without a tag answers no command.
    pub fn receive(&mut self) -> Result<Vec<(Option<T>, Reply)>, LiveError> {
        if let Some(opening) = self.opening.take_if(|opening| opening.is_finished()) {
            self.connection = Some(opening.join().expect("connecting does not panic")?);
            self.write_from(0)?;
        }
        let mut messages = Vec::new();
        while let Some(frame) = self.with_connection(|connection| connection.receive_frame(Duration::ZERO))?.flatten() {
            if let Some((command, _)) = self.pending.front().filter(|_| self.conversation.is_answered()) {
                self.conversation.send(command);
            }
            if !self.conversation.receive(&frame) {
                messages.push((None, frame.value));
                continue;
            }
            self.frames.push(frame.value);
            if self.conversation.is_answered() {
                let reply = self.conversation.reply_from(std::mem::take(&mut self.frames));
                messages.push((self.pending.pop_front().map(|(_, tag)| tag), reply));
            }
        }
        Ok(messages)
    }

    /// Returns the tags of the commands without a reply.
    pub fn pending(&self) -> impl Iterator<Item = &T> {
        self.pending.iter().map(|(_, tag)| tag)
    }

    pub fn is_opening(&self) -> bool {
        self.opening.is_some()
    }

    pub fn is_closed(&self) -> bool {
        self.opening.is_none() && self.connection.is_none()
    }

    pub fn descriptor(&self) -> Option<BorrowedFd<'_>> {
        self.connection.as_ref().map(AsFd::as_fd)
    }

    fn write_from(&mut self, first: usize) -> Result<(), LiveError> {
        let commands = Vec::from_iter(self.pending.range(first..).map(|(command, _)| command.clone()));
        self.with_connection(|connection| connection.send_all(&commands)).map(drop)
    }

    /// Returns `None` unless the connection is open. It is no error if the server closes it.
    fn with_connection<R>(
        &mut self,
        action: impl FnOnce(&mut RespConnection) -> io::Result<R>,
    ) -> Result<Option<R>, LiveError> {
        use ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
        match self.connection.as_mut().map(action).transpose() {
            Err(error) if matches!(error.kind(), BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof) => {
                self.connection = None;
                Ok(None)
            }
            result => result.map_err(LiveError::connection(&self.server)),
        }
    }
}
