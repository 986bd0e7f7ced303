//! Limits how many runs start at once, because starting processes takes CPU time that would delay the other runs.

use std::sync::{Condvar, Mutex};
use std::thread;

/// A counting semaphore with one permit per CPU.
#[derive(Debug)]
pub struct StartLimiter {
    starting: Mutex<usize>,
    finished: Condvar,
}

impl StartLimiter {
    pub const fn new() -> StartLimiter {
        StartLimiter { starting: Mutex::new(0), finished: Condvar::new() }
    }

    /// Waits for a permit and holds it during `start`.
    pub fn with_permit<T>(&self, start: impl FnOnce() -> T) -> T {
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
