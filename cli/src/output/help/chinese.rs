//! The Chinese help text, applied to the English command that `clap` derives.

use clap::{Arg, ArgAction, Command};

const EXAMPLES: &str = "示例：
  locklab run expiry/gc-pause                   查看 GC 暂停如何导致丢失更新
  locklab list scenarios                        列出内置场景
  locklab explain token-lua                     了解一把锁的原理和失效条件
  locklab review --exec 'python3 adapter.py'    查找你自己的锁代码中的缺陷
  locklab explore expiry/gc-pause --lock FILE   对自定义锁进行模型检查";

/// The key of a positional argument. Each command has at most one.
const POSITIONAL: &str = "";

/// Translates the help of the root command and of all subcommands.
pub fn translate(root: Command) -> Command {
    let version = Arg::new("version").short('V').long("version").action(ArgAction::Version);
    translate_usage(translate_command(root.after_help(EXAMPLES).disable_version_flag(true).arg(version)))
}

fn about(command: &str) -> Option<&'static str> {
    Some(match command {
        "locklab" => "对分布式锁进行模拟和模型检查",
        "run" => "运行场景并报告安全性违例",
        "review" => "查找锁的缺陷：内置锁、锁定义或你自己的代码",
        "init" => "生成用于评审的适配器或锁定义模板",
        "replay" => "根据重放码复现一次运行",
        "compare" => "对比各种锁及替代方案对每种故障的容忍能力",
        "advise" => "根据使用场景推荐锁或替代方案",
        "explore" => "在事件顺序和故障时机中搜索反例（有界模型检查）",
        "merge" => "合并 explore、risk 或 compare 的分片",
        "envelope" => "查找参数（如暂停时长）导致违例的阈值",
        "risk" => "根据故障率估计发生违例的概率",
        "shrink" => "将存在违例的运行缩减为最小反例",
        "check-history" => "检查历史记录中的违例",
        "list" => "列出内置的锁、场景、故障、性质等名称",
        "explain" => "查看锁、场景、故障、性质等的说明",
        "serve" => "在本机启动网页界面",
        "doctor" => "检查真实运行所需的服务器是否已安装，或用 --redis 检查你的 Redis（只读）",
        "schema" => "输出场景文件的 JSON Schema，供编辑器补全和校验",
        "completions" => "生成 shell 补全脚本",
        _ => return None,
    })
}

