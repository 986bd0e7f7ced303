//! English and Chinese messages and hints for live-run errors.

use std::fmt;
use std::io::{self, ErrorKind};

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use super::{
    Incompatibility, LiveError, PemError, ProtocolError, ProtocolErrorKind, SystemOperation, Timeout, UrlError,
    UrlKind, tls,
};
use crate::postgres::connection::MAX_SCRAM_ITERATIONS;
use crate::postgres::schema::MIN_VERSION;

/// The number of characters of an error reply that a message shows.
const MAX_REPLY_CHARS: usize = 300;

impl LiveError {
    /// Describes the error.
    pub fn message(&self) -> Text {
        match self {
            Self::NotInstalled { server, .. } => tr!("{server} is not installed", "未安装 {server}", server),
            Self::NotAServer(path) => tr!(
                "{path} does not exist or is not a Redis or Valkey server",
                "{path} 不存在，或不是 Redis 或 Valkey 服务器",
                path
            ),
            Self::NotStarted { server, reason } => {
                tr!("{server} failed to start: {reason}", "{server} 启动失败：{reason}", server, reason)
            }
            Self::Unreachable { server, source } => {
                let cause = io_message(source);
                tr!("cannot reach the server {server}: {cause}", "无法连接服务器 {server}：{cause}", server, cause)
            }
            Self::Tls { server, source } => {
                let (cause, _) = tls::message_and_hint(source);
                tr!("TLS connection to {server} failed: {cause}", "与 {server} 的 TLS 连接失败：{cause}", server, cause)
            }
            Self::InvalidPem { path, source } => {
                tr!("cannot use {path}: {cause}", "无法使用 {path}：{cause}", path, cause = source.message())
            }
            Self::Protocol { server, source } => {
                let cause = source.message();
                tr!("malformed reply from {server}: {cause}", "{server} 的回复格式错误：{cause}", server, cause)
            }
            Self::Refused { server, reply } => {
                let reply = truncate(reply);
                tr!("{server} returned an error: {reply}", "{server} 返回错误：{reply}", server, reply)
            }
            Self::Incompatible { server, reason } => {
                let (cause, _) = reason.message_and_hint();
                tr!("cannot use {server}: {cause}", "无法使用 {server}：{cause}", server, cause)
            }
            Self::System { operation, source } => {
                let (action, cause) = (operation.message(), io_message(source));
                tr!("failed to {action}: {cause}", "无法{action}：{cause}", action, cause)
            }
            Self::TempFile { path, source } => {
                let (path, cause) = (path.display().to_string(), io_message(source));
                tr!(
                    "failed to write temporary data to {path}: {cause}",
                    "无法向 {path} 写入临时数据：{cause}",
                    path,
                    cause
                )
            }
            Self::InvalidUrl(kind, error) => url_message(*kind, error),
            Self::NotApplicable(reason) => reason.clone(),
            Self::Overloaded { lag_ms, tolerance_ms, .. } => tr!(
                "inconclusive after three attempts: this machine lagged by {lag_ms} ms, \
                 but the scenario tolerates only {tolerance_ms} ms",
                "尝试三次仍无法得出结论：本机滞后 {lag_ms} 毫秒，而场景只能容忍 {tolerance_ms} 毫秒",
                lag_ms,
                tolerance_ms
            ),
            Self::Late { lag_ms, tolerance_ms } => tr!(
                "this machine is too busy: it lagged by {lag_ms} ms, but this TTL tolerates only {tolerance_ms} ms",
                "本机负载过高：滞后 {lag_ms} 毫秒，而该 TTL 只能容忍 {tolerance_ms} 毫秒",
                lag_ms,
                tolerance_ms
            ),
            Self::Adapter { problem, log } => problem.message(log),
            Self::Internal(cause) => tr!("the live run failed: {cause}", "真实运行失败：{cause}", cause),
        }
    }

