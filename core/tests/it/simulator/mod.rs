//! The simulated applications, deployments and faults.

mod applications;
mod dependency_faults;
mod errors;
mod fail_open;
mod ineffective_faults;
mod long_waits;
mod overlapping_faults;
mod script_memo;
mod server_limits;
mod standby_faults;
mod topology;
mod unsupported;
