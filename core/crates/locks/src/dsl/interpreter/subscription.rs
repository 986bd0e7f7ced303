//! The channels that an acquire has subscribed to, and the messages that it has yet to read.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::wire::{Bytes, Command, NodeId, Reply};
use locklab_history::{CodeLocation, Phase};

use crate::dsl::DefinitionLine;
use crate::machine::Context;

/// The client's end of its Pub/Sub connection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Subscriptions {
    channels: Vec<Channel>,
    /// The unread messages, oldest first. Duplicates are dropped, so that a search has finitely many states.
    unread: VecDeque<Reply>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Channel {
    name: Bytes,
    subscribed_at: CodeLocation,
}

impl Subscriptions {
    /// Records a `SUBSCRIBE` or an `UNSUBSCRIBE` when it is sent, because it can take effect without a reply.
    pub fn on_send(&mut self, line: &DefinitionLine, command: &Command) {
        let Some(name) = command.args().get(1) else { return };
        self.channels.retain(|channel| channel.name != *name);
        if line.verb() == Some("SUBSCRIBE") {
            self.channels.push(Channel { name: name.clone(), subscribed_at: line.location() });
        } else if self.channels.is_empty() {
            self.unread.clear();
        }
    }

    /// Keeps a pushed message if it is for one of the channels.
    pub fn on_push(&mut self, push: &Reply) {
        let Reply::Array(items) = push else { return };
        let [_kind, Reply::Bulk(name), message] = &items[..] else { return };
        if self.channels.iter().any(|channel| channel.name.as_slice() == name) && !self.unread.contains(message) {
            self.unread.push_back(message.clone());
        }
    }

    /// Removes the oldest unread message.
    pub fn read(&mut self) -> Option<Reply> {
        self.unread.pop_front()
    }

    /// Leaves all channels, without waiting for the replies.
    pub fn close(&mut self, cx: &mut Context, node: NodeId) {
        for Channel { name, subscribed_at } in std::mem::take(self).channels {
            let command = [Bytes::from("UNSUBSCRIBE"), name].into_iter().collect();
            cx.send(node, Phase::Acquire, subscribed_at, Arc::new(command));
        }
    }
}