    /// Suggests a fix, if one is known.
    pub fn hint(&self) -> Option<Text> {
        Some(match self {
            Self::NotAServer(_) => tr!(
                "pass the path of redis-server or valkey-server to --server-binary",
                "请用 --server-binary 指定 redis-server 或 valkey-server 的路径"
            ),
            Self::NotInstalled { packages, .. } => tr!(
                "on Debian and Ubuntu: apt-get install {packages}; elsewhere, add it to PATH",
                "在 Debian 和 Ubuntu 上：apt-get install {packages}；其他系统请将其加入 PATH",
                packages
            ),
            Self::Unreachable { .. } => {
                tr!("check that it is running and listening on that address", "请检查服务器是否正在运行并监听该地址")
            }
            Self::Tls { source, .. } => tls::message_and_hint(source).1,
            Self::Protocol { source, .. } if source.is_tls() => {
                tr!("the server requires TLS; for Redis, use rediss://", "服务器要求 TLS；Redis 请使用 rediss://")
            }
            Self::Protocol { .. } => {
                tr!("check the port; another program may be listening on it", "请检查端口，监听它的可能是其他程序")
            }
            Self::Refused { reply, .. } => {
                super::redis::reply_hint(reply).or_else(|| sqlstate_hint(reply.split(' ').next()?))?
            }
            Self::Incompatible { reason, .. } => reason.message_and_hint().1,
            Self::Late { .. } => {
                tr!("use a longer TTL, or retry when the machine is idle", "请使用更长的 TTL，或在机器空闲时重试")
            }
            Self::Adapter { problem, .. } => problem.hint(),
            Self::TempFile { .. } => {
                tr!("set TMPDIR to a writable directory with free space", "请将 TMPDIR 设为可写且有剩余空间的目录")
            }
            Self::InvalidUrl(_, UrlError::Syntax(_) | UrlError::Unescaped) => tr!(
                "percent-encode special characters in a password, such as %2F for /, %23 for # and %40 for @",
                "密码中的特殊字符需要百分号编码，如 / 写作 %2F，# 写作 %23，@ 写作 %40"
            ),
            Self::InvalidUrl(UrlKind::Redis, UrlError::WrongScheme(_) | UrlError::UnknownParameter(_)) => tr!(
                "a Sentinel or cluster node takes an ordinary URL; see also --sentinel-master and --cacert",
                "Sentinel 和集群节点也使用普通的 URL；另见 --sentinel-master 和 --cacert"
            ),
            Self::InvalidPem { .. } => tr!(
                "--cacert and --cert take X.509 v3 certificates, and --key the unencrypted key of --cert, all as PEM",
                "--cacert 和 --cert 应为 X.509 v3 证书，--key 应为 --cert 对应的未加密私钥，均为 PEM 格式"
            ),
            Self::Overloaded { supports_virtual_clock: true, .. } => tr!(
                "omit --clock and --time-scale to use the virtual clock, which is unaffected by load",
                "去掉 --clock 和 --time-scale 以使用虚拟时钟，它不受机器负载影响"
            ),
            Self::Overloaded { is_scaled: true, .. } => tr!(
                "use a smaller --time-scale, or retry when the machine is idle",
                "请减小 --time-scale，或在机器空闲时重试"
            ),
            Self::Overloaded { .. } => tr!(
                "retry when the machine is idle, or omit --live to simulate the run",
                "请在机器空闲时重试，或去掉 --live 改用模拟运行"
            ),
            Self::NotStarted { .. }
            | Self::System { .. }
            | Self::InvalidUrl(..)
            | Self::NotApplicable(_)
            | Self::Internal(_) => return None,
        })
    }
}

impl PemError {
    fn message(&self) -> Text {
        match self {
            Self::Unreadable(error) => io_message(error),
            Self::NoCertificate => tr!("it contains no certificate", "文件中没有证书"),
            Self::NoKey => tr!("it contains no private key", "文件中没有私钥"),
            Self::Rejected(rustls::Error::InvalidCertificate(error)) => tls::unusable_certificate(error),
            Self::Rejected(rustls::Error::InconsistentKeys(_)) => {
                tr!("the certificate does not match the private key", "证书与私钥不匹配")
            }
            Self::Rejected(error) => Text::same(error.to_string()),
        }
    }
}

impl SystemOperation {
    fn message(self) -> Text {
        match self {
            Self::FindExecutable => tr!("locate the locklab executable", "定位 locklab 可执行文件"),
            Self::Spawn(program) => tr!("start {program}", "启动 {program}", program),
            Self::HelperIo => tr!("communicate with a helper process", "与辅助进程通信"),
            Self::Listen => tr!("listen on a loopback port", "监听回环端口"),
        }
    }
}

