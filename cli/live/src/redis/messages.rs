//! The errors that are specific to Redis servers and deployments.

use std::fmt::Display;

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::{LiveError, LiveErrorKind, tls};
use crate::net::url::UrlError;

pub fn invalid_url(error: UrlError) -> LiveError {
    let invalid = error.expecting(tr!(
        "redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], the same with rediss:// for TLS, \
         or unix:///PATH[?db=N&user=USER&pass=PASSWORD]",
        "redis://[[用户]:密码@]主机[:端口][/数据库]（TLS 使用 rediss://），\
         或 unix:///路径[?db=编号&user=用户&pass=密码]"
    ));
    if !matches!(error, UrlError::WrongScheme(_) | UrlError::UnknownParameter(_)) {
        return invalid;
    }
    invalid.with_hint(tr!(
        "a Sentinel or cluster node takes an ordinary URL; see also --sentinel-master and --cacert",
        "Sentinel 和集群节点也使用普通的 URL；另见 --sentinel-master 和 --cacert"
    ))
}

pub fn not_a_server(path: &str) -> LiveError {
    let message = tr!(
        "{path} does not exist or is not a Redis or Valkey server",
        "{path} 不存在，或不是 Redis 或 Valkey 服务器",
        path
    );
    LiveError::new(LiveErrorKind::Other, message).with_hint(tr!(
        "pass the path of redis-server or valkey-server to --server-binary",
        "请用 --server-binary 指定 redis-server 或 valkey-server 的路径"
    ))
}

pub fn shim_not_loaded() -> LiveError {
    let hint = tr!(
        "set TMPDIR to a path without spaces or colons that is not mounted noexec, or use --clock wall",
        "请将 TMPDIR 设为不含空格和冒号、且未以 noexec 挂载的路径，或改用 --clock wall"
    );
    LiveError::unusable("redis-server", tr!("it did not load the virtual clock", "未能加载虚拟时钟"), hint)
}

/// Reports that the server derives the time from a processor counter, which the shim cannot control.
pub fn hardware_clock() -> LiveError {
    let cause = tr!("it does not follow the virtual clock on this processor", "在此处理器上无法跟随虚拟时钟");
    LiveError::unusable("valkey-server", cause, tr!("use --clock wall", "请改用 --clock wall"))
}

pub fn closed_at_login(server: impl Display, uses_tls: bool) -> LiveError {
    let cause = tr!("connection closed by peer before the first reply", "连接在首次回复之前被对端关闭");
    let hint = if uses_tls {
        tls::client_certificate_hint()
    } else {
        tr!("if this is a TLS port, use rediss://", "如果这是 TLS 端口，请使用 rediss://")
    };
    LiveError::unusable(server, cause, hint)
}

pub fn not_a_sentinel(server: impl Display) -> LiveError {
    let hint = tr!(
        "use a Sentinel's address (port 26379 by default), or omit --sentinel-master",
        "请使用 Sentinel 的地址（默认端口 26379），或去掉 --sentinel-master"
    );
    LiveError::unusable(server, tr!("it is not a Sentinel", "它不是 Sentinel"), hint)
        .with_kind(LiveErrorKind::InvalidInput)
}

/// Reports that `name` is not among the `known` masters, or that there is no name and no single choice.
pub fn unknown_master(sentinel: impl Display, name: Option<&str>, known: &[String]) -> LiveError {
    let choose = tr!(
        "pass --sentinel-master with one of: {names}",
        "请用 --sentinel-master 指定其中之一：{names}",
        names = Text::list(known)
    );
    let (cause, hint) = match name {
        _ if known.is_empty() => {
            (tr!("this Sentinel monitors no master", "该 Sentinel 没有监控任何主节点"), master_hint())
        }
        Some(name) => (tr!("unknown master name \"{name}\"", "未知的主节点名称 \"{name}\"", name), choose),
        None => (tr!("this Sentinel monitors several masters", "该 Sentinel 监控着多个主节点"), choose),
    };
    LiveError::unusable(sentinel, cause, hint).with_kind(LiveErrorKind::InvalidInput)
}

/// Reports that a master that a Sentinel or cluster node announced does not answer.
pub fn master_unreachable(announcer: impl Display, error: LiveError) -> LiveError {
    let hint = tr!(
        "the Sentinel or cluster announces this master; if it is down, retry after the failover; \
         behind NAT or Docker, announce an address that this machine can reach",
        "该主节点地址由 Sentinel 或集群通告；如果它已宕机，请在故障转移后重试；\
         使用 NAT 或 Docker 时，请通告本机可达的地址"
    );
    LiveError::unusable(announcer, error.message, hint)
}

pub fn cluster_down(server: impl Display) -> LiveError {
    LiveError::unusable(server, tr!("the cluster is down", "集群已下线"), cluster_down_hint())
}

