//! The built-in locks, the models of libraries, and who holds a lock.

mod bare_placeholders;
mod holders;
mod library_calls;
mod library_defaults;
mod library_models;
mod library_sources;
mod lock_code;
