//! Makes mimalloc the allocator of any program that has `use locklab_allocator as _`.
//!
//! Simulations make many small, short-lived allocations, which mimalloc serves faster than the system does. Every
//! allocation goes through code in the crate that declares the allocator. This crate is always optimized, unlike the
//! CLI and the tests.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