pub fn failed_over(server: impl Display) -> LiveError {
    let hint = tr!(
        "retry after the failover; to see what one does to a lock: locklab run sentinel/lock-lost",
        "请在故障转移结束后重试；要了解故障转移对锁的影响：locklab run sentinel/lock-lost"
    );
    LiveError::unusable(server, tr!("the master changed during the run", "运行期间主节点发生了切换"), hint)
}

pub fn read_only_replica(server: impl Display, master: &str) -> LiveError {
    let cause = tr!("it is a read-only replica of {master}", "它是 {master} 的只读副本", master);
    LiveError::unusable(server, cause, master_hint())
}

/// Reports that two URLs lead to the same server.
pub fn duplicate_server(first: &str, second: impl Display) -> LiveError {
    let cause = tr!("it leads to the same server as {first}", "它与 {first} 指向同一台服务器", first);
    let hint = tr!(
        "Redlock needs independent servers; for a cluster or Sentinel, one --redis is enough",
        "Redlock 需要相互独立的服务器；集群或 Sentinel 只需一个 --redis"
    );
    LiveError::unusable(second, cause, hint).with_kind(LiveErrorKind::InvalidInput)
}

/// Reports an error reply to a command that the driver depends on.
pub fn refused(server: impl Display, reply: &str) -> LiveError {
    LiveError::refused(server, reply).with_hint(reply_hint(reply))
}

/// Returns whether an error reply is due to the server's state or configuration, and not to the command.
pub fn is_deployment_error(reply: &str) -> bool {
    reply_hint(reply).is_some()
}

/// Returns the hint for such a reply.
fn reply_hint(reply: &str) -> Option<Text> {
    Some(match error_code(reply) {
        "NOAUTH" | "WRONGPASS" => tr!(
            "check the password and user: redis://[USER]:PASSWORD@HOST, or set REDISCLI_AUTH; \
             if a Sentinel has its own password, set LOCKLAB_SENTINEL_AUTH",
            "请检查密码和用户名：redis://[用户]:密码@主机，或设置 REDISCLI_AUTH；\
             如果 Sentinel 有单独的密码，请设置 LOCKLAB_SENTINEL_AUTH"
        ),
        "NOPERM" => tr!(
            "these ACL rules are enough for a run: ~locklab:* &locklab:* +@all -@dangerous +info",
            "以下 ACL 规则即可满足运行需要：~locklab:* &locklab:* +@all -@dangerous +info"
        ),
        "READONLY" | "MASTERDOWN" | "UNBLOCKED" => master_hint(),
        "CLUSTERDOWN" => cluster_down_hint(),
        "MOVED" | "ASK" | "TRYAGAIN" => tr!(
            "retry after the failover or resharding; if there is none, give the keys of a transaction one hash tag",
            "请在故障转移或重新分片结束后重试；如果两者都没有发生，请让同一事务的键使用相同的哈希标签"
        ),
        "OOM" => tr!("free some memory or raise maxmemory", "请释放内存或调大 maxmemory"),
        "NOREPLICAS" => tr!(
            "reconnect the replicas that min-replicas-to-write requires",
            "请恢复 min-replicas-to-write 所要求的副本"
        ),
        "LOADING" | "BUSY" | "MISCONF" | "DENIED" if reply.contains(" Redis ") || reply.contains(" Valkey ") => {
            tr!("check the server's log, and retry when it accepts commands", "请查看服务器日志，待其恢复后重试")
        }
        "ERR" if reply.starts_with("ERR DB index") || reply.starts_with("ERR SELECT") => {
            tr!("remove the database number from the URL", "请去掉 URL 中的数据库编号")
        }
        "ERR" if reply.starts_with("ERR AUTH") || reply.starts_with("ERR Client sent AUTH") => tr!(
            "this server has no password; remove it from the URL and unset REDISCLI_AUTH",
            "该服务器没有密码；请从 URL 中去掉密码，并取消 REDISCLI_AUTH"
        ),
        _ => return None,
    })
}

/// Also recognizes the errors that scripts and old versions report as a plain `ERR`.
fn error_code(reply: &str) -> &str {
    let phrases = [
        ("ACL failure in script", "NOPERM"),
        ("The user executing the script", "NOPERM"),
        ("ERR invalid password", "WRONGPASS"),
    ];
    let known = phrases.into_iter().find(|(phrase, _)| reply.contains(phrase));
    known.map_or_else(|| reply.split(' ').next().unwrap_or_default(), |(_, code)| code)
}

fn cluster_down_hint() -> Text {
    tr!(
        "find the failed master or unassigned slots with redis-cli --cluster check HOST:PORT",
        "请用 redis-cli --cluster check 主机:端口 查找故障的主节点或未分配的槽"
    )
}

fn master_hint() -> Text {
    tr!("use the address of the master, or of a Sentinel that monitors it", "请使用主节点或监控它的 Sentinel 的地址")
}
