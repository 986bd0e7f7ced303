//! Distinguishes the replies on a connection from the messages that the server sends by itself.
//!
//! Most commands get one frame. The subscription commands get one *confirmation* per channel: `SUBSCRIBE a b` is
//! answered by `[subscribe, a, 1]` and `[subscribe, b, 2]`, which end in the number of subscriptions.
//!
//! Sources: "RESP protocol spec" (pushes), and the Redis documentation of `SUBSCRIBE` and `CLIENT REPLY`.

use locklab_core::wire::{Command, Reply};

use super::Frame;

/// What the commands and frames so far imply for the next frame.
#[derive(Debug, Default)]
pub struct RespConversation {
    mode: ReplyMode,
    /// The number of frames that the last command has yet to get.
    expected: usize,
    /// The lowercase name of the last command, if the server confirms each of its channels separately.
    confirmation: Option<String>,
    /// Whether there are ordinary subscriptions in RESP2, where a message looks like any other array.
    has_subscriptions: bool,
    /// Whether there are sharded subscriptions in RESP2. The server counts them separately.
    has_sharded_subscriptions: bool,
    /// Whether frames can arrive that answer no command.
    pub is_listening: bool,
}

/// The setting of `CLIENT REPLY`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ReplyMode {
    #[default]
    On,
    Off,
    Skip,
}

impl RespConversation {
    /// Records a command. Any earlier one must have got its reply, or been abandoned.
    pub fn send(&mut self, command: &Command) {
        let word = |index| command.arg(index).unwrap_or_default().to_ascii_lowercase();
        let [name, subcommand, setting] = [0, 1, 2].map(word);
        let (mode, is_answered) = match (self.mode, &*name, &*subcommand, &*setting) {
            (_, "client", "reply", "on") => (ReplyMode::On, true),
            (_, "client", "reply", "off") => (ReplyMode::Off, false),
            (ReplyMode::Off, "reset", ..) => (ReplyMode::On, true),
            (ReplyMode::Off, ..) => (ReplyMode::Off, false),
            (_, "client", "reply", "skip") => (ReplyMode::Skip, false),
            (mode, ..) => (ReplyMode::On, mode == ReplyMode::On),
        };
        let is_subscription = name.ends_with("subscribe");
        let enables_pushes = is_subscription || (name == "client" && subcommand == "tracking") || !is_answered;
        self.is_listening = name != "quit" && (self.is_listening || enables_pushes);
        // `UNSUBSCRIBE` without arguments gets an unknown number of confirmations. Only the first counts as its reply.
        let frames = if is_subscription { command.args().len().saturating_sub(1).max(1) } else { 1 };
        (self.mode, self.expected) = (mode, if is_answered { frames } else { 0 });
        self.confirmation = is_subscription.then_some(name);
    }

    /// Records a frame from the server, and returns whether it is part of the last command's reply.
    pub fn receive(&mut self, frame: &Frame) -> bool {
        let items = if let Reply::Array(items) = &frame.value { &items[..] } else { &[] };
        let kind = items.first().and_then(Reply::text).unwrap_or_default();
        let is_awaited = self.expected > 0 && self.confirmation.as_ref() == Some(&kind);
        let is_confirmation = kind.ends_with("subscribe");
        // Without a subscription, an array that starts with `message` is just data, such as the reply to `LRANGE`.
        let is_subscribed = self.has_subscriptions || self.has_sharded_subscriptions;
        let is_pubsub = is_awaited || (is_subscribed && (is_confirmation || kind.ends_with("message")));
        if is_pubsub && is_confirmation && !frame.is_push {
            let has_any_left = items.last() != Some(&Reply::Integer(0));
            match kind.as_str() {
                "ssubscribe" | "sunsubscribe" => self.has_sharded_subscriptions = has_any_left,
                _ => self.has_subscriptions = has_any_left,
            }
        } else if matches!(&frame.value, Reply::Status(status) if status == "RESET") {
            (self.has_subscriptions, self.has_sharded_subscriptions) = (false, false);
        }
        let is_reply = is_awaited || (self.expected > 0 && !is_pubsub && !frame.is_push);
        if is_reply {
            // An error, or `QUEUED` in a transaction, takes the place of all confirmations.
            self.expected = if is_awaited { self.expected - 1 } else { 0 };
        }
        is_reply
    }

    /// Returns whether the last command has got all of its frames.
    pub fn is_answered(&self) -> bool {
        self.expected == 0
    }

    /// Returns whether the last command's reply consists of one confirmation per channel.
    pub fn is_subscription(&self) -> bool {
        self.confirmation.is_some()
    }
}