impl Incompatibility {
    fn message_and_hint(&self) -> (Text, Text) {
        match self {
            Self::HardwareClock => (
                tr!("it does not follow the virtual clock on this processor", "在此处理器上无法跟随虚拟时钟"),
                tr!("use --clock wall", "请改用 --clock wall"),
            ),
            Self::ShimNotLoaded => (
                tr!("it did not load the virtual clock", "未能加载虚拟时钟"),
                tr!(
                    "set TMPDIR to a path without spaces or colons that is not mounted noexec, or use --clock wall",
                    "请将 TMPDIR 设为不含空格和冒号、且未以 noexec 挂载的路径，或改用 --clock wall"
                ),
            ),
            Self::Redis(problem) => (problem.message(), problem.hint()),
            Self::TlsDisabled => (
                tr!("it does not accept TLS connections", "该服务器不接受 TLS 连接"),
                tr!(
                    "set ssl = on in postgresql.conf, or use sslmode=disable",
                    "请在 postgresql.conf 中设置 ssl = on，或使用 sslmode=disable"
                ),
            ),
            Self::PasswordRequired => (tr!("a password is required", "需要密码"), password_hint()),
            Self::UnsupportedAuthentication => (
                tr!("unsupported authentication method", "不支持该认证方式"),
                tr!("use scram-sha-256 or trust in pg_hba.conf", "请在 pg_hba.conf 中使用 scram-sha-256 或 trust"),
            ),
            Self::TooManyIterations(count) => (
                tr!(
                    "it requests {count} SCRAM iterations; the limit is {max}",
                    "服务器要求 {count} 次 SCRAM 迭代，上限为 {max}",
                    count = count.to_string(),
                    max = MAX_SCRAM_ITERATIONS
                ),
                tr!(
                    "if this is the right server, run SET scram_iterations TO 4096 and reset the password",
                    "如果服务器无误，请执行 SET scram_iterations TO 4096 并重设密码"
                ),
            ),
            Self::OldPostgres(version) => (
                tr!("PostgreSQL {version} is too old", "PostgreSQL {version} 版本过低", version),
                tr!("use version {min} or newer", "请使用 {min} 或更高版本", min = MIN_VERSION),
            ),
            Self::Pooler => (
                tr!("the address belongs to a connection pooler", "该地址指向连接池"),
                tr!("connect to the server directly", "请直接连接数据库服务器"),
            ),
            Self::Standby => {
                (tr!("it is a read-only standby", "该服务器是只读备库"), tr!("connect to the primary", "请连接主库"))
            }
            Self::NoCreatePrivilege { user, database } => (
                tr!("{user} lacks permission to create a schema", "{user} 没有创建 schema 的权限", user),
                tr!(
                    "as the database owner, run GRANT CREATE ON DATABASE {database} TO {user}",
                    "请以数据库所有者身份执行 GRANT CREATE ON DATABASE {database} TO {user}",
                    database,
                    user
                ),
            ),
        }
    }
}

impl ProtocolError {
    fn message(&self) -> Text {
        let problem = match self.kind {
            ProtocolErrorKind::InvalidMessage(protocol) => {
                tr!("invalid {protocol} message", "无效的 {protocol} 消息", protocol)
            }
            ProtocolErrorKind::TooLarge { max_bytes } => {
                tr!("reply exceeds {max} MB", "回复超过 {max} MB", max = (max_bytes >> 20).to_string())
            }
            ProtocolErrorKind::TooDeep => tr!("arrays nested too deeply", "数组嵌套过深"),
            ProtocolErrorKind::LineTooLong => tr!("line too long", "行过长"),
            ProtocolErrorKind::StringTooLong => tr!("bulk string too long", "字符串过长"),
            ProtocolErrorKind::ArrayTooLong => tr!("array too long", "数组过长"),
            ProtocolErrorKind::InvalidInteger => tr!("invalid integer", "无效的整数"),
            ProtocolErrorKind::LengthMismatch => tr!("bulk string length mismatch", "字符串长度与声明不符"),
            ProtocolErrorKind::ExpectedCommand => tr!("expected an array of bulk strings", "应为字符串数组"),
            ProtocolErrorKind::ExpectedPong => tr!("unexpected reply to PING", "PING 的回复不符合预期"),
        };
        if self.excerpt.is_empty() {
            return problem;
        }
        let excerpt = format!("\"{}{}\"", self.excerpt.escape_ascii(), if self.truncated { "…" } else { "" });
        tr!("{problem}: {excerpt}", "{problem}：{excerpt}", problem, excerpt)
    }
}

impl Timeout {
    fn message(&self) -> Text {
        match self {
            Self::Reply { command, limit } => tr!(
                "no reply to {command} within {seconds} s",
                "{seconds} 秒内未收到 {command} 的回复",
                command,
                seconds = limit.as_secs()
            ),
            Self::Login { limit } => {
                tr!("login timed out after {seconds} s", "登录超时（{seconds} 秒）", seconds = limit.as_secs())
            }
        }
    }
}

impl fmt::Display for LiveError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl fmt::Display for ProtocolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl fmt::Display for Timeout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

