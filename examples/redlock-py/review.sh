#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
# A failure before the review exits with 3, because 1 means that the lock has a defect.
trap 'exit 3' EXIT
cd "$(dirname "$0")"
[ -x .venv/bin/pip ] || python3 -m venv .venv >&2
.venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt >&2
exec locklab review --exec ".venv/bin/python adapter.py" --nodes 3 "$@"
