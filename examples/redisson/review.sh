#!/bin/sh
# Installs the pinned dependencies and reviews the adapter. Arguments are passed to `locklab review`.
set -e
# A failure before the review exits with 3, because 1 means that the lock has a defect.
trap 'exit 3' EXIT
cd "$(dirname "$0")"
mvn --quiet dependency:copy-dependencies -DoutputDirectory=target >&2
javac -encoding UTF-8 -proc:none -cp 'target/*' -d target Adapter.java
exec locklab review --exec "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp 'target:target/*' Adapter" "$@"
