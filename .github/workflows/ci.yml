# Runs each test suite as a job of its own, and the README's commands on macOS and Windows.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite: [quick, slow, lint, live, browser]
    runs-on: ubuntu-latest
    # As root on Debian, a suite installs the servers and browsers that it needs.
    container: rust:1-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      # This action finds Cargo's home, which is /usr/local/cargo in the image.
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.suite }}
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.suite == 'live'
      - run: cargo --locked xtask test ${{ matrix.suite }}
  platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: Swatinem/rust-cache@v2
      - run: cargo run --locked -- run scenarios/expiry/gc-pause.toml
      - run: cargo test --locked
  # The version that the README and `rust-version` in Cargo.toml name.
  oldest-rust:
    runs-on: ubuntu-latest
    container: rust:1.90-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --locked --all-targets
  dependencies:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      # Checks advisories, bans, licenses and sources against deny.toml.
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          arguments: --workspace --locked
