#!/bin/sh
# Installs the pinned Celery, and checks what the skill says about its redelivery.
set -e
cd "$(dirname "$0")"
[ -x .venv/bin/pip ] || python3 -m venv .venv >&2
.venv/bin/pip install --quiet --disable-pip-version-check -r requirements.txt >&2
exec .venv/bin/python check.py
