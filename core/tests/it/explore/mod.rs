//! Tests of searches and sweeps through the API. The tests of the search itself are in its crate.

mod arrivals;
mod jobs;
