#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
cd "$(dirname "$0")"
npm install --silent --no-package-lock --no-audit >&2
exec locklab review --exec "node adapter.mjs" "$@"
