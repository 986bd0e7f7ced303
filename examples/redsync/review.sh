#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
# A failure before the review exits with 3, because 1 means that the lock has a defect.
trap 'exit 3' EXIT
cd "$(dirname "$0")"
go build -mod=mod -o target/adapter .
exec locklab review --exec target/adapter --nodes 3 "$@"
