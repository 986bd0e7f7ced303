//! Detects runs that use a feature which the server models lack. Such a run gets no verdict.

use super::{Model, NotApplicable, Sink, World};
use crate::servers::Unsupported;
use crate::tr;

impl<S: Sink> World<Model, S> {
    /// Checks that the server models supported every command so far.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] for the first unsupported command.
    pub(crate) fn check_supported(&self) -> Result<(), NotApplicable> {
        let Some(Unsupported { command, error }) = self.backend.unsupported.as_deref() else { return Ok(()) };
        let reason = tr!(
            "the simulator cannot execute {command}: {error}. If the command is correct, use --live to run on real servers",
            "模拟器无法执行 {command}：{error}。如果命令无误，请使用 --live 在真实服务器上运行",
            command = command.as_str(),
            error = error.as_str()
        );
        Err(NotApplicable { reason })
    }
}
