//! Turns the options that select external servers into the live driver's endpoints.

use std::env;

use locklab_core::api::LoadedScenario;
use locklab_core::locks::LockSpec;
use locklab_core::replay::Override;
use locklab_core::scenario::{StatedKeys, Topology};
use locklab_core::tr;
use locklab_live_driver::{External, ExternalRedis, LiveOptions, RedisOptions, TlsOptions};

use crate::error::CliError;
use crate::input::external::ExternalArgs;

/// Parses the URLs and reads the TLS files, without connecting.
pub fn external_redis(args: &ExternalArgs) -> Result<Option<ExternalRedis>, CliError> {
    let ExternalArgs { redis, sentinel_master, cacert, cert, key, insecure } = args;
    let password = |variable| env::var(variable).ok().filter(|password| !password.is_empty());
    let options = RedisOptions {
        password: password("REDISCLI_AUTH"),
        sentinel_master: sentinel_master.clone(),
        sentinel_password: password("LOCKLAB_SENTINEL_AUTH"),
        tls: TlsOptions { cacert: cacert.clone(), cert: cert.clone(), key: key.clone(), insecure: *insecure },
    };
    let redis = (!redis.is_empty()).then(|| ExternalRedis::parse(redis, &options)).transpose()?;
    let uses_tls = redis.iter().any(ExternalRedis::uses_tls);
    // TLS options show that the user expects encryption, so fail rather than send a password in plain text.
    if options.tls != TlsOptions::default() && !uses_tls {
        return Err(CliError::input(tr!("TLS options were given, but no URL uses TLS"))
            .hint(tr!("use rediss:// instead of redis://")));
    }
    Ok(redis)
}

/// Gives a quorum lock one node for each of several addresses, unless the file states a number, or needs more.
pub fn with_given_nodes(options: &LiveOptions, loaded: &LoadedScenario, lock: &LockSpec) -> LoadedScenario {
    let given = options.external.as_ref().map_or(0, External::address_count);
    let Topology::Independent { nodes: nodes @ 2.. } = loaded.scenario.topology_for(lock) else {
        return loaded.clone();
    };
    if given < 2 || given == usize::from(nodes) || StatedKeys::new(&loaded.text()).contains("servers", "nodes") {
        return loaded.clone();
    }
    let settings = [("servers.redis", "independent".to_owned()), ("servers.nodes", given.to_string())];
    let overrides =
        loaded.overrides.iter().cloned().chain(settings.map(|(key, value)| Override { key: key.into(), value }));
    LoadedScenario::new(&loaded.source, overrides.collect(), &[&*lock.name]).unwrap_or_else(|_| loaded.clone())
}
