"""A Locklab adapter for python-redis-lock, with automatic renewal. The library takes whole seconds."""

import json
import math
import os
import sys

import redis
import redis_lock

client = redis.Redis.from_url(os.environ["REDIS_URL"])


def send(**message):
    print(json.dumps(message), flush=True)


send(ready=True)
for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["op"] == "acquire":
            ttl, wait = math.ceil(request["ttl_ms"] / 1000), math.ceil(request["wait_ms"] / 1000)
            lock = redis_lock.Lock(client, request["name"], expire=ttl, auto_renewal=True)
            send(ok=lock.acquire(timeout=wait) if wait else lock.acquire(blocking=False))
        else:
            lock.release()
            send(ok=True)
    except redis_lock.NotAcquired:
        send(ok=False)
    except Exception as error:
        send(error=repr(error))
