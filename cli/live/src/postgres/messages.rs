//! The errors that are specific to PostgreSQL servers.

use std::fmt::Display;

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::LiveError;
use crate::net::url::UrlError;

pub fn invalid_url(error: UrlError) -> LiveError {
    error.expecting(url_syntax())
}

pub fn tls_disabled(server: impl Display) -> LiveError {
    let hint = tr!(
        "set ssl = on in postgresql.conf, or use sslmode=disable",
        "请在 postgresql.conf 中设置 ssl = on，或使用 sslmode=disable"
    );
    LiveError::unusable(server, tr!("it does not accept TLS connections", "该服务器不接受 TLS 连接"), hint)
}

pub fn password_required(server: impl Display) -> LiveError {
    LiveError::unusable(server, tr!("a password is required", "需要密码"), password_hint())
}

pub fn unsupported_authentication(server: impl Display) -> LiveError {
    let hint = tr!("use scram-sha-256 or trust in pg_hba.conf", "请在 pg_hba.conf 中使用 scram-sha-256 或 trust");
    LiveError::unusable(server, tr!("unsupported authentication method", "不支持该认证方式"), hint)
}

pub fn too_many_iterations(server: impl Display, count: u64, max: u64) -> LiveError {
    let cause = tr!(
        "it requests {count} SCRAM iterations; the limit is {max}",
        "服务器要求 {count} 次 SCRAM 迭代，上限为 {max}",
        count = count.to_string(),
        max
    );
    let hint = tr!(
        "if this is the right server, run SET scram_iterations TO 4096 and reset the password",
        "如果服务器无误，请执行 SET scram_iterations TO 4096 并重设密码"
    );
    LiveError::unusable(server, cause, hint)
}

pub fn too_old(server: impl Display, version: &str, min: u32) -> LiveError {
    let cause = tr!("PostgreSQL {version} is too old", "PostgreSQL {version} 版本过低", version);
    LiveError::unusable(server, cause, tr!("use version {min} or newer", "请使用 {min} 或更高版本", min))
}

pub fn behind_pooler(server: impl Display) -> LiveError {
    let cause = tr!("the address belongs to a connection pooler", "该地址指向连接池");
    LiveError::unusable(server, cause, tr!("connect to the server directly", "请直接连接数据库服务器"))
}

pub fn standby(server: impl Display) -> LiveError {
    let cause = tr!("it is a read-only standby", "该服务器是只读备库");
    LiveError::unusable(server, cause, tr!("connect to the primary", "请连接主库"))
}

pub fn cannot_create_schema(server: impl Display, user: &str, database: &str) -> LiveError {
    let cause = tr!("{user} lacks permission to create a schema", "{user} 没有创建 schema 的权限", user);
    let hint = tr!(
        "as the database owner, run GRANT CREATE ON DATABASE {database} TO {user}",
        "请以数据库所有者身份执行 GRANT CREATE ON DATABASE {database} TO {user}",
        database,
        user
    );
    LiveError::unusable(server, cause, hint)
}

/// Reports an error reply, which starts with a SQLSTATE, to a login or to one of the driver's own statements.
pub fn refused(server: impl Display, reply: &str) -> LiveError {
    let hint = match reply.split(' ').next() {
        Some("28P01") => Some(password_hint()),
        Some("28000") => Some(tr!(
            "check that pg_hba.conf lets this user connect from here; a `hostssl` line needs sslmode=require",
            "请检查 pg_hba.conf 是否允许该用户从本机连接；hostssl 规则需要 sslmode=require"
        )),
        Some("3D000") => {
            Some(tr!("specify an existing database: {syntax}", "请指定已存在的数据库：{syntax}", syntax = url_syntax()))
        }
        _ => None,
    };
    LiveError::refused(server, reply).with_hint(hint)
}

fn password_hint() -> Text {
    tr!("check the password in the URL: {syntax}", "请检查 URL 中的密码：{syntax}", syntax = url_syntax())
}

fn url_syntax() -> Text {
    tr!("postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE]", "postgres://用户[:密码]@主机[:端口][/数据库]")
}
