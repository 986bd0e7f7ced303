//! The options that select external servers.

use std::env;

use clap::Args;
use locklab_core::tr;
use locklab_live::{External, ExternalRedis, ExternalServers, PostgresEndpoint, RedisOptions, TlsOptions};

use crate::error::CliError;

/// The addresses of external Redis deployments, and the TLS options.
#[derive(Debug, Args)]
pub struct ExternalArgs {
    /// An external Redis: `redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]`, `rediss://...` or `unix:///PATH`.
    ///
    /// It can be a standalone server, a Sentinel or any node of a cluster. Repeat it for Redlock's nodes. The password
    /// can also come from REDISCLI_AUTH. A run uses the wall clock and temporary keys, which it deletes afterwards.
    #[arg(long, value_name = "URL")]
    redis: Vec<String>,
    /// The master to use if --redis is a Sentinel [default: the only one that it monitors].
    #[arg(long, value_name = "NAME", requires = "redis")]
    sentinel_master: Option<String>,
    /// The CA certificates to verify a TLS server with [default: the system's].
    #[arg(long, value_name = "FILE")]
    cacert: Option<String>,
    /// The client certificate for TLS.
    #[arg(long, value_name = "FILE")]
    cert: Option<String>,
    /// The private key of the client certificate.
    #[arg(long, value_name = "FILE", requires = "cert")]
    key: Option<String>,
    /// Do not verify the Redis server's TLS certificate.
    #[arg(long, requires = "redis")]
    insecure: bool,
}

impl ExternalArgs {
    /// Parses the URLs and reads the TLS files, without connecting.
    pub fn servers(&self, postgres: Option<&str>) -> Result<ExternalServers, CliError> {
        let ExternalArgs { redis, sentinel_master, cacert, cert, key, insecure } = self;
        let password = |variable| env::var(variable).ok().filter(|password| !password.is_empty());
        let options = RedisOptions {
            password: password("REDISCLI_AUTH"),
            sentinel_master: sentinel_master.clone(),
            sentinel_password: password("LOCKLAB_SENTINEL_AUTH"),
            tls: TlsOptions { cacert: cacert.clone(), cert: cert.clone(), key: key.clone(), insecure: *insecure },
        };
        let redis = (!redis.is_empty()).then(|| ExternalRedis::parse(redis, &options)).transpose()?;
        let postgres = postgres.map(|url| PostgresEndpoint::parse(url, &options.tls)).transpose()?;
        let uses_tls = redis.iter().any(ExternalRedis::uses_tls) || postgres.iter().any(PostgresEndpoint::uses_tls);
        // Do not send a password in plain text if the user expects TLS.
        if options.tls != TlsOptions::default() && !uses_tls {
            return Err(CliError::input(tr!(
                "TLS options were given, but no URL uses TLS",
                "指定了 TLS 选项，但没有 URL 使用 TLS"
            ))
            .hint(tr!(
                "use rediss:// for Redis, or ?sslmode=verify-full for PostgreSQL",
                "Redis 请使用 rediss://，PostgreSQL 请加上 ?sslmode=verify-full"
            )));
        }
        Ok(ExternalServers { redis: redis.map(External::new), postgres: postgres.map(External::new) })
    }
}
