#!/bin/sh
# Stands in for the tool whose name links to this file, and fails if that is $FAILING_TOOL.
tool=${0##*/}
# Even a failed `python3 -m venv` leaves its folder behind.
[ "$tool" != python3 ] || mkdir -p .venv/bin
if [ "$tool" = "$FAILING_TOOL" ]; then
    # npm's --silent hides errors too.
    case $* in *--silent*) ;; *) echo "$tool failed" >&2 ;; esac
    exit 1
fi
[ "$tool" != python3 ] || ln -s "$0" .venv/bin/pip
