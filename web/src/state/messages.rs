//! Error messages of the reducer, and the summary of a scenario's modifications.

use locklab_core::api::{Error, RunSpec};
use locklab_core::explore::fault_class;
use locklab_core::i18n::Text;
use locklab_core::replay::ChoiceSpec;
use locklab_core::scenario::{Scenario, library};
use locklab_core::sim::FaultClass;
use locklab_core::tr;

use super::MAX_FILE_BYTES;

/// Describes how `spec`, which produced `scenario`, differs from the original scenario.
pub fn changes(spec: &RunSpec, scenario: &Scenario) -> Text {
    let edited = library::find(&spec.scenario.name).filter(|_| !spec.scenario.is_built_in());
    let original = edited.map(|built_in| built_in.scenario());
    let mut clauses = original.map(|original| text_edits(&original, scenario)).unwrap_or_default();
    clauses.extend(spec.overrides.iter().map(|change| Text::same(change.to_string())));
    if clauses.is_empty() && matches!(spec.choices, Some(ChoiceSpec::Recorded(_))) {
        clauses.push(tr!("the order of simultaneous events", "同时发生的事件的顺序"));
    }
    tr!("Modified: {changes}", "已修改：{changes}", changes = Text::join_clauses(clauses))
}

/// Lists the changed fault counts, or a generic note if there are none.
fn text_edits(original: &Scenario, edited: &Scenario) -> Vec<Text> {
    let mut clauses = Vec::new();
    for class in FaultClass::ALL {
        let [before, after] = [original, edited]
            .map(|scenario| scenario.faults.iter().filter(|fault| fault_class(fault, true) == Some(class)).count());
        if before != after {
            clauses.push(Text::from_fn(|language| {
                format!("{} {before} → {after}", crate::messages::fault_class(class, language))
            }));
        }
    }
    if clauses.is_empty() { vec![tr!("scenario text", "场景文本")] } else { clauses }
}

pub fn missing_unit(value: &str) -> Error {
    Error::new(tr!("{value} has no unit", "{value} 没有单位", value)).hint(tr!(
        "add a unit: {value}s",
        "请加上单位：{value}s",
        value
    ))
}

pub fn invalid_duration(value: &str) -> Error {
    Error::new(tr!("\"{value}\" is not a duration", "\"{value}\" 不是有效的时长", value))
        .hint(tr!("write a number and a unit, such as 10s or 500ms", "请写数字和单位，例如 10s 或 500ms"))
}

pub fn draft_has_errors() -> Error {
    Error::new(tr!("the change was not applied because the scenario text has errors", "场景文本中有错误，改动未生效"))
        .hint(tr!("fix the errors in the editor, or reset the scenario", "请先在编辑器中改正错误，或还原场景"))
}

pub fn needs_local_file(path: &str) -> Error {
    Error::new(tr!(
        "the scenario was too large to embed in this link; it is in the file {path}",
        "场景过大，无法嵌入链接；它保存在文件 {path} 中",
        path
    ))
    .hint(tr!("open it with: locklab replay", "请用 locklab replay 打开"))
}

pub fn nothing_to_search() -> Error {
    Error::new(tr!("an imported history cannot be searched; select a scenario", "无法搜索导入的历史记录，请先选择场景"))
}

pub fn lesson_unavailable() -> Error {
    Error::new(tr!("failed to download the lesson", "无法下载课程"))
        .hint(tr!("check your connection and reload the page", "请检查网络连接并刷新页面"))
}

pub fn invalid_lesson(reason: &str) -> Error {
    Error::new(tr!("failed to parse the lesson: {reason}", "无法解析课程：{reason}", reason))
}

pub fn import_failed(name: &str, cause: Error) -> Error {
    let Error::Invalid { message, .. } = cause else { return cause };
    Error::new(tr!("cannot open {name}: {message}", "无法打开 {name}：{message}", name, message)).hint(tr!(
        "create a history with locklab run --format history, or a report with locklab review --format json",
        "可用 locklab run --format history 生成历史记录，或用 locklab review --format json 生成报告"
    ))
}

pub fn file_too_large() -> Error {
    Error::new(tr!(
        "the file exceeds the limit of {max} MB",
        "文件超过 {max} MB 的上限",
        max = (MAX_FILE_BYTES >> 20) as u64
    ))
}

pub fn import_timed_out() -> Error {
    Error::new(tr!("checking timed out; use locklab check-history instead", "检查超时，请改用 locklab check-history"))
}