/// Returns the help of an argument, identified by its long flag or by [`POSITIONAL`].
fn arg_help(command: &str, flag: &str) -> Option<&'static str> {
    Some(match (command, flag) {
        ("run", "set") => "覆盖场景中的值，如 ttl=5s 或 A.work=12s（可重复）；覆盖后不再检查 [expect]",
        ("run", "seed") => "用此种子随机生成延迟和其他选择（默认：场景的种子；没有则不引入随机性）",
        ("run", "runs") => "每项运行重复 N 次；与 --seed 同用时种子逐次加一",
        ("run", "open") => "在网页界面中打开最后一次运行，并持续提供服务直到中断",
        ("replay", POSITIONAL) => "报告末尾的重放码（L1-...）",

        ("run", "exec") => "用真实代码代替场景中的锁：启动适配器的 shell 命令（见 locklab init）",
        ("run", "nodes") => "--exec 使用的独立 Redis 节点数（默认：由场景决定）",
        ("review", POSITIONAL) => "在模拟器中评审的内置锁或 .lock 文件",
        ("review", "exec") => "改为评审真实代码：启动适配器的 shell 命令（见 locklab init）",
        ("review", "ttl") => "租约时长（默认：锁自身的默认值；使用 --exec 时为 2s）",
        ("review", "work") => "临界区的耗时（默认：TTL 的四分之一）",
        ("review", "nodes") => "多数派锁的独立 Redis 节点数",
        ("review", "replicas") => "每项试验中的副本数，用于使用 WAIT 的锁",
        ("review", "set") => "设置模拟锁的参数，如 timeout=1s（可重复）",
        ("review", "accept") => "不因这些 ID 对应的问题而失败",
        ("review", "only") => "只运行这些试验，如 release-1/pause、release-1 或 pause",
        ("review", "server-binary") => "--exec 启动的 redis-server 或 valkey-server（默认：在 PATH 中查找）",
        ("review", "threads") => "同时运行的试验数（默认：每个 CPU 一项；使用 --exec 时为 12）",
        ("review", "output") => "写入此文件而不是标准输出（可重复，以输出多种格式）",
        ("review", "verbose") => "同时显示固有局限和已接受缺陷的时间线",
        ("init", POSITIONAL) => "适配器的语言；definition 表示 .lock 文件",
        ("init", "dir") => "写入的目录；不会覆盖已有文件",

        ("compare", POSITIONAL) => "在此场景中对比各锁，而不使用标准故障模式",
        ("compare", "all") => "显示所有方案与所有故障模式的完整矩阵",
        ("compare", "locks") => {
            "要对比的锁名或 .lock 文件，如 token-lua,fenced+fencing；\
             + 后为资源防护机制：nothing、fencing、version、unique-key、atomic 或 script"
        }
        ("compare", "faults") => "要测试的故障模式，如 pause,failover（见 locklab list failure-modes）",

        ("compare" | "advise", "ttl") => "锁的 TTL，100ms 到 1h（默认：3s）",
        ("compare", "work") => "临界区的最长耗时（默认：短于和长于 TTL 的都测试）",
        ("advise", "task") => "操作类型：update（读后写）、once（仅一次）、counter、multi-resource（多个资源）或 job",
        ("advise", "impact") => {
            "重复执行的后果：wasted-work（浪费资源）、data-corruption（数据损坏）或 financial-loss（资金损失）"
        }
        ("advise", "check") => "资源支持的校验：none、conditional-write（条件写入）或 fencing-token（防护令牌）",
        ("advise", "work") => "临界区的最长耗时，如 200ms；未知则写 unknown",
        ("advise", "servers") => "可用的服务：redis、redlock（独立节点）、zookeeper、etcd、kubernetes、database",

        ("explore", "property") => "要检查的性质（可重复；默认：全部）",
        ("explore", "random_runs") => "不穷举，改为随机运行 N 次，并最小化找到的反例",
        ("explore", "seed") => "--random-runs 的随机种子",
        ("explore", "timeout") => "每把锁的搜索时限",
        ("explore", "split-after") => "配合 --shard：搜索到这么多状态后，将剩余工作拆分给各分片",
        ("explore", "shard") => "只运行 N 个分片中的第 I 个，结果用 locklab merge 合并",
        ("merge", POSITIONAL) => "同一任务的分片文件，顺序不限",

        ("envelope", "vary") => "要改变的参数：pause、ttl、latency、drift、clock-step 或 lag",
        ("envelope", "from") => "最小值，如 1ms 或 0ppm",
        ("envelope", "to") => "最大值",
        ("envelope", "step") => "初始网格的间距（默认：范围的 1/16）",
        ("envelope", "also_vary") => "第二个参数，用于生成二维图",
        ("envelope", "rows") => "第二个参数的取值个数",
        ("envelope", "scripted-faults") => "保持场景中的故障时机，只搜索事件顺序",
        ("envelope", "timeout") => "总时限",

        ("risk", "model") => "描述故障率的 TOML 文件",
        ("risk", "runs") => "采样次数；TTL 曲线上的每个点另需 N/4 次",
        ("risk", "seed") => "随机种子；相同的种子得到相同的估计",

        ("shrink", POSITIONAL) => "场景文件、内置场景名、重放码（L1-...）或内置场景的历史记录",
        ("shrink", "property") => "必须保持违反的性质（默认：第一个被违反的性质）",
        ("shrink", "seed") => "原始运行的随机种子",
        ("shrink", "output") => "将最小场景写入此文件，不输出报告",

        ("check-history", POSITIONAL) => "由 --format history 生成的文件；- 表示标准输入",
        ("list", POSITIONAL) => "只列出此类别",
        ("explain", POSITIONAL) => "locklab list 中的名称、锁定义（.lock）或场景文件（.toml）",
        ("serve", "port") => "端口；0 表示自动选择空闲端口",
        ("serve", "host") => "监听的 IP 地址；0.0.0.0 允许其他机器访问",
        ("completions", POSITIONAL) => "目标 shell",
        _ => return shared_arg_help(command, flag),
    })
}

