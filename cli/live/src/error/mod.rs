//! Why a live run could not be played.

pub mod messages;

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use locklab_core::i18n::Text;
use locklab_core::tr;

use self::messages::{cut, words};

/// What keeps a live run from being played, with what to do about it.
#[derive(Clone, Debug)]
pub enum LiveError {
    /// This machine has no Redis.
    NoRedis,
    /// This machine has no program of this service.
    NotInstalled {
        /// The service.
        what: &'static str,
        /// The Debian packages that bring it.
        packages: &'static str,
    },
    /// A server process did not come up.
    NotStarted {
        /// The server.
        server: &'static str,
        /// The end of its log, or what the system said.
        reason: String,
    },
    /// A server cannot be spoken to, or no longer.
    Unreachable {
        /// Its address, without a password.
        server: String,
        /// What the system said.
        why: Text,
    },
    /// What answers there is not a server of this kind.
    Strange {
        /// Its address, without a password.
        server: String,
        /// What it said.
        said: Text,
    },
    /// A server answered, but will not serve: its answer.
    Refused {
        /// Its address, without a password.
        server: String,
        /// Its answer.
        reply: String,
    },
    /// A server answered, but is not what a run needs.
    Unsuitable {
        /// Its address, without a password.
        server: String,
        /// Why.
        why: Text,
        /// What to do about it.
        hint: Option<Text>,
    },
    /// The operating system refused something that a run needs.
    System {
        /// What was being done.
        what: Text,
        /// What the system said.
        why: Text,
    },
    /// What a run needs for a while cannot be written.
    Temporary {
        /// What was being done.
        what: Text,
        /// The file or folder.
        path: PathBuf,
        /// What the system said.
        why: Text,
    },
    /// The address of a server was mistyped.
    Malformed(Text),
    /// The address of a server asks for an encrypted connection.
    Encrypted {
        /// The service.
        service: &'static str,
        /// How an address asks for one that is not, in both languages.
        plain: [&'static str; 2],
        /// Where the service listens by itself.
        port: u16,
    },
    /// The scenario cannot be played so: not with this lock, not on real servers, not on that server, not by that clock or not this fast. Others may be.
    NotApplicable(Text),
    /// The machine was too slow for the wall clock, and the verdict came out otherwise than it should: the run says nothing.
    Disturbed {
        /// By how many milliseconds the world was late.
        millis: u64,
        /// How many milliseconds the verdict bears.
        bears: u64,
        /// Whether it was played faster than the scenario says.
        is_hastened: bool,
        /// Whether the virtual clock could play it.
        can_be_exact: bool,
    },
    /// The driver and its processes no longer agree: a bug.
    Broken(String),
}

impl LiveError {
    /// Names what was being done, in both languages, when the system refused.
    pub fn system(en: &'static str, zh: &'static str) -> impl FnOnce(io::Error) -> LiveError {
        move |source| LiveError::System { what: Text::new(en, zh), why: words(&source) }
    }

    /// Names what was being done, in both languages, when something in the folder for temporary files could not be written.
    pub fn temporary(
        en: &'static str,
        zh: &'static str,
        path: impl AsRef<Path>,
    ) -> impl FnOnce(io::Error) -> LiveError {
        let path = path.as_ref().to_owned();
        move |source| LiveError::Temporary { what: Text::new(en, zh), path, why: words(&source) }
    }

    /// A server that cannot be spoken to, or that answers what cannot be understood.
    pub fn unreachable(server: impl fmt::Display) -> impl FnOnce(io::Error) -> LiveError {
        let server = server.to_string();
        move |source| match source.kind() {
            io::ErrorKind::InvalidData => LiveError::Strange { server, said: words(&source) },
            _ => LiveError::Unreachable { server, why: words(&source) },
        }
    }

    /// Whether what was asked for is at fault, and not this machine or a server.
    pub fn is_bad_input(&self) -> bool {
        matches!(self, LiveError::NotApplicable(_) | LiveError::Malformed(_) | LiveError::Encrypted { .. })
    }

    /// What is wrong.
    pub fn message(&self) -> Text {
        match self {
            LiveError::NoRedis => tr!("there is no redis-server on this machine", "这台机器上没有 redis-server"),
            LiveError::NotInstalled { what, .. } => {
                tr!("{what} is not installed on this machine", "这台机器上没有安装 {what}", what = *what)
            }
            LiveError::NotStarted { server, reason } => {
                tr!("{server} did not start: {reason}", "{server} 没有启动成功：{reason}", server = *server, reason)
            }
            LiveError::Unreachable { server, why } => {
                tr!("cannot reach the server {server}: {why}", "连不上服务器 {server}：{why}", server, why)
            }
            LiveError::Strange { server, said } => tr!(
                "the server {server} does not answer as one of its kind: {said}",
                "服务器 {server} 的应答不像这类服务器：{said}",
                server,
                said
            ),
            LiveError::Refused { server, reply } => tr!(
                "the server {server} refuses: {reply}",
                "服务器 {server} 拒绝了请求：{reply}",
                server,
                reply = cut(reply)
            ),
            LiveError::Unsuitable { server, why, .. } => {
                tr!("the server {server} cannot be used: {why}", "服务器 {server} 无法使用：{why}", server, why)
            }
            LiveError::System { what, why } => {
                tr!("failed to {what}: {why}", "无法{what}：{why}", what, why)
            }
            LiveError::Temporary { what, path, why } => tr!(
                "failed to {what} {path}: {why}",
                "无法{what} {path}：{why}",
                what,
                path = path.display().to_string(),
                why
            ),
            LiveError::Encrypted { service, .. } => tr!(
                "this address asks for an encrypted connection to {service}, and Locklab has no TLS: it brings no certificates along and \
                 trusts none",
                "这个地址要求加密连接 {service}，而 Locklab 没有 TLS：它不带证书，也不信任任何证书",
                service = *service
            ),
            LiveError::NotApplicable(why) | LiveError::Malformed(why) => why.clone(),
            LiveError::Disturbed { millis, bears, .. } => tr!(
                "this machine was busy and fell {millis} ms behind, where the verdict bears {bears} ms, three times in a row: the run says nothing",
                "这台机器太忙，落后了 {millis} 毫秒，而结论只容得下 {bears} 毫秒，连续三次都这样：这次运行不能说明任何问题",
                millis,
                bears
            ),
            LiveError::Broken(what) => {
                tr!("the live run broke off: {what}", "真实运行中断：{what}", what)
            }
        }
    }