/// Translates common I/O errors. Others keep the operating system's text.
fn io_message(error: &io::Error) -> Text {
    if let Some(timeout) = error.get_ref().and_then(|inner| inner.downcast_ref::<Timeout>()) {
        return timeout.message();
    }
    match error.kind() {
        ErrorKind::ConnectionRefused => tr!("connection refused", "连接被拒绝"),
        ErrorKind::TimedOut | ErrorKind::WouldBlock => tr!("timed out", "超时"),
        ErrorKind::UnexpectedEof
        | ErrorKind::ConnectionReset
        | ErrorKind::ConnectionAborted
        | ErrorKind::BrokenPipe => tr!("connection closed by peer", "连接被对端关闭"),
        ErrorKind::NotFound => tr!("no such file or directory", "文件或目录不存在"),
        ErrorKind::PermissionDenied => tr!("permission denied", "没有权限"),
        ErrorKind::StorageFull => tr!("the disk is full", "磁盘已满"),
        ErrorKind::ReadOnlyFilesystem => tr!("read-only file system", "文件系统只读"),
        _ => Text::same(error.to_string()),
    }
}

fn truncate(reply: &str) -> String {
    match reply.char_indices().nth(MAX_REPLY_CHARS) {
        Some((end, _)) => format!("{}…", &reply[..end]),
        None => reply.to_owned(),
    }
}

fn url_message(kind: UrlKind, error: &UrlError) -> Text {
    let problem = match error {
        UrlError::Syntax(error) => Text::same(error.clone()),
        UrlError::Unescaped => tr!("unexpected text after the address", "地址之后有多余的内容"),
        UrlError::WrongScheme(scheme) => tr!("unsupported scheme {scheme}://", "不支持 {scheme}://", scheme),
        UrlError::MissingScheme => tr!("missing scheme", "缺少协议名"),
        UrlError::MissingHost => tr!("missing host", "缺少主机"),
        UrlError::MissingUser => tr!("missing user", "缺少用户名"),
        UrlError::UnknownParameter(name) => tr!("unsupported parameter {name}", "不支持参数 {name}", name),
        UrlError::InvalidSslMode => tr!(
            "sslmode must be disable, allow, prefer, require, verify-ca or verify-full",
            "sslmode 必须是 disable、allow、prefer、require、verify-ca 或 verify-full"
        ),
    };
    tr!(
        "invalid server URL: {problem}; expected {syntax}",
        "服务器 URL 无效：{problem}；格式应为 {syntax}",
        problem,
        syntax = url_syntax(kind)
    )
}

fn url_syntax(kind: UrlKind) -> Text {
    match kind {
        UrlKind::Redis => {
            tr!(
                "redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], the same with rediss:// for TLS, \
             or unix:///PATH[?db=N&user=USER&pass=PASSWORD]",
                "redis://[[用户]:密码@]主机[:端口][/数据库]（TLS 使用 rediss://），\
             或 unix:///路径[?db=编号&user=用户&pass=密码]"
            )
        }
        UrlKind::Postgres => {
            tr!("postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE]", "postgres://用户[:密码]@主机[:端口][/数据库]")
        }
    }
}

fn password_hint() -> Text {
    tr!(
        "check the password in the URL: {syntax}",
        "请检查 URL 中的密码：{syntax}",
        syntax = url_syntax(UrlKind::Postgres)
    )
}

/// Returns a hint for a PostgreSQL SQLSTATE.
fn sqlstate_hint(code: &str) -> Option<Text> {
    Some(match code {
        "28P01" => password_hint(),
        "28000" => tr!(
            "check that pg_hba.conf lets this user connect from here; a `hostssl` line needs sslmode=require",
            "请检查 pg_hba.conf 是否允许该用户从本机连接；hostssl 规则需要 sslmode=require"
        ),
        "3D000" => tr!(
            "specify an existing database: {syntax}",
            "请指定已存在的数据库：{syntax}",
            syntax = url_syntax(UrlKind::Postgres)
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn untrusted_input_is_escaped_and_truncated() {
        let message = |bytes: &[u8]| ProtocolError::new(ProtocolErrorKind::LineTooLong, bytes).to_string();
        assert_eq!(message(b"HTTP/1.1 400\r\n\x1b[31m"), r#"line too long: "HTTP/1.1 400\r\n\x1b[31m""#);
        assert_eq!(message(&[0; 50]), format!("line too long: \"{}…\"", r"\x00".repeat(48)));
        assert_eq!(truncate(&"锁".repeat(301)), format!("{}…", "锁".repeat(300)));
    }

    #[test]
    fn io_errors_are_localized() {
        let timeout = Timeout::Login { limit: std::time::Duration::from_secs(5) };
        assert_eq!(io_message(&timeout.into()), Text::new("login timed out after 5 s", "登录超时（5 秒）"));
        assert_eq!(
            io_message(&ErrorKind::UnexpectedEof.into()).in_language(Language::English),
            "connection closed by peer"
        );
    }
}
