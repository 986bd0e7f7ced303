"""A minimal Redis client, so that the classic locks need only the standard library."""

import os
import socket
from urllib.parse import urlparse

URL = urlparse(os.environ["REDIS_URL"])
TIMEOUT_SECONDS = 5


def redis(*words):
    """Runs a command on a new connection and returns a string, an integer or None. Raises OSError on failure."""
    words = [str(word).encode() for word in words]
    request = b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
    with socket.create_connection((URL.hostname, URL.port), TIMEOUT_SECONDS) as connection:
        connection.sendall(request)
        with connection.makefile("rb") as reply:
            kind, line = reply.read(1), reply.readline().decode().strip()
            if kind == b"+":
                return line
            if kind == b":":
                return int(line)
            if kind == b"$":
                return None if line == "-1" else reply.read(int(line)).decode()
            raise OSError(line or "connection closed")
