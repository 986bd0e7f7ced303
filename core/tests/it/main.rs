//! The integration tests of the core, in one binary.

mod applications;
mod audit;
mod cases;
mod checks;
mod choosing;
mod compare;
mod contract;
mod data_verdicts;
mod dependency_faults;
mod design;
mod design_advice;
mod design_listing;
mod design_random;
mod design_search;
mod drawing;
mod durations;
mod explore;
mod fail_open;
mod fault_names;
mod fuzz;
mod game;
mod headlines;
mod history_builder;
mod history_jsonl;
mod holders;
mod ignored_settings;
mod ineffective_faults;
mod lessons;
mod library_models;
mod lock_change;
mod lock_code;
mod long_timeline;
mod matrix;
mod redis_behaviour;
mod redis_properties;
mod redis_recorded;
mod run_fix;
mod safe_figures;
mod scenario_edit;
mod scenario_errors;
mod scenario_file;
mod scenario_hints;
mod scenario_library;
mod scenario_schema;
mod scenario_validation;
mod scenario_values;
mod short_reports;
mod starters;
mod stores;
mod support;
mod topology;
mod unsupported;
mod web_reports;

/// The CLI's allocator. The searches in these tests spend a fifth of their time in the system's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
