"""A shop with a correct Redis lock that it uses wrongly. It needs only Python's standard library.

    python3 shop.py serve PORT    run the shop on that port
    python3 shop.py buy PORT      buy one item there
"""
import contextlib
import http.client
import os
import socket
import sys
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"


def sell():
    stock = int(redis("GET", "stock"))  # The mistake: this is read before the lock is taken.
    with lock("lock:stock"):
        if os.environ.get("FIXED"):
            stock = int(redis("GET", "stock"))
        if stock < 1:
            return 409, "sold out"
        redis("SET", "stock", stock - 1)
        redis("RPUSH", "orders", uuid.uuid4())
        return 200, "sold"


@contextlib.contextmanager
def lock(key):
    token, deadline = uuid.uuid4(), time.monotonic() + 1
    while not redis("SET", key, token, "NX", "EX", 30):
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.02)
    try:
        yield
    finally:
        redis("EVAL", UNLOCK, 1, key, token)


def redis(*args):
    """Sends one command, and returns its reply as text or None."""
    words = [str(arg).encode() for arg in args]
    with socket.create_connection((os.environ["REDIS_HOST"], os.environ["REDIS_PORT"])) as connection:
        connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words))
        reply = connection.makefile("r")
        line = reply.readline().strip()
        if line.startswith("-"):
            raise RuntimeError(line)
        if line.startswith("$"):
            return None if line == "$-1" else reply.readline().strip()
        return line[1:]


class Shop(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            status, text = sell()
        except TimeoutError:
            status, text = 503, "busy"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())


if __name__ == "__main__":
    address = ("127.0.0.1", int(sys.argv[2] if sys.argv[2:] else os.environ["PORT"]))
    if sys.argv[1] == "serve":
        redis("SET", "stock", 1)
        ThreadingHTTPServer(address, Shop).serve_forever()
    client = http.client.HTTPConnection(*address)
    client.request("POST", "/buy")
    response = client.getresponse()
    print(response.read().decode())
    sys.exit(response.status != 200)
