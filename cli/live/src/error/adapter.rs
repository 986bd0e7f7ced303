//! The ways in which a user's adapter can break the protocol, with their messages.

use locklab_core::i18n::Text;
use locklab_core::tr;

/// A failure of an adapter, as opposed to a finding about its lock.
#[derive(Clone, Debug)]
pub enum AdapterProblem {
    /// It exited with this status.
    Exited(String),
    /// It exited with this status during the scenario with this name, which injects a fault.
    ExitedUnderFault(String, String),
    /// It did not print `ready` within this many seconds.
    NotReady(u64),
    /// It did not answer this operation on a free lock within this many seconds.
    NoAnswer(&'static str, u64),
    /// It printed more than this many megabytes.
    Flood(u64),
    /// It printed this line, in which a known field has the wrong type.
    InvalidAnswer(String),
    /// It failed to acquire a free lock, with this error if it gave one.
    CannotAcquire(Option<String>),
    /// Its acquire reached only the first number of the second number of servers.
    Bypassed(u64, u64),
}

impl AdapterProblem {
    /// Describes the problem, followed by the end of the adapter's output.
    pub(super) fn message(&self, log: &str) -> Text {
        let problem = match self {
            Self::Exited(status) => tr!("the adapter exited ({status})", "适配器已退出（{status}）", status),
            Self::ExitedUnderFault(status, run) => tr!(
                "the adapter exited ({status}) during {run}, in which Locklab injects a fault",
                "适配器在 {run} 期间退出（{status}），Locklab 在这次运行中会注入故障",
                status,
                run
            ),
            Self::NotReady(seconds) => {
                tr!("the adapter was not ready after {seconds} s", "适配器在 {seconds} 秒后仍未就绪", seconds)
            }
            Self::NoAnswer(operation, seconds) => tr!(
                "the adapter did not answer an uncontended {operation} within {seconds} s",
                "在没有竞争的情况下，适配器未在 {seconds} 秒内应答 {operation}",
                operation,
                seconds
            ),
            Self::Flood(max) => {
                tr!("the adapter printed more than {max} MB in one run", "适配器在一次运行中输出了超过 {max} MB", max)
            }
            Self::InvalidAnswer(line) => {
                tr!("invalid answer from the adapter: {line}", "适配器的应答无效：{line}", line)
            }
            Self::CannotAcquire(None) => tr!("the adapter failed to acquire a free lock", "适配器未能获取空闲的锁"),
            Self::CannotAcquire(Some(error)) => {
                tr!("the adapter failed to acquire a free lock: {error}", "适配器未能获取空闲的锁：{error}", error)
            }
            Self::Bypassed(0, _) => tr!(
                "the adapter answered an acquire, but no command reached Locklab's proxy",
                "适配器应答了 acquire，但没有任何命令到达 Locklab 的代理"
            ),
            Self::Bypassed(used, nodes) => {
                tr!(
                    "the adapter used only {used} of the {nodes} nodes",
                    "适配器只使用了 {nodes} 个节点中的 {used} 个",
                    used,
                    nodes
                )
            }
        };
        if log.is_empty() {
            return problem;
        }
        tr!("{problem}\nthe end of its output:\n{log}", "{problem}\n其输出的末尾：\n{log}", problem, log)
    }

    pub(super) fn hint(&self) -> Text {
        match self {
            Self::Exited(_) => tr!(
                "check the command; it must stay in the foreground and answer an exception with {{\"error\":\"...\"}}",
                "请检查命令；它必须在前台持续运行，并用 {{\"error\":\"...\"}} 应答异常"
            ),
            Self::ExitedUnderFault(..) => tr!(
                "catch exceptions and reply with {{\"error\":\"...\"}}. If the exception came from the lock's own timer or thread, the same fault would crash your application; add a global exception handler so that the remaining trials can run",
                "请用 {{\"error\":\"...\"}} 应答异常。如果异常来自锁自己的定时器或线程，同样的故障也会使你的应用崩溃；可添加全局异常处理后继续评审"
            ),
            Self::NotReady(_) => tr!(
                "print the line {{\"ready\":true}} and flush stdout; compile and install beforehand",
                "请输出一行 {{\"ready\":true}} 并刷新标准输出；编译和安装应事先完成"
            ),
            Self::NoAnswer(..) | Self::InvalidAnswer(_) => tr!(
                "answer each request with one line and flush stdout: {{\"ok\":true}}, {{\"ok\":true,\"fence\":7}}, {{\"ok\":false}} or {{\"error\":\"...\"}}",
                "请用一行应答每个请求并刷新标准输出：{{\"ok\":true}}、{{\"ok\":true,\"fence\":7}}、{{\"ok\":false}} 或 {{\"error\":\"...\"}}"
            ),
            Self::Flood(_) => tr!("lower its log level", "请减少日志输出"),
            Self::CannotAcquire(_) | Self::Bypassed(0, _) => tr!(
                "connect to the URL in the environment variable REDIS_URL, and use the request's name and ttl_ms",
                "请连接环境变量 REDIS_URL 中的地址，并使用请求中的 name 和 ttl_ms"
            ),
            Self::Bypassed(..) => tr!(
                "connect to every URL in REDIS_URLS, or remove --nodes",
                "请连接 REDIS_URLS 中的所有地址，或去掉 --nodes"
            ),
        }
    }
}
