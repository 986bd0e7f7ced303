//! Server and connection commands such as PING, TIME, AUTH, CLIENT, CONFIG and INFO.

use locklab_history::wire::Reply;

use super::call::{Args, Call, CommandResult};
use super::data::Bytes;
use super::error::CommandError;
use super::keys::glob;
use super::number;
use super::settings::{MemoryUsage, StaleReads, Subscriptions};
use super::{Redis, ReplicationRole};

impl Redis {
    /// Times out a client's BLPOP or BRPOP. Returns the reply, or `None` if the client was not blocked.
    pub fn time_out(&mut self, client: locklab_history::wire::ClientId) -> Option<Reply> {
        let before = self.waiting.len();
        self.waiting.retain(|waiting| waiting.client != client);
        (self.waiting.len() < before).then_some(Reply::NilArray)
    }
}

impl Call<'_> {
    pub(super) fn ping(&mut self, args: Args<'_>) -> CommandResult {
        if args.len() > 2 {
            return Err(CommandError::wrong_arity("ping"));
        }
        let text = args.get(1);
        let same_connection = self.redis.settings.subscriptions == Subscriptions::SameConnection;
        // On a subscribed connection, the reply has the form of a pub/sub message.
        if same_connection && self.session().is_some_and(|session| session.subscription_count() > 0) {
            let text = text.map_or(Reply::bulk(""), Reply::bulk);
            return Ok(Reply::Array(vec![Reply::bulk("pong"), text]));
        }
        Ok(text.map_or_else(|| Reply::Status("PONG".into()), Reply::bulk))
    }

    pub(super) fn time(&mut self) -> CommandResult {
        self.used_absolute_time = true;
        let (seconds, micros) = (self.now.wall.div_euclid(1_000_000), self.now.wall.rem_euclid(1_000_000));
        Ok(Reply::Array(vec![Reply::bulk(seconds.to_string()), Reply::bulk(micros.to_string())]))
    }

    pub(super) fn auth(&mut self, args: Args<'_>) -> CommandResult {
        let (user, password) = match args {
            [_, password] => (None, password),
            [_, user, password] => (Some(user), password),
            _ => return Err(CommandError::SYNTAX),
        };
        let is_default_user = user.is_none_or(|user| &**user == b"default");
        match &self.redis.settings.password {
            None if user.is_none() => {
                Err("ERR AUTH <password> called without any password configured for the default user. Are you sure \
                                           your configuration is correct?"
                    .into())
            }
            None if is_default_user => Ok(Reply::ok()),
            Some(expected) if is_default_user && expected.as_slice() == &**password => {
                self.redis.sessions.open(self.caller).is_authenticated = true;
                Ok(Reply::ok())
            }
            _ => Err(CommandError::WRONG_PASSWORD),
        }
    }

    pub(super) fn client(&mut self, args: Args<'_>) -> CommandResult {
        let id = self.caller.map_or(0, |client| i64::from(client.0) + 1);
        match args[1].to_ascii_uppercase().as_slice() {
            b"ID" => Ok(Reply::Integer(id)),
            b"GETNAME" => {
                let name = self.session().and_then(|session| session.name.as_ref());
                Ok(name.map_or(Reply::Nil, |name| Reply::bulk(&**name)))
            }
            b"SETNAME" => {
                if !args[2].iter().all(u8::is_ascii_graphic) {
                    return Err("ERR Client names cannot contain spaces, newlines or special characters.".into());
                }
                let name = (!args[2].is_empty()).then(|| args[2].clone());
                self.redis.sessions.open(self.caller).name = name;
                self.redis.sessions.remove_if_default(self.caller);
                Ok(Reply::ok())
            }
            b"INFO" => {
                let name = self
                    .session()
                    .and_then(|session| session.name.as_ref())
                    .map(Bytes::to_string_lossy)
                    .unwrap_or_default();
                Ok(Reply::bulk(format!("id={id} name={name} db=0 user=default resp=2\n")))
            }
            b"NO-EVICT" if [b"on".as_slice(), b"off"].iter().any(|arg| args[2].eq_ignore_ascii_case(arg)) => {
                Ok(Reply::ok())
            }
            b"NO-EVICT" => Err(CommandError::SYNTAX),
            _ => Err(CommandError::unsupported("ERR this CLIENT subcommand is not modelled")),
        }
    }

    pub(super) fn config(&mut self, args: Args<'_>) -> CommandResult {
        match args[1].to_ascii_uppercase().as_slice() {
            b"GET" => {
                let items = self.configuration().into_iter().filter(|(name, _)| {
                    args[2..].iter().any(|pattern| glob(&pattern.to_ascii_lowercase(), name.as_bytes()))
                });
                Ok(Reply::Array(items.flat_map(|(name, value)| [Reply::bulk(name), Reply::bulk(value)]).collect()))
            }
            b"SET" => {
                let pairs = args[2..].chunks_exact(2);
                if !pairs.remainder().is_empty() {
                    return Err(CommandError::wrong_arity("config|set"));
                }
                for pair in pairs {
                    self.configure(&pair[0], &pair[1])?;
                }
                Ok(Reply::ok())
            }
            b"RESETSTAT" => Ok(Reply::ok()),
            _ => Err(CommandError::unsupported("ERR CONFIG HELP is not modelled")),
        }
    }

    /// Returns the supported configuration parameters and their values.
    fn configuration(&self) -> Vec<(&'static str, String)> {
        let settings = &self.redis.settings;
        // Memory usage is not tracked, so a full server reports a limit of 1 byte, and any other reports no limit.
        let memory = if settings.memory == MemoryUsage::Full { "1" } else { "0" };
        let stale = if settings.stale_reads == StaleReads::Served { "yes" } else { "no" };
        let password = settings.password.as_ref().map(Bytes::to_string_lossy).unwrap_or_default();
        vec![
            ("databases", "1".into()),
            ("maxmemory", memory.into()),
            ("maxmemory-policy", "noeviction".into()),
            ("min-replicas-to-write", settings.min_replicas_to_write.to_string()),
            ("replica-serve-stale-data", stale.into()),
            ("requirepass", password),
        ]
    }

    fn configure(&mut self, name: &[u8], value: &[u8]) -> Result<(), CommandError> {
        let settings = &mut self.redis.settings;
        let name = Bytes::from(name).to_string_lossy().to_ascii_lowercase();
        let failed =
            |reason: &str| format!("ERR CONFIG SET failed (possibly related to argument '{name}') - {reason}").into();
        match name.as_str() {
            "maxmemory" => {
                /// The approximate memory usage of an empty server. Any lower limit, except 0 for none, makes it full.
                const BASELINE_BYTES: u64 = 1_000_000;
                let bytes = std::str::from_utf8(value).ok().and_then(|value| value.parse::<u64>().ok());
                let bytes = bytes.ok_or_else(|| failed("argument must be a memory value"))?;
                settings.memory =
                    if (1..BASELINE_BYTES).contains(&bytes) { MemoryUsage::Full } else { MemoryUsage::Available };
            }
            "min-replicas-to-write" => {
                let min = number::parse_integer(value).and_then(|min| u8::try_from(min).ok());
                settings.min_replicas_to_write =
                    min.ok_or_else(|| failed("argument couldn't be parsed into an integer"))?;
            }
            "replica-serve-stale-data" => {
                settings.stale_reads = match value.to_ascii_lowercase().as_slice() {
                    b"yes" => StaleReads::Served,
                    b"no" => StaleReads::Rejected,
                    _ => return Err(failed("argument must be 'yes' or 'no'")),
                };
            }
            "requirepass" => settings.password = (!value.is_empty()).then(|| Bytes::from(value)),
            _ => {
                return Err(CommandError::unsupported(format!(
                    "ERR Unknown option or number of arguments for CONFIG SET - '{name}'"
                )));
            }
        }
        Ok(())
    }

    pub(super) fn debug(&mut self, args: Args<'_>) -> CommandResult {
        if args[1].eq_ignore_ascii_case(b"SLEEP") && args.len() == 3 {
            // Commands take no time in the model; the simulator adds any delay.
            return Ok(Reply::ok());
        }
        let subcommand = args[1].to_string_lossy();
        Err(CommandError::unsupported(format!(
            "ERR unknown subcommand or wrong number of arguments for '{subcommand}'. Try DEBUG HELP."
        )))
    }

    pub(super) fn hello(&mut self, args: Args<'_>) -> CommandResult {
        match args.get(1).map(|arg| number::parse_integer(arg)) {
            // Only RESP2 is modelled.
            None | Some(Some(2)) if args.len() <= 2 => {}
            Some(None) => return Err("ERR Protocol version is not an integer or out of range".into()),
            Some(Some(2)) | None => return Err(CommandError::unsupported("ERR options of HELLO are not modelled")),
            Some(Some(_)) => return Err(CommandError::unsupported("NOPROTO unsupported protocol version")),
        }
        if self.redis.settings.password.is_some() && !self.session().is_some_and(|session| session.is_authenticated) {
            return Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> \
                        option can be used to authenticate the client and select the RESP protocol version at the same time"
                .into());
        }
        let role = if self.redis.role == ReplicationRole::Master { "master" } else { "replica" };
        let id = self.caller.map_or(0, |client| i64::from(client.0) + 1);
        let text = |text: &str| Reply::bulk(text);
        Ok(Reply::Array(vec![
            text("server"),
            text("redis"),
            text("version"),
            text(&self.version().reported_text()),
            text("proto"),
            Reply::Integer(2),
            text("id"),
            Reply::Integer(id),
            text("mode"),
            text("standalone"),
            text("role"),
            text(role),
            text("modules"),
            Reply::Array(Vec::new()),
        ]))
    }

    pub(super) fn info(&mut self, args: Args<'_>) -> CommandResult {
        let is_requested = |section: &str| {
            args.len() == 1
                || args[1..].iter().any(|arg| {
                    [section, "all", "everything", "default"]
                        .iter()
                        .any(|name| arg.eq_ignore_ascii_case(name.as_bytes()))
                })
        };
        let mut text = String::new();
        if is_requested("server") {
            let version = self.version().reported_text();
            text += &format!("# Server\r\nredis_version:{version}\r\nredis_mode:standalone\r\n");
        }
        if is_requested("replication") {
            let role = if self.redis.role == ReplicationRole::Master { "master" } else { "slave" };
            let replicas = self.redis.replicas.len();
            if !text.is_empty() {
                text += "\r\n";
            }
            text += &format!("# Replication\r\nrole:{role}\r\nconnected_slaves:{replicas}\r\n");
        }
        Ok(Reply::bulk(text))
    }

    pub(super) fn select(&mut self, args: Args<'_>) -> CommandResult {
        match number::parse_integer(&args[1]).map(i32::try_from) {
            Some(Ok(0)) => Ok(Reply::ok()),
            Some(Ok(_)) => Err(CommandError::unsupported("ERR DB index is out of range")),
            Some(Err(_)) => Err("ERR value is out of range, value must between -2147483648 and 2147483647".into()),
            None => Err(CommandError::NOT_INTEGER),
        }
    }

    pub(super) fn reset(&mut self) -> CommandResult {
        self.redis.sessions.close(self.caller);
        Ok(Reply::Status("RESET".into()))
    }
}
