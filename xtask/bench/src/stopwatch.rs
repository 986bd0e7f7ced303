//! CPU and wall-clock timing.

use std::time::{Duration, Instant};

/// Measures process CPU time across all threads, which depends less on background load than wall-clock time does.
#[derive(Clone, Copy, Debug)]
pub struct Stopwatch {
    cpu: Duration,
    wall: Instant,
}

impl Stopwatch {
    /// Starts timing.
    pub fn start() -> Stopwatch {
        Stopwatch { cpu: cpu_time(), wall: Instant::now() }
    }

    /// Returns the elapsed CPU time in seconds.
    pub fn cpu_seconds(&self) -> f64 {
        (cpu_time() - self.cpu).as_secs_f64()
    }

    /// Returns the elapsed wall-clock time in seconds.
    pub fn wall_seconds(&self) -> f64 {
        self.wall.elapsed().as_secs_f64()
    }
}

#[cfg(unix)]
fn cpu_time() -> Duration {
    use rustix::time::{ClockId, clock_gettime};

    let time = clock_gettime(ClockId::ProcessCPUTime);
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

#[cfg(not(unix))]
fn cpu_time() -> Duration {
    panic!("the benchmarks measure CPU time, which needs Linux, macOS or WSL")
}
