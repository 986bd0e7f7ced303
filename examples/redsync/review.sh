#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
cd "$(dirname "$0")"
go build -mod=mod -o target/adapter .
exec locklab review --exec target/adapter --nodes 3 "$@"
