"""The request loop of the Python adapters in this folder. See docs/review.md."""

import json
import sys


def send(**message):
    print(json.dumps(message), flush=True)


def serve(acquire, release, extend=None, not_held=()):
    """Answers requests until the input ends.

    `acquire(name, ttl_ms, wait_ms)` returns a lock and whether it was acquired. `release(lock)` and
    `extend(lock, ttl_ms)` report a lost lock by returning False, or by raising one of the exceptions in `not_held`.
    """
    send(ready=True, supports=["extend"] if extend else [])
    for line in sys.stdin:
        request = json.loads(line)
        try:
            if request["op"] == "acquire":
                lock, ok = acquire(request["name"], request["ttl_ms"], request["wait_ms"])
                send(ok=bool(ok))
                continue
            try:
                result = extend(lock, request["ttl_ms"]) if request["op"] == "extend" else release(lock)
            except not_held:
                result = False
            send(ok=result is not False)
        except Exception as error:
            send(error=repr(error))
