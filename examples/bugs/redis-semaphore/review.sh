#!/bin/sh
# Usage: sh review.sh VERSION [locklab arguments]. Installs that version and reviews the adapter.
. "$(dirname "$0")/../common.sh"
[ -d "$env/node_modules" ] || npm install --loglevel=error --no-fund --no-audit --save-exact --prefix "$env" \
    "redis-semaphore@$version" ioredis@5.3.2 debug@4.3.4 >&2
exec locklab review --exec "NODE_PATH=$env/node_modules node adapter.mjs" "$@"
