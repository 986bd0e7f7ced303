"""A Locklab adapter for the locks in locks.py. The argument selects one."""

import json
import sys
import time

from locks import LOCKS

RETRY_SECONDS = 0.1


def acquire(lock, wait_ms):
    deadline = time.monotonic() + wait_ms / 1000
    while not lock.try_acquire():
        if time.monotonic() + RETRY_SECONDS > deadline:
            return False
        time.sleep(RETRY_SECONDS)
    return True


def send(**message):
    # One write per line, because the watchdog thread also sends.
    print(json.dumps(message) + "\n", end="", flush=True)


if len(sys.argv) != 2 or sys.argv[1] not in LOCKS:
    sys.exit(f"usage: adapter.py {'|'.join(LOCKS)}")

send(ready=True)
for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["op"] == "acquire":
            lock = LOCKS[sys.argv[1]](request["name"], request["ttl_ms"], on_lost=lambda: send(event="lost"))
            send(ok=acquire(lock, request["wait_ms"]), fence=lock.fence)
        else:
            send(ok=lock.release())
    except OSError as error:
        send(error=repr(error))
