#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
cd "$(dirname "$0")"
[ -d .venv ] || python3 -m venv .venv
.venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt >&2
exec locklab review --exec ".venv/bin/python adapter.py" --nodes 3 "$@"
