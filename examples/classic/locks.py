"""The classic Redis locks. Each one fixes a problem of an earlier one."""

import math
import os
import threading

from client import redis

IF_OWNER = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call(%s) end return 0"
RELEASE = IF_OWNER % "'DEL', KEYS[1]"
RENEW = IF_OWNER % "'PEXPIRE', KEYS[1], ARGV[2]"
ACQUIRE_FENCED = """
if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return redis.call('INCR', KEYS[2]) end
"""


class V1:
    """SETNX and DEL. If the holder crashes, the lock is never released."""

    def __init__(self, key, ttl_ms, on_lost):
        self.key, self.ttl_ms, self.on_lost = key, ttl_ms, on_lost
        self.token = os.urandom(8).hex()
        self.fence = None

    def try_acquire(self):
        return redis("SETNX", self.key, self.token) == 1

    def release(self):
        return redis("DEL", self.key) == 1


class V2(V1):
    """Adds an expiry. The holder can still crash between the two commands."""

    def try_acquire(self):
        if not super().try_acquire():
            return False
        redis("EXPIRE", self.key, math.ceil(self.ttl_ms / 1000))
        return True


class V3(V1):
    """Sets the key and its expiry atomically. A late release deletes the next holder's lock."""

    def try_acquire(self):
        return redis("SET", self.key, self.token, "NX", "PX", self.ttl_ms) == "OK"


class GetThenDel(V3):
    """Checks the owner before deleting. The lease can expire between the two commands."""

    def release(self):
        return redis("GET", self.key) == self.token and super().release()


class V4(V3):
    """Checks the owner and deletes atomically. The work must end before the lease does."""

    def release(self):
        return redis("EVAL", RELEASE, 1, self.key, self.token) == 1


class V5(V4):
    """Renews the lease in the background. A pause stops the watchdog too."""

    def try_acquire(self):
        if not super().try_acquire():
            return False
        self.released = threading.Event()
        threading.Thread(target=self.watchdog, daemon=True).start()
        return True

    def watchdog(self):
        while not self.released.wait(self.ttl_ms / 3000):
            try:
                is_owner = redis("EVAL", RENEW, 1, self.key, self.token, self.ttl_ms) == 1
            except OSError:
                continue
            if not is_owner and not self.released.is_set():
                self.on_lost()
                return

    def release(self):
        self.released.set()
        return super().release()


class Fenced(V4):
    """Issues an increasing token, with which the resource rejects the writes of earlier holders."""

    def try_acquire(self):
        self.fence = redis("EVAL", ACQUIRE_FENCED, 2, self.key, f"{self.key}:fence", self.token, self.ttl_ms)
        return self.fence is not None


LOCKS = {"v1": V1, "v2": V2, "v3": V3, "get-then-del": GetThenDel, "v4": V4, "v5": V5, "fenced": Fenced}
