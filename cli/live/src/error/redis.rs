//! Errors that are specific to external Redis deployments.

use std::fmt::Display;

use locklab_core::i18n::Text;
use locklab_core::tr;

use super::{Incompatibility, LiveError, tls};

/// The reason that an external Redis deployment cannot be used.
#[derive(Clone, Debug)]
pub enum RedisProblem {
    /// The server closed the connection before its first reply.
    ClosedAtLogin {
        /// Whether the URL is `rediss://`.
        uses_tls: bool,
    },
    /// A master name was given for a server that is not a Sentinel.
    NotASentinel,
    /// The Sentinel does not monitor the named master, or no name was given and there is no single choice.
    UnknownMaster {
        /// The requested name.
        name: Option<String>,
        /// The names that the Sentinel monitors.
        known: Vec<String>,
    },
    /// A master that a Sentinel or cluster node announced does not answer.
    MasterUnreachable(Box<LiveError>),
    /// The cluster does not serve all hash slots.
    ClusterDown,
    /// A master was replaced during the run.
    FailedOver,
    /// The server is a replica.
    Replica {
        /// The address of its master.
        master: String,
    },
    /// This earlier URL leads to the same server.
    Duplicate(String),
}

impl RedisProblem {
    pub(crate) fn at(self, server: impl Display) -> LiveError {
        LiveError::incompatible(server, Incompatibility::Redis(self))
    }

    pub(super) fn is_bad_input(&self) -> bool {
        matches!(self, Self::NotASentinel | Self::UnknownMaster { .. } | Self::Duplicate(_))
    }

    pub(super) fn message(&self) -> Text {
        match self {
            Self::ClosedAtLogin { .. } => {
                tr!("connection closed by peer before the first reply", "连接在首次回复之前被对端关闭")
            }
            Self::NotASentinel => tr!("it is not a Sentinel", "它不是 Sentinel"),
            Self::UnknownMaster { known, .. } if known.is_empty() => {
                tr!("this Sentinel monitors no master", "该 Sentinel 没有监控任何主节点")
            }
            Self::UnknownMaster { name: Some(name), .. } => {
                tr!("unknown master name \"{name}\"", "未知的主节点名称 \"{name}\"", name)
            }
            Self::UnknownMaster { name: None, .. } => {
                tr!("this Sentinel monitors several masters", "该 Sentinel 监控着多个主节点")
            }
            Self::MasterUnreachable(error) => error.message(),
            Self::ClusterDown => tr!("the cluster is down", "集群已下线"),
            Self::FailedOver => tr!("the master changed during the run", "运行期间主节点发生了切换"),
            Self::Replica { master } => {
                tr!("it is a read-only replica of {master}", "它是 {master} 的只读副本", master)
            }
            Self::Duplicate(first) => {
                tr!("it leads to the same server as {first}", "它与 {first} 指向同一台服务器", first)
            }
        }
    }

    pub(super) fn hint(&self) -> Text {
        match self {
            Self::ClosedAtLogin { uses_tls: true } => tls::client_certificate_hint(),
            Self::ClosedAtLogin { uses_tls: false } => {
                tr!("if this is a TLS port, use rediss://", "如果这是 TLS 端口，请使用 rediss://")
            }
            Self::NotASentinel => tr!(
                "use a Sentinel's address (port 26379 by default), or omit --sentinel-master",
                "请使用 Sentinel 的地址（默认端口 26379），或去掉 --sentinel-master"
            ),
            Self::UnknownMaster { known, .. } if known.is_empty() => master_hint(),
            Self::UnknownMaster { known, .. } => tr!(
                "pass --sentinel-master with one of: {names}",
                "请用 --sentinel-master 指定其中之一：{names}",
                names = Text::list(known)
            ),
            Self::MasterUnreachable(_) => tr!(
                "the Sentinel or cluster announces this master; if it is down, retry after the failover; \
                 behind NAT or Docker, announce an address that this machine can reach",
                "该主节点地址由 Sentinel 或集群通告；如果它已宕机，请在故障转移后重试；\
                 使用 NAT 或 Docker 时，请通告本机可达的地址"
            ),
            Self::ClusterDown => tr!(
                "find the failed master or unassigned slots with redis-cli --cluster check HOST:PORT",
                "请用 redis-cli --cluster check 主机:端口 查找故障的主节点或未分配的槽"
            ),
            Self::FailedOver => tr!(
                "retry after the failover; to see what one does to a lock: locklab run sentinel/lock-lost",
                "请在故障转移结束后重试；要了解故障转移对锁的影响：locklab run sentinel/lock-lost"
            ),
            Self::Replica { .. } => master_hint(),
            Self::Duplicate(_) => tr!(
                "Redlock needs independent servers; for a cluster or Sentinel, one --redis is enough",
                "Redlock 需要相互独立的服务器；集群或 Sentinel 只需一个 --redis"
            ),
        }
    }
}

/// Returns whether an error reply is due to the server's state or configuration, and not to the command.
pub fn is_deployment_error(reply: &str) -> bool {
    reply_hint(reply).is_some()
}

/// Returns the hint for such a reply.
pub fn reply_hint(reply: &str) -> Option<Text> {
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
        "CLUSTERDOWN" => RedisProblem::ClusterDown.hint(),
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

fn master_hint() -> Text {
    tr!("use the address of the master, or of a Sentinel that monitors it", "请使用主节点或监控它的 Sentinel 的地址")
}