fn shared_arg_help(command: &str, flag: &str) -> Option<&'static str> {
    Some(match (command, flag) {
        ("run" | "explore" | "envelope" | "risk", POSITIONAL) => {
            "场景文件或内置场景名（如 expiry/gc-pause）；- 表示标准输入"
        }
        ("run" | "explore", "lock") => "锁名或 .lock 文件（可重复；默认：场景中列出的锁）",
        (_, "lock") => "锁名或 .lock 文件（默认：场景的锁）",
        (_, "set") => "覆盖场景中的值，如 ttl=5s 或 A.work=12s（可重复）",
        (_, "property") => "要检查的性质（可重复；默认：mutual-exclusion、no-overrun、no-stale-write、no-lost-update）",
        (_, "faults") => "每次运行的故障预算，如 pause=1,crash=1（默认：场景中各类故障的数量）",
        (_, "memory") => "内存上限，如 500MB 或 2GB",
        (_, "threads") => "线程数，不影响结果（默认：每个 CPU 一个）",
        (_, "shard") => "只运行 N 个分片中的第 I 个，结果用 locklab merge 合并",
        (_, "live") => "在真实服务器上运行，使用真实的客户端进程和故障",
        (_, "clock") => "真实运行的时钟：虚拟时钟快速且结果确定，真实时钟按实际时间运行",
        (_, "server-binary") => "要启动的 redis-server 或 valkey-server；隐含 --live",
        (_, "time-scale") => "将使用真实时钟的运行加速 N 倍",
        (_, "redis") => {
            "外部 Redis：redis://[[用户]:密码@]主机[:端口][/数据库]、rediss://... 或 unix:///路径。\
             可以是单机、Sentinel 或集群的任一节点；Redlock 的每个节点各指定一次。密码也可来自 REDISCLI_AUTH。\
             运行时使用真实时钟和临时键，结束后删除这些键"
        }
        (_, "sentinel-master") => "--redis 为 Sentinel 时使用的主节点名称（默认：它监控的唯一主节点）",
        (_, "cacert") => "用于验证 TLS 服务器的 CA 证书（默认：系统证书）",
        (_, "cert") => "TLS 客户端证书",
        (_, "key") => "客户端证书的私钥",
        (_, "insecure") => "不验证 Redis 服务器的 TLS 证书",
        (_, "postgres") => {
            "外部 PostgreSQL：postgres://用户[:密码]@主机[:端口][/数据库]。\
             使用真实时钟和临时 schema，结束后删除该 schema。使用 TLS 时加上 ?sslmode=require 或 ?sslmode=verify-full"
        }
        ("list" | "advise", "format") => "输出格式",
        (_, "format") => "输出格式（默认：由 -o 的扩展名决定，否则为 text）",
        (_, "output") => "写入此文件，而不是标准输出",
        (_, "verbose") => "显示每次运行的完整报告，包括性质和指标的定义",
        (_, "lang") => "输出语言：en 或 zh（默认：由 LOCKLAB_LANG、LC_ALL、LC_MESSAGES 或 LANG 决定）",
        (_, "help") => "显示帮助",
        (_, "version") => "显示版本",
        _ => return None,
    })
}

fn translate_command(command: Command) -> Command {
    let name = command.get_name().to_owned();
    let mut template = "{about-with-newline}\n用法：{usage}\n\n".to_owned();
    if command.has_subcommands() {
        template += "命令：\n{subcommands}\n\n";
    }
    if command.get_positionals().next().is_some() {
        template += "参数：\n{positionals}\n\n";
    }
    template += "选项：\n{options}{after-help}";
    command
        .about(about(&name))
        .long_about((name == "explore").then_some(
            "在事件顺序和故障时机中搜索反例（有界模型检查）\n\n\
             结论只适用于报告列出的搜索范围：客户端、故障预算，以及有限个故障起止时刻。",
        ))
        .help_template(template)
        .disable_help_flag(true)
        .arg(Arg::new("help").short('h').long("help").action(ArgAction::Help))
        .mut_args(|arg| translate_arg(&name, arg))
        .mut_subcommands(translate_command)
}

/// Replaces an argument's help, including the lists of possible and default values that `clap` labels in English.
fn translate_arg(command: &str, arg: Arg) -> Arg {
    let Some(mut help) = arg_help(command, arg.get_long().unwrap_or(POSITIONAL)).map(str::to_owned) else { return arg };
    let takes_values = arg.get_action().takes_values();
    let values: Vec<String> = arg.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect();
    if takes_values && !values.is_empty() {
        help += &format!("（可选值：{}）", values.join("、"));
    }
    if let [default] = arg.get_default_values() {
        help += &format!("（默认：{}）", default.to_string_lossy());
    }
    arg.help(help).long_help(None).hide_possible_values(takes_values).hide_default_value(takes_values)
}

fn translate_usage(root: Command) -> Command {
    // Usage lines are complete only after `build`, which prevents further changes, so they come from a copy.
    let mut built = root.clone();
    built.build();
    let root = root.override_usage(usage(&mut built));
    built.get_subcommands_mut().fold(root, |root, built| {
        let line = usage(built);
        root.mut_subcommand(built.get_name(), |subcommand| subcommand.override_usage(line))
    })
}

fn usage(command: &mut Command) -> String {
    let line = command.render_usage().to_string();
    line.trim_start_matches("Usage: ").replace("[OPTIONS]", "[选项]").replace("<COMMAND>", "<命令>")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::args::Cli;

    #[test]
    fn every_command_and_argument_is_translated() {
        for command in Cli::command().get_subcommands() {
            let name = command.get_name();
            assert!(about(name).is_some(), "{name}");
            for arg in command.get_arguments() {
                assert!(arg_help(name, arg.get_long().unwrap_or(POSITIONAL)).is_some(), "{name} {}", arg.get_id());
            }
        }
    }

    #[test]
    fn help_contains_no_english_labels() {
        let mut root = translate(Cli::command());
        root.build();
        for command in [root.clone()].iter_mut().chain(root.get_subcommands_mut()) {
            let help = format!("{}{}", command.render_help(), command.render_long_help());
            for label in ["default", "possible", "Usage", "OPTIONS", "Commands", "Arguments", "Print", "aliases"] {
                assert!(!help.contains(label), "{label}: {help}");
            }
        }
    }

    #[test]
    fn translated_command_is_valid() {
        translate(Cli::command()).debug_assert();
    }
}
