//! Error and warning messages for runs.

use super::ReplayWarning;
use crate::api::Error;
use crate::i18n::Text;
use crate::tr;

impl ReplayWarning {
    /// Describes the warning.
    pub fn message(&self) -> Text {
        match self {
            ReplayWarning::ScenarioChanged(name) => tr!(
                "scenario {name} has changed since this replay code was created",
                "场景 {name} 在生成此重放码之后已被修改",
                name
            ),
            ReplayWarning::HistoryChanged => tr!(
                "the replay differs from the original run: the scenario or the Locklab version has changed",
                "重放结果与原始运行不一致：场景或 Locklab 版本已变化"
            ),
        }
    }
}

pub fn unknown_scenario(name: &str) -> Error {
    Error::new(tr!("unknown built-in scenario {name}", "未知的内置场景 {name}", name))
}

pub fn version_hint() -> Text {
    tr!("the replay code may be from another version of Locklab", "此重放码可能来自其他版本的 Locklab")
}

pub fn malformed_override(setting: &str) -> Error {
    Error::new(tr!("expected KEY=VALUE, found \"{setting}\"", "应为 KEY=VALUE，实际为 \"{setting}\"", setting))
        .hint(tr!("for example --set ttl=5s", "例如 --set ttl=5s"))
}
