//! Integration tests that need no installed server. The others are in the `live` test target.

mod command;
mod hostile_servers;
mod web_parity;
