//! Distinguishes the replies on a connection from the messages that the server sends by itself.
//!
//! Most commands get one frame. The subscription commands get one *confirmation* per channel: `SUBSCRIBE a b` is
//! answered by `[subscribe, a, 1]` and `[subscribe, b, 2]`, which end in the number of subscriptions. RESP3 marks
//! confirmations and published messages as *pushes*. In RESP2 they are plain arrays, recognizable only by their first
//! item and by the connection having a subscription.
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
    /// If the last command was a subscription command, its lowercase name, with which each confirmation starts.
    confirmation_kind: Option<String>,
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
    /// Only the next command gets no reply.
    Skip,
}

impl RespConversation {
    /// Records a command. Any earlier one must have got its reply, or been abandoned.
    pub fn send(&mut self, command: &Command) {
        let word = |index| command.arg(index).unwrap_or_default().to_ascii_lowercase();
        let [name, subcommand, setting] = [0, 1, 2].map(word);
        // The mode for the next command, and whether the server replies to this one.
        let (mode, gets_reply) = match (self.mode, &*name, &*subcommand, &*setting) {
            (_, "client", "reply", "on") => (ReplyMode::On, true),
            (_, "client", "reply", "off") => (ReplyMode::Off, false),
            (ReplyMode::Off, "reset", ..) => (ReplyMode::On, true),
            (ReplyMode::Off, ..) => (ReplyMode::Off, false),
            (_, "client", "reply", "skip") => (ReplyMode::Skip, false),
            (mode, ..) => (ReplyMode::On, mode == ReplyMode::On),
        };
        let is_subscription = name.ends_with("subscribe");
        // Nothing waits for a reply to a silenced command, so any frame that it still causes is read as a push.
        let enables_pushes = is_subscription || (name == "client" && subcommand == "tracking") || !gets_reply;
        self.is_listening = name != "quit" && (self.is_listening || enables_pushes);
        // `UNSUBSCRIBE` without arguments gets an unknown number of confirmations. Only the first counts as its reply.
        let frames = if is_subscription { command.args().len().saturating_sub(1).max(1) } else { 1 };
        (self.mode, self.expected) = (mode, if gets_reply { frames } else { 0 });
        self.confirmation_kind = is_subscription.then_some(name);
    }

    /// Records a frame from the server, and returns whether it is part of the last command's reply.
    pub fn receive(&mut self, frame: &Frame) -> bool {
        let items = if let Reply::Array(items) = &frame.value { &items[..] } else { &[] };
        let kind = items.first().and_then(Reply::text).unwrap_or_default();
        let confirms_last_command = self.expected > 0 && self.confirmation_kind.as_ref() == Some(&kind);
        let is_confirmation = kind.ends_with("subscribe");
        // Without a subscription, an array that starts with `message` is just data, such as the reply to `LRANGE`.
        let is_subscribed = self.has_subscriptions || self.has_sharded_subscriptions;
        let is_pubsub = confirms_last_command || (is_subscribed && (is_confirmation || kind.ends_with("message")));
        if is_pubsub && is_confirmation && !frame.is_push {
            // A RESP2 confirmation ends in the number of remaining subscriptions.
            let has_any_left = items.last() != Some(&Reply::Integer(0));
            match kind.as_str() {
                "ssubscribe" | "sunsubscribe" => self.has_sharded_subscriptions = has_any_left,
                _ => self.has_subscriptions = has_any_left,
            }
        } else if matches!(&frame.value, Reply::Status(status) if status == "RESET") {
            (self.has_subscriptions, self.has_sharded_subscriptions) = (false, false);
        }
        let is_ordinary_reply = self.expected > 0 && !is_pubsub && !frame.is_push;
        let is_reply = confirms_last_command || is_ordinary_reply;
        if is_reply {
            // An error, or `QUEUED` in a transaction, takes the place of all confirmations.
            self.expected = if confirms_last_command { self.expected - 1 } else { 0 };
        }
        is_reply
    }

    /// Returns whether the last command has got all of its frames.
    pub fn is_answered(&self) -> bool {
        self.expected == 0
    }

    /// Joins the frames of the last command's reply. `SUBSCRIBE a b` gets one per channel, and these become one array.
    pub fn reply_from(&self, mut frames: Vec<Reply>) -> Reply {
        if self.confirmation_kind.is_some() && matches!(frames.last(), Some(Reply::Array(_))) {
            return Reply::Array(frames);
        }
        frames.pop().unwrap_or_else(|| Reply::Status("(no reply)".into()))
    }
}
