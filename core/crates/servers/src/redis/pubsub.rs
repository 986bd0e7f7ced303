//! Pub/sub commands, which locks use to wake up waiting clients.
//!
//! Delivery is at most once, and only to clients that are subscribed when the message is published.

use locklab_history::wire::{Reply, Verb};

use super::call::{Args, Call, CommandResult};
use super::data::Bytes;
use super::effect::ReplicatedChange;
use super::error::CommandError;
use super::keys::glob;
use super::outcome::{RedisDelivery, RedisOutcome};
use super::session::Session;

impl Call<'_> {
    pub(super) fn publish(&mut self, verb: Verb, args: Args<'_>) -> CommandResult {
        let (channel, message) = (&args[1], &args[2]);
        // SSUBSCRIBE is not modelled, so SPUBLISH never has subscribers.
        let receivers = if verb == Verb::Publish { self.deliver(channel, message) } else { 0 };
        let (channel, message) = (channel.clone(), message.clone());
        self.record(ReplicatedChange::Publish { channel, message });
        Ok(Reply::Integer(receivers))
    }

    /// Delivers a message and returns the number of matching subscriptions.
    pub(super) fn deliver(&mut self, channel: &[u8], message: &[u8]) -> i64 {
        let mut receivers = 0;
        for (caller, session) in self.redis.sessions.iter() {
            let exact = session.channels.iter().filter(|name| name.as_slice() == channel);
            let exact = exact.map(|_| vec![Reply::bulk("message"), Reply::bulk(channel), Reply::bulk(message)]);
            let patterns = session.patterns.iter().filter(|pattern| glob(pattern, channel));
            let patterns = patterns.map(|pattern| {
                vec![Reply::bulk("pmessage"), Reply::bulk(&**pattern), Reply::bulk(channel), Reply::bulk(message)]
            });
            for items in exact.chain(patterns) {
                receivers += 1;
                if let Some(client) = caller {
                    self.deliveries.push((client, RedisDelivery::Message(Reply::Array(items))));
                }
            }
        }
        receivers
    }

    pub(super) fn subscribe(&mut self, verb: Verb, args: Args<'_>) -> Result<RedisOutcome, CommandError> {
        let (kind, is_pattern) = match verb {
            Verb::Subscribe => ("subscribe", false),
            _ => ("psubscribe", true),
        };
        let session = self.redis.sessions.open(self.caller);
        let mut confirmations = Vec::with_capacity(args.len() - 1);
        for arg in &args[1..] {
            let names = subscribed_names(session, is_pattern);
            if !names.iter().any(|name| name.as_slice() == &**arg) {
                names.push(arg.clone());
            }
            confirmations.push(confirmation(kind, Some(arg), session));
        }
        Ok(RedisOutcome::Subscribed(confirmations))
    }

    /// Unsubscribes from the given channels or patterns, or from all if none are given.
    pub(super) fn unsubscribe(&mut self, verb: Verb, args: Args<'_>) -> Result<RedisOutcome, CommandError> {
        let (kind, is_pattern) = match verb {
            Verb::Unsubscribe => ("unsubscribe", false),
            _ => ("punsubscribe", true),
        };
        let session = self.redis.sessions.open(self.caller);
        let to_remove: Vec<Bytes> = match &args[1..] {
            [] => subscribed_names(session, is_pattern).clone(),
            named => named.to_vec(),
        };
        let mut confirmations = Vec::with_capacity(to_remove.len().max(1));
        for removed in &to_remove {
            subscribed_names(session, is_pattern).retain(|name| name != removed);
            confirmations.push(confirmation(kind, Some(removed), session));
        }
        if confirmations.is_empty() {
            confirmations.push(confirmation(kind, None, session));
        }
        self.redis.sessions.remove_if_default(self.caller);
        Ok(RedisOutcome::Subscribed(confirmations))
    }

    pub(super) fn pubsub(&mut self, args: Args<'_>) -> CommandResult {
        let sessions = &self.redis.sessions;
        match args[1].to_ascii_uppercase().as_slice() {
            b"CHANNELS" => {
                let mut channels: Vec<&Bytes> = sessions.iter().flat_map(|(_, session)| &session.channels).collect();
                channels.sort_unstable();
                channels.dedup();
                let matching =
                    channels.into_iter().filter(|name| args.get(2).is_none_or(|pattern| glob(pattern, name)));
                Ok(Reply::Array(matching.map(|name| Reply::bulk(&**name)).collect()))
            }
            b"NUMSUB" => {
                let count = |channel: &[u8]| {
                    let all = sessions.iter().flat_map(|(_, session)| &session.channels);
                    all.filter(|name| name.as_slice() == channel).count() as i64
                };
                let items = args[2..].iter().flat_map(|arg| [Reply::bulk(arg), Reply::Integer(count(arg))]);
                Ok(Reply::Array(items.collect()))
            }
            b"NUMPAT" => {
                let mut patterns: Vec<&Bytes> = sessions.iter().flat_map(|(_, session)| &session.patterns).collect();
                patterns.sort_unstable();
                patterns.dedup();
                Ok(Reply::Integer(patterns.len() as i64))
            }
            _ => Err(CommandError::unsupported("ERR PUBSUB HELP is not modelled")),
        }
    }
}

fn subscribed_names(session: &mut Session, is_pattern: bool) -> &mut Vec<Bytes> {
    if is_pattern { &mut session.patterns } else { &mut session.channels }
}

fn confirmation(kind: &str, name: Option<&[u8]>, session: &Session) -> Reply {
    let name = name.map_or(Reply::Nil, Reply::bulk);
    Reply::Array(vec![Reply::bulk(kind), name, Reply::Integer(session.subscription_count() as i64)])
}
