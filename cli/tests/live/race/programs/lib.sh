# Shell functions from which the tests of `locklab race` build small applications.
r() { redis-cli -e -u "$REDIS_URL" "$@"; }

# Takes the lock $1, with $2 attempts 50 ms apart.
lock() {
    for _ in $(seq "${2:-1}"); do
        [ "$(r SET "$1" "$ACTOR" NX PX "${TTL:-30000}")" = OK ] && return
        sleep 0.05
    done
    echo busy
    return 1
}
unlock() { r EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 "$1" "$ACTOR" >/dev/null; }

# Adds one to the key n, in two steps.
increment() { n=$(r GET n) && r SET n $((n + 1)) >/dev/null; }

# Raises the key top to 20 for A, and to 10 for B.
bid() {
    [ "$ACTOR" = A ] && bid=20 || bid=10
    top=$(r GET top)
    [ "$bid" -le "${top:-0}" ] || r SET top "$bid" >/dev/null
}

# With HANG set, says that the request has come this far, and waits.
hang() { [ -z "$HANG" ] || { touch hanging; sleep 600; }; }

# Runs a command, and fails for A if that takes $1 ms. The deadline applies only once the requests have overlapped, so
# a slow machine cannot fail the serial runs that come first.
with_deadline() {
    deadline=$(($(date +%s%3N) + $1))
    shift
    [ ! -e waiting-A ] || : >overlapped
    : >"waiting-$ACTOR"
    "$@"
    rm "waiting-$ACTOR"
    [ "$ACTOR" = B ] || [ ! -e overlapped ] || [ "$(date +%s%3N)" -lt "$deadline" ]
}

# Like r, but times out when the other request calls time_out_other, and not by the clock.
r_with_time_out() {
    sh -c 'echo $$ >"client-$ACTOR"; exec redis-cli -u "$REDIS_URL" "$@"' sh "$@" 2>/dev/null
    status=$?
    rm "client-$ACTOR"
    [ "$status" = 0 ]
}

# Ends the other request's r_with_time_out, if it is in one, and waits until its connection is closed.
time_out_other() {
    [ "$ACTOR" = A ] && client=client-B || client=client-A
    [ -s "$client" ] && kill -9 "$(cat "$client")" || return 0
    while [ -e "$client" ]; do sleep 0.01; done
}
