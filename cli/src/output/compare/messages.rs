//! Headings and notes for comparison tables.

use locklab_core::api::compare::{CompareCell, CompareReport, CompareRow};
use locklab_core::i18n::Text;
use locklab_core::tr;

pub fn cell_heading(row: &CompareRow, cell: &CompareCell) -> Text {
    tr!("{mechanism}: {fault}", "{mechanism}：{fault}", mechanism = row.title, fault = cell.fault.title())
}

pub fn overhead_labels() -> [Text; 3] {
    [
        tr!("messages per acquisition", "每次加锁的消息数"),
        tr!("round trips to acquire", "获取锁的往返次数"),
        tr!("longest handover", "最长交接时间"),
    ]
}

pub fn verdict_note() -> Text {
    tr!(
        "A lock is unsafe if any run corrupted data, and blocked if a healthy client could not finish.",
        "只要有一次运行损坏了数据即为“不安全”；无故障的客户端无法完成工作即为“阻塞”。"
    )
}

pub fn overhead_note() -> Text {
    tr!(
        "Overhead is measured without faults, with 1 ms latency and a retry every 200 ms. Messages include renewals \
         and the release. A handover lasts from a release to the next acquisition. In a heading, + names the \
         protection at the resource, and \"none\" means no lock.",
        "开销在无故障、延迟 1 毫秒、每 200 毫秒重试的条件下测得。消息数包含续期和释放。\
         交接时间指从释放到下一次获取的时间。表头中 + 之后是资源端的防护机制，none 表示无锁。"
    )
}

/// Returns a warning if the comparison was stopped early.
pub fn stopped(report: &CompareReport) -> Option<Text> {
    Some(tr!(
        "Incomplete ({reason}): {skipped} of {total} cells were skipped",
        "结果不完整（{reason}）：{total} 个单元格中有 {skipped} 个未运行",
        reason = report.stopped?.description(),
        skipped = report.cells().filter(|(_, cell)| cell.is_skipped()).count() as u64,
        total = report.cells().count() as u64
    ))
}
