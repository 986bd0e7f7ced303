//! Descriptions and examples of the fault types.

use crate::i18n::Text;

/// The documentation of a fault type.
#[derive(Clone, Copy, Debug)]
pub struct FaultInfo {
    /// The key that selects this type in a `[[fault]]` table.
    pub key: &'static str,
    english: &'static str,
    chinese: &'static str,
    /// The body of an example `[[fault]]` table.
    pub example: &'static str,
}

impl FaultInfo {
    /// Returns a short description.
    pub fn summary(&self) -> Text {
        Text::new(self.english, self.chinese)
    }
}

/// Looks up a fault type by its key.
pub fn fault(key: &str) -> Option<&'static FaultInfo> {
    ALL.iter().find(|fault| fault.key == key)
}

/// All fault types.
pub const ALL: &[FaultInfo] = &[
    FaultInfo {
        key: "pause",
        english: "Pauses a client's whole process (as in a GC or VM pause), only its task, or only its renewal timer.",
        chinese: "暂停客户端的整个进程（如垃圾回收、虚拟机挂起），或只暂停业务线程，或只暂停续期定时器。",
        example: "pause = \"A\"\nat    = \"A.acquired + 2s\"\nfor   = \"15s\"",
    },
    FaultInfo {
        key: "crash",
        english: "Crashes a client or server and optionally restarts it. A server may lose its data.",
        chinese: "使客户端或服务器崩溃，并可选择重启。服务器可能丢失数据。",
        example: "crash         = \"A\"\nat            = \"A.acquired\"\nrestart_after = \"5s\"",
    },
    FaultInfo {
        key: "failover",
        english: "Crashes the master and promotes a replica.",
        chinese: "主节点宕机，副本接管。",
        example: "failover = \"replica-1\"\nat       = \"A.acquired\"\nafter    = \"1s\"",
    },
    FaultInfo {
        key: "promote",
        english: "Promotes a replica while the old master keeps running.",
        chinese: "副本被提升为主节点，而旧主节点仍在运行。",
        example: "promote = \"replica-1\"\nat      = \"A.acquired\"",
    },
    FaultInfo {
        key: "partition",
        english: "Blocks traffic between two machines. Connections fail immediately, or hang with silent = true.",
        chinese: "两台机器之间发生网络分区。连接立即失败；silent = true 时则没有任何响应。",
        example: "partition = \"redis\"\nfrom      = \"A\"\nat        = \"A.acquired\"\nfor       = \"20s\"",
    },
    FaultInfo {
        key: "reset",
        english: "Resets a client's connections. It cannot tell whether a command in flight was executed.",
        chinese: "重置客户端的连接。客户端无法得知进行中的命令是否已执行。",
        example: "reset = \"A\"\nat    = \"A.acquire-executed\"",
    },
    FaultInfo {
        key: "refuse_writes",
        english: "Makes Redis reject all writes (NOREPLICAS) or those that need memory (OOM).",
        chinese: "Redis 拒绝所有写入（NOREPLICAS）或需要内存的写入（OOM）。",
        example: "refuse_writes = \"redis\"\nat            = \"A.acquired\"\nfor           = \"12s\"",
    },
    FaultInfo {
        key: "lose",
        english: "Drops one request, or drops the reply after the server has executed the request.",
        chinese: "丢失一条消息：请求丢失，或服务器执行之后回复丢失。",
        example: "lose = \"reply\"\nat   = \"A.acquire-executed\"",
    },
    FaultInfo {
        key: "delay",
        english: "Delays one message.",
        chinese: "一条消息延迟到达。",
        example: "delay = \"request\"\nat    = \"A.write-sent\"\nby    = \"12s\"",
    },
    FaultInfo {
        key: "duplicate",
        english: "Delivers one message twice.",
        chinese: "一条消息重复到达。",
        example: "duplicate = \"request\"\nat        = \"A.write-sent\"",
    },
    FaultInfo {
        key: "clock",
        english: "Makes a machine's wall clock jump or drift.",
        chinese: "某台机器的时钟跳变或漂移。",
        example: "clock = \"redis\"\nstep  = \"+8s\"\nat    = \"A.acquired\"",
    },
    FaultInfo {
        key: "slow",
        english: "Increases the time that a server takes for each command.",
        chinese: "服务器执行每条命令都变慢。",
        example: "slow = \"redis\"\nby   = \"2s\"\nat   = \"A.acquired\"\nfor  = \"10s\"",
    },
    FaultInfo {
        key: "evict",
        english: "Evicts a key, as a server does under memory pressure.",
        chinese: "服务器内存不足，淘汰了一个键。",
        example: "evict = \"lock\"\nat    = \"A.acquired\"",
    },
    FaultInfo {
        key: "flush_scripts",
        english: "Clears a server's script cache.",
        chinese: "服务器的脚本缓存被清空。",
        example: "flush_scripts = \"redis\"\nat            = \"A.acquired\"",
    },
    FaultInfo {
        key: "operator",
        english: "Runs a command on a server, as an operator would.",
        chinese: "运维人员手动执行一条命令。",
        example: "operator = \"DEL lock\"\nat       = \"A.acquired\"",
    },
];

#[cfg(test)]
mod tests {
    use crate::scenario::{Scenario, fault_keys};

    use super::ALL;

    #[test]
    fn every_fault_type_is_documented() {
        assert!(fault_keys().eq(ALL.iter().map(|fault| fault.key)));
    }

    #[test]
    fn every_example_parses() {
        let preamble = "title = \"an example\"\n[servers]\nredis = \"replicated\"\nreplicas = 1\n\
            [lock]\nkind = \"token-lua\"\n\
            [resource]\nkind = \"register\"\n[[client]]\nname = \"A\"\nwork = \"3s\"\n\
            [expect]\nevents = [\"A.acquired\"]\n";
        for fault in ALL {
            let text = format!("{preamble}[[fault]]\n{}\n", fault.example);
            if let Err(errors) = Scenario::parse("example", &text) {
                panic!("{}:\n{errors}", fault.key);
            }
        }
    }
}
