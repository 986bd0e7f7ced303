//! The integration tests of the core, in one binary.

mod advice;
mod applications;
mod cases;
mod checks;
mod compare;
mod drawing;
mod explore;
mod fail_open;
mod fuzz;
mod game;
mod history_builder;
mod history_jsonl;
mod holders;
mod ineffective_faults;
mod lessons;
mod long_timeline;
mod matrix;
mod redis_behaviour;
mod redis_properties;
mod redis_recorded;
mod scenario_errors;
mod scenario_file;
mod scenario_fuzz;
mod scenario_library;
mod support;
mod unsupported;
