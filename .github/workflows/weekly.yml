# Runs every test suite in full, compares models with real libraries and fuzzes the parsers, once a week and before a
# release.
name: weekly
on:
  schedule:
    - cron: "0 3 * * 1"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  all:
    runs-on: ubuntu-latest
    # As root on Debian, a suite installs the servers and browsers that it needs.
    container: rust:1-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
      - run: cargo --locked xtask test --all
  libraries:
    runs-on: ubuntu-latest
    container: rust:1-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update
      - run: apt-get install -y --no-install-recommends openjdk-17-jdk-headless maven python3 redis-server
      # Debian's Go is too old for the client.
      - uses: actions/setup-go@v5
        with:
          go-version-file: examples/calls/go.mod
          cache-dependency-path: examples/calls/go.sum
      - run: cargo --locked xtask libraries calls
  celery:
    runs-on: ubuntu-latest
    container: rust:1-bookworm
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: apt-get update
      - run: apt-get install -y --no-install-recommends python3-venv redis-server
      - run: cargo --locked xtask libraries celery
  fuzz:
    runs-on: ubuntu-latest
    container: rust:1-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: cargo --locked xtask fuzz
