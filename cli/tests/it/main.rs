//! Integration tests that need no installed server. The others are in the `live` test target.

mod command;
#[cfg(unix)]
mod hostile_servers;
#[cfg(unix)]
mod live_options;
#[cfg(not(unix))]
mod live_unsupported;
mod untrusted;
