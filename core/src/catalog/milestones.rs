//! Descriptions of the milestones that can trigger a fault.

use crate::i18n::Text;
use crate::scenario::Milestone;

/// Returns the name and description of each milestone.
pub fn all() -> impl Iterator<Item = (&'static str, Text)> {
    Milestone::ALL.into_iter().map(|(name, milestone)| (name, description(milestone)))
}

fn description(milestone: Milestone) -> Text {
    let (en, zh) = match milestone {
        Milestone::Started => ("The client starts its steps.", "客户端开始执行步骤。"),
        Milestone::AcquireSent => ("The client sends an acquire command.", "客户端发出获取命令。"),
        Milestone::AcquireExecuted => ("A server executes an acquire command.", "服务器执行获取命令。"),
        Milestone::ValidityChecked => {
            ("The client checks its lease against its clock.", "客户端根据本地时钟检查租约。")
        }
        Milestone::Acquired => ("The acquire call succeeds.", "获取调用返回成功。"),
        Milestone::AcquireFailed => ("The acquire call fails.", "获取调用返回失败。"),
        Milestone::RenewSent => ("The client sends a renew command.", "客户端发出续期命令。"),
        Milestone::RenewExecuted => ("A server executes a renew command.", "服务器执行续期命令。"),
        Milestone::Renewed => ("The client learns that a renewal succeeded.", "客户端得知续期成功。"),
        Milestone::RenewFailed => ("The client learns that a renewal failed.", "客户端得知续期失败。"),
        Milestone::Lost => ("The client detects that it has lost the lock.", "客户端发现锁已丢失。"),
        Milestone::OwnershipChecked => ("An ownership check returns.", "持有状态检查返回结果。"),
        Milestone::BeforeRead => ("The client is about to read the resource.", "客户端即将读取资源。"),
        Milestone::Read => ("The client receives the resource's value.", "客户端收到资源的值。"),
        Milestone::BeforeWrite => ("The client is about to write.", "客户端即将写入。"),
        Milestone::WriteSent => ("The client sends a write.", "客户端发出写请求。"),
        Milestone::Wrote => ("The client learns that its write was accepted.", "客户端得知写入被接受。"),
        Milestone::BeforeUnlock => ("The client is about to release the lock.", "客户端即将释放锁。"),
        Milestone::ReleaseSent => ("The client sends a release command.", "客户端发出释放命令。"),
        Milestone::ReleaseExecuted => ("A server executes a release command.", "服务器执行释放命令。"),
        Milestone::Released => ("The release call returns.", "释放调用返回。"),
        Milestone::Finished => ("The client finishes its steps.", "客户端完成所有步骤。"),
    };
    Text::new(en, zh)
}
