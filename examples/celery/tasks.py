"""The Celery app that `check.py` starts: one task, whose first run fails in the way that its argument names."""

import json
import os
import signal
import time

from celery import Celery
from redis import Redis

store = Redis.from_url(os.environ["BROKER"])
app = Celery(broker=os.environ["BROKER"])
app.conf.broker_transport_options = json.loads(os.environ["TRANSPORT_OPTIONS"])

SETTINGS = {
    "acks_late": {"acks_late": True},
    "reject_on_worker_lost": {"reject_on_worker_lost": True},
    "autoretry_for": {"autoretry_for": (Exception,), "default_retry_delay": 0},
    "time_limit": {"time_limit": 3},
}
options = {key: value for name in os.environ["SETTINGS"].split() for key, value in SETTINGS[name].items()}


@app.task(name="work", **options)
def work(failure):
    is_first = store.incr("starts") == 1
    # This is the command that `cache.add` sends.
    if failure == "killed child with a lock" and not store.set("lock", 1, nx=True, ex=600):
        return
    if is_first:
        if failure == "exception":
            raise RuntimeError("the first run fails")
        if failure.startswith("killed child"):
            os.kill(os.getpid(), signal.SIGKILL)
        # The remaining failures come from outside, while the task runs.
        time.sleep(600)
    store.set("done", 1)


@app.task(name="mark")
def mark():
    store.set("mark", 1)
