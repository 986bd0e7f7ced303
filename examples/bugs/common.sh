# The start of every review.sh. Takes the version from the arguments, and sets $env to the folder for its packages.
set -e
cd "$(dirname "$0")"
version=${1:?usage: sh review.sh VERSION [locklab arguments]}
env=target/$version
shift
# A failure before the review exits with 3, because 1 means that the lock has a defect.
trap 'exit 3' EXIT

# Installs exactly the given Python packages.
install_python() {
    [ -d "$env" ] || python3 -m pip install --quiet --disable-pip-version-check --no-deps --target "$env" "$@" >&2
}

# Builds adapter.go as $env/adapter, with the given Go modules.
build_go() {
    mkdir -p "$env"
    cp adapter.go "$env"
    if [ ! -f "$env/adapter" ]; then
        echo "module adapter" >"$env/go.mod"
        go get -C "$env" "$@"
    fi
    go build -C "$env" -mod=mod -buildvcs=false -o adapter .
}
