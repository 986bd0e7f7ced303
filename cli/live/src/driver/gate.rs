//! Limits how many runs are starting at once. Starting a runtime takes CPU time that would make other runs late.

use std::sync::{Condvar, Mutex};
use std::thread;

/// A counting semaphore with one permit per CPU.
#[derive(Debug)]
pub struct StartGate {
    starting: Mutex<usize>,
    finished: Condvar,
}

impl StartGate {
    pub const fn new() -> StartGate {
        StartGate { starting: Mutex::new(0), finished: Condvar::new() }
    }

    /// Waits for a permit and holds it during `start`.
    pub fn pass<T>(&self, start: impl FnOnce() -> T) -> T {
        const UNPOISONED: &str = "the counter's critical sections do not panic";
        let permits = thread::available_parallelism().map_or(1, usize::from);
        let starting = self.starting.lock().expect(UNPOISONED);
        *self.finished.wait_while(starting, |starting| *starting >= permits).expect(UNPOISONED) += 1;
        let result = start();
        *self.starting.lock().expect(UNPOISONED) -= 1;
        self.finished.notify_one();
        result
    }
}
