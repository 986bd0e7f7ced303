//! Error messages of `locklab merge`.

use locklab_core::i18n::Text;
use locklab_core::tr;
use serde_json::error::Category;

use super::files::RawShard;
use crate::error::CliError;

pub fn malformed(path: &str, error: &serde_json::Error) -> CliError {
    let problem = match error.classify() {
        Category::Data => tr!("missing or invalid field", "字段缺失或无效"),
        Category::Eof => tr!("unexpected end of file", "文件意外结束"),
        Category::Syntax | Category::Io => tr!("invalid JSON", "无效的 JSON"),
    };
    let (line, column) = (error.line() as u64, error.column() as u64);
    not_a_shard(
        path,
        tr!(
            "{problem} (line {line}, column {column})",
            "{problem}（第 {line} 行第 {column} 列）",
            problem,
            line,
            column
        ),
    )
}

pub fn unsupported_version(path: &str, actual: u32, expected: u32) -> CliError {
    not_a_shard(
        path,
        tr!("format version {actual}, expected {expected}", "格式版本为 {actual}，应为 {expected}", actual, expected),
    )
}

pub fn index_out_of_range(path: &str) -> CliError {
    not_a_shard(path, tr!("the shard number is out of range", "分片序号超出范围"))
}

fn not_a_shard(path: &str, reason: Text) -> CliError {
    CliError::input(tr!(
        "{path} is not a valid shard file: {reason}",
        "{path} 不是有效的分片文件：{reason}",
        path,
        reason
    ))
    .hint(tr!(
        "explore, risk and compare write shard files with --shard I/N -o FILE",
        "分片文件由 explore、risk 或 compare 通过 --shard I/N -o 文件 生成"
    ))
}

pub fn checksum_mismatch(path: &str) -> CliError {
    CliError::input(tr!("{path} is corrupt: checksum mismatch", "{path} 已损坏：校验和不匹配", path))
        .hint(tr!("rerun this shard", "请重新运行此分片"))
}

pub fn different_commands(file: &RawShard, other: &RawShard) -> CliError {
    CliError::input(tr!(
        "{path} is from {command}, but {other_path} is from {other_command}",
        "{path} 来自 {command}，而 {other_path} 来自 {other_command}",
        path = file.path,
        command = file.header.kind.command(),
        other_path = other.path,
        other_command = other.header.kind.command()
    ))
    .hint(tr!("all shards must come from the same command", "所有分片必须来自同一条命令"))
}

pub fn different_jobs(file: &RawShard, first: &RawShard) -> CliError {
    let (a, b) = (&file.header, &first.header);
    let hint = if a.locklab != b.locklab {
        tr!(
            "the locklab versions differ: {a} and {b}",
            "locklab 版本不一致：分别为 {a} 和 {b}",
            a = a.locklab,
            b = b.locklab
        )
    } else if a.shard_count != b.shard_count {
        tr!(
            "the shard counts differ: {a} and {b}",
            "分片总数不一致：分别为 {a} 和 {b}",
            a = a.shard_count,
            b = b.shard_count
        )
    } else {
        tr!("the scenario and options must be the same for all shards", "所有分片的场景和选项必须相同")
    };
    CliError::input(tr!(
        "{a} and {b} belong to different jobs",
        "{a} 与 {b} 不属于同一个任务",
        a = file.path,
        b = first.path
    ))
    .hint(hint)
}

pub fn conflicting_results(shard: u32) -> CliError {
    CliError::input(tr!(
        "two files have different results for shard {shard}",
        "分片 {shard} 的两个文件结果不一致",
        shard
    ))
}

pub fn missing_shards(indices: &[u32], count: u32) -> CliError {
    let names: Vec<String> = indices.iter().map(|index| format!("{index}/{count}")).collect();
    CliError::input(tr!("missing shards: {names}", "缺少分片：{names}", names = Text::list(&names))).hint(tr!(
        "run the same command with --shard {first}",
        "请用相同的命令加上 --shard {first} 运行",
        first = names[0]
    ))
}
