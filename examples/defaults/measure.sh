#!/bin/sh
# Installs the pinned libraries, and prints what they do with their default settings.
set -e
cd "$(dirname "$0")"
{
    mvn --quiet dependency:copy-dependencies -DoutputDirectory=target
    javac -encoding UTF-8 -proc:none -cp 'target/*' -d target Probe.java
    (cd ../redsync && go build -o ../defaults/target/probe ../defaults/probe.go)
    (cd ../node-redlock && npm install --loglevel=error --no-fund --no-package-lock --no-audit)
    [ -d .venv ] || python3 -m venv .venv
    .venv/bin/pip install --quiet --disable-pip-version-check \
        -r ../redis-py/requirements.txt -r ../redlock-py/requirements.txt
} >&2
exec .venv/bin/python measure.py
