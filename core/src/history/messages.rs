//! Localized messages for history errors.

use std::fmt;

use super::{HistoryError, HistoryErrorKind, VERSION};
use crate::i18n::{Language, Text};
use crate::tr;

impl HistoryError {
    /// Returns the error message, including the line number.
    pub fn message(&self) -> Text {
        let cause = match &self.kind {
            HistoryErrorKind::Empty => tr!("the history is empty", "历史记录为空"),
            HistoryErrorKind::MissingHeader => {
                tr!("expected a history header with a \"version\"", "应为带有 \"version\" 的历史记录头部")
            }
            HistoryErrorKind::Syntax(column) => {
                tr!("invalid JSON at column {column}", "第 {column} 列的 JSON 无效", column = column.to_string())
            }
            HistoryErrorKind::Schema(detail) => tr!("{detail}", "历史记录格式有误：{detail}", detail),
            HistoryErrorKind::UnsupportedVersion(version) => tr!(
                "unsupported format version {version} (this build reads version {supported}); upgrade locklab",
                "不支持格式版本 {version}（本程序支持版本 {supported}），请升级 locklab",
                version,
                supported = VERSION
            ),
            HistoryErrorKind::UnknownId { kind, id, count } => tr!(
                "unknown {kind} {id}: the header declares only {count}",
                "未知的 {kind} {id}：头部只声明了 {count} 个",
                kind,
                id = id.to_string(),
                count = count.to_string()
            ),
            HistoryErrorKind::OutOfOrder => {
                tr!("this event is earlier than the previous event", "该事件早于前一个事件")
            }
        };
        tr!("line {line}: {cause}", "第 {line} 行：{cause}", line = self.line.to_string(), cause)
    }
}

impl fmt::Display for HistoryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl std::error::Error for HistoryError {}
