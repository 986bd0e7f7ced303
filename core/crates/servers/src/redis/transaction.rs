//! Transactions: MULTI, EXEC, DISCARD and WATCH.
//!
//! EXEC runs the queued commands atomically and does not roll back on errors. It returns nil if a watched key was
//! modified or has expired.

use locklab_history::wire::Reply;

use super::call::{Args, Call, CommandResult, Context};
use super::dispatch::look_up;
use super::outcome::RedisOutcome;
use super::session::{Transaction, WatchedKey};

impl Call<'_> {
    pub(super) fn multi(&mut self) -> CommandResult {
        if self.in_transaction() {
            return Err("ERR MULTI calls can not be nested".into());
        }
        self.redis.sessions.open(self.caller).transaction = Some(Transaction::default());
        Ok(Reply::ok())
    }

    pub(super) fn discard(&mut self) -> CommandResult {
        if self.end_transaction().is_none() {
            return Err("ERR DISCARD without MULTI".into());
        }
        Ok(Reply::ok())
    }

    pub(super) fn watch(&mut self, args: Args<'_>) -> CommandResult {
        if self.in_transaction() {
            return Err("ERR WATCH inside MULTI is not allowed".into());
        }
        for key in &args[1..] {
            let slot = self.redis.keys.find(key).occupied();
            let was_expired = slot.is_some_and(|index| self.redis.keys.entry(index).is_expired(self.now_ms));
            let session = self.redis.sessions.open(self.caller);
            if !session.watched.iter().any(|watched| watched.key.as_slice() == &**key) {
                session.watched.push(WatchedKey { key: key.clone(), was_expired });
            }
        }
        Ok(Reply::ok())
    }

    pub(super) fn unwatch(&mut self) -> Reply {
        if let Some(session) = self.session_mut() {
            session.unwatch();
        }
        self.redis.sessions.remove_if_default(self.caller);
        Reply::ok()
    }

    pub(super) fn exec(&mut self) -> CommandResult {
        let watch_failed = self.has_failed_watch();
        let Some(transaction) = self.end_transaction() else { return Err("ERR EXEC without MULTI".into()) };
        if transaction.is_aborted {
            return Err("EXECABORT Transaction discarded because of previous errors.".into());
        }
        if watch_failed {
            return Ok(Reply::NilArray);
        }
        self.context = Context::Transaction;
        let mut replies = Vec::with_capacity(transaction.queue.len());
        for command in &transaction.queue {
            let spec = look_up(command.args(), self.version()).expect("queued commands were validated");
            replies.push(match self.run(spec, command.args()) {
                Ok(RedisOutcome::Reply(reply)) => reply,
                // SUBSCRIBE confirms each channel, but only the first confirmation is part of the EXEC reply.
                Ok(RedisOutcome::Subscribed(confirmations)) => confirmations.into_iter().next().unwrap_or(Reply::Nil),
                Ok(RedisOutcome::Blocked(_)) => unreachable!("nothing blocks in a transaction"),
                Err(error) => self.reject(command.args(), error),
            });
        }
        self.context = Context::Direct;
        Ok(Reply::Array(replies))
    }

    /// Returns whether a watched key has been modified since WATCH, or has expired without being deleted yet.
    fn has_failed_watch(&self) -> bool {
        let Some(session) = self.session() else { return false };
        session.watch_failed
            || session.watched.iter().filter(|watched| !watched.was_expired).any(|watched| {
                let slot = self.redis.keys.find(&watched.key).occupied();
                slot.is_some_and(|index| self.redis.keys.entry(index).is_expired(self.now_ms))
            })
    }

    pub(super) fn end_transaction(&mut self) -> Option<Transaction> {
        let session = self.session_mut()?;
        let transaction = session.transaction.take()?;
        session.unwatch();
        self.redis.sessions.remove_if_default(self.caller);
        Some(transaction)
    }
}
