//! The ways in which a user's adapter can break the protocol. These are errors, not findings about its lock.

use std::time::Duration;

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::{LiveError, LiveErrorKind};

pub fn exited(status: &str) -> LiveError {
    let message = tr!("the adapter exited ({status})", "适配器已退出（{status}）", status);
    LiveError::new(LiveErrorKind::AdapterExited, message).with_hint(tr!(
        "check the command; it must stay in the foreground and answer an exception with {{\"error\":\"...\"}}",
        "请检查命令；它必须在前台持续运行，并用 {{\"error\":\"...\"}} 应答异常"
    ))
}

/// Adds the name of the run to an exit that its fault may have caused.
pub fn exited_under_fault(exit: LiveError, run: &str) -> LiveError {
    let message = tr!(
        "during {run}, in which Locklab injects a fault, {problem}",
        "在注入故障的运行 {run} 期间，{problem}",
        run,
        problem = exit.message
    );
    LiveError::new(exit.kind, message).with_hint(tr!(
        "catch exceptions and reply with {{\"error\":\"...\"}}. If the exception came from the lock's own timer or \
         thread, the same fault would crash your application; add a global exception handler so that the remaining \
         trials can run",
        "请用 {{\"error\":\"...\"}} 应答异常。如果异常来自锁自己的定时器或线程，同样的故障也会使你的应用崩溃；\
         可添加全局异常处理后继续评审"
    ))
}

pub fn not_ready(timeout: Duration) -> LiveError {
    let seconds = timeout.as_secs();
    LiveError::invalid_input(tr!(
        "the adapter was not ready after {seconds} s",
        "适配器在 {seconds} 秒后仍未就绪",
        seconds
    ))
    .with_hint(tr!(
        "print the line {{\"ready\":true}} and flush stdout; compile and install beforehand",
        "请输出一行 {{\"ready\":true}} 并刷新标准输出；编译和安装应事先完成"
    ))
}

pub fn no_answer(operation: &str, seconds: u64) -> LiveError {
    LiveError::invalid_input(tr!(
        "the adapter did not answer an uncontended {operation} within {seconds} s",
        "在没有竞争的情况下，适配器未在 {seconds} 秒内应答 {operation}",
        operation,
        seconds
    ))
    .with_hint(answer_hint())
}

pub fn invalid_answer(line: &str) -> LiveError {
    LiveError::invalid_input(tr!("invalid answer from the adapter: {line}", "适配器的应答无效：{line}", line))
        .with_hint(answer_hint())
}

pub fn too_much_output(max: u64) -> LiveError {
    let message =
        tr!("the adapter printed more than {max} MB in one run", "适配器在一次运行中输出了超过 {max} MB", max);
    LiveError::invalid_input(message).with_hint(tr!("lower its log level", "请减少日志输出"))
}

pub fn acquire_failed() -> LiveError {
    let message = tr!("the adapter failed to acquire a free lock", "适配器未能获取空闲的锁");
    LiveError::new(LiveErrorKind::WarmUpFailed, message).with_hint(connection_hint())
}

pub fn acquire_error(error: &str) -> LiveError {
    let message = tr!("the adapter failed to acquire a free lock: {error}", "适配器未能获取空闲的锁：{error}", error);
    LiveError::invalid_input(message).with_hint(connection_hint())
}

/// Reports that an acquire reached only `used` of the servers.
pub fn bypassed_proxy(used: u64, nodes: u64) -> LiveError {
    if used == 0 {
        let message = tr!(
            "the adapter answered an acquire, but no command reached Locklab's proxy",
            "适配器应答了 acquire，但没有任何命令到达 Locklab 的代理"
        );
        return LiveError::invalid_input(message).with_hint(connection_hint());
    }
    let message = tr!(
        "the adapter used only {used} of the {nodes} nodes",
        "适配器只使用了 {nodes} 个节点中的 {used} 个",
        used,
        nodes
    );
    LiveError::invalid_input(message).with_hint(tr!(
        "connect to every URL in REDIS_URLS, or remove --nodes",
        "请连接 REDIS_URLS 中的所有地址，或去掉 --nodes"
    ))
}

/// Appends the end of the adapter's output to an error.
pub fn with_log(error: LiveError, log: &str) -> LiveError {
    if log.is_empty() {
        return error;
    }
    let problem = error.message;
    let message = tr!("{problem}\nthe end of its output:\n{log}", "{problem}\n其输出的末尾：\n{log}", problem, log);
    LiveError { message, ..error }
}

fn answer_hint() -> Text {
    tr!(
        "answer each request with one line and flush stdout: {{\"ok\":true}}, {{\"ok\":true,\"fence\":7}}, \
         {{\"ok\":false}} or {{\"error\":\"...\"}}",
        "请用一行应答每个请求并刷新标准输出：{{\"ok\":true}}、{{\"ok\":true,\"fence\":7}}、{{\"ok\":false}} 或 \
         {{\"error\":\"...\"}}"
    )
}

fn connection_hint() -> Text {
    tr!(
        "connect to the URL in the environment variable REDIS_URL, and use the request's name and ttl_ms",
        "请连接环境变量 REDIS_URL 中的地址，并使用请求中的 name 和 ttl_ms"
    )
}
