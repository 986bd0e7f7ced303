#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
# A failure before the review exits with 3, because 1 means that the lock has a defect.
trap 'exit 3' EXIT
cd "$(dirname "$0")"
npm install --loglevel=error --no-fund --no-package-lock --no-audit >&2
exec locklab review --exec "node adapter.mjs" "$@"