    /// What a user can do about it.
    pub fn hint(&self) -> Option<Text> {
        match self {
            LiveError::NoRedis => Some(tr!(
                "on Debian and Ubuntu: apt-get install redis-server; elsewhere put redis-server on the PATH",
                "在 Debian 和 Ubuntu 上：apt-get install redis-server；其他系统请把 redis-server 放进 PATH"
            )),
            LiveError::NotInstalled { packages, .. } => Some(tr!(
                "on Debian and Ubuntu: apt-get install {packages}",
                "在 Debian 和 Ubuntu 上：apt-get install {packages}",
                packages = *packages
            )),
            LiveError::Unreachable { .. } => {
                Some(tr!("check that it is running and listens there", "请检查它是否在运行、是否监听这个地址"))
            }
            // A TLS alert, or the beginning of a handshake.
            LiveError::Strange { said, .. } if said.en.contains(r#""\x15\x03"#) || said.en.contains(r#""\x16\x03"#) => {
                Some(tr!(
                    "it wants TLS, which Locklab has not: name a port without TLS, or the near end of a tunnel (ssh -L, stunnel)",
                    "它要求 TLS，而 Locklab 没有：请写不用 TLS 的端口，或隧道（ssh -L、stunnel）在本机的一端"
                ))
            }
            LiveError::Strange { .. } => Some(tr!(
                "is it the right port? something else seems to listen there",
                "端口对吗？在那里监听的似乎是别的程序"
            )),
            LiveError::Encrypted { plain, port, .. } => Some(tr!(
                "if the server also takes connections without it: {plain}; otherwise dig a tunnel, such as \
                 ssh -L {near}:127.0.0.1:{port} HOST, and name its near end, 127.0.0.1:{near}",
                "如果服务器也接受不加密的连接：{plain}；否则请打一条隧道，例如 ssh -L {near}:127.0.0.1:{port} 主机，再写它在本机的一端 127.0.0.1:{near}",
                plain = Text::new(plain[0], plain[1]),
                near = (10_000 + u32::from(*port)).to_string(),
                port = port.to_string()
            )),
            LiveError::Temporary { .. } => Some(tr!(
                "the environment variable TMPDIR says where temporary files lie: name a folder that is there, is yours and has room",
                "环境变量 TMPDIR 指定临时文件放在哪里：请写一个存在、有写权限、有空间的文件夹"
            )),
            LiveError::Unsuitable { hint, .. } => hint.clone(),
            // PostgreSQL's codes: a wrong user or password; no line of pg_hba.conf; no such database.
            LiveError::Refused { reply, .. } if reply.starts_with("28P01") => Some(tr!(
                "is the password right? postgres://USER:PASSWORD@HOST:PORT/DATABASE",
                "密码对吗？postgres://用户:密码@主机:端口/数据库"
            )),
            LiveError::Refused { reply, .. } if reply.starts_with("28000") => Some(tr!(
                "its pg_hba.conf must let this user in from here, without encryption: a line that begins with host",
                "它的 pg_hba.conf 要允许这个用户从这里不加密地连接：以 host 开头的一行"
            )),
            LiveError::Refused { reply, .. } if reply.starts_with("3D000") => Some(tr!(
                "name a database that is there: postgres://USER:PASSWORD@HOST:PORT/DATABASE",
                "请写一个存在的数据库：postgres://用户:密码@主机:端口/数据库"
            )),
            LiveError::Refused { reply, .. } if reply.starts_with("NOAUTH") || reply.starts_with("WRONGPASS") => {
                Some(tr!(
                    "it wants a password: redis://USER:PASSWORD@HOST:PORT, or redis://:PASSWORD@HOST:PORT",
                    "它需要密码：redis://用户:密码@主机:端口，或 redis://:密码@主机:端口"
                ))
            }
            LiveError::Refused { .. } | LiveError::NotStarted { .. } | LiveError::System { .. } => None,
            LiveError::NotApplicable(_) | LiveError::Malformed(_) | LiveError::Broken(_) => None,
            LiveError::Disturbed { can_be_exact: true, .. } => Some(tr!(
                "without --clock and --time-scale the virtual clock plays it, exactly, however busy this machine is",
                "去掉 --clock 和 --time-scale，就由虚拟时钟运行：机器再忙也完全精确"
            )),
            LiveError::Disturbed { is_hastened: true, .. } => Some(tr!(
                "use a smaller --time-scale, or stop what else runs here and play it again",
                "请减小 --time-scale，或停掉这台机器上的其他程序再运行一次"
            )),
            LiveError::Disturbed { .. } => Some(tr!(
                "stop what else runs here and play it again; without --live it is simulated, exactly",
                "请停掉这台机器上的其他程序再运行一次；去掉 --live 就是模拟运行，完全精确"
            )),
        }
    }
}

impl fmt::Display for LiveError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message().en)
    }
}

impl std::error::Error for LiveError {}

