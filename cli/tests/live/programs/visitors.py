"""Sends PING to the ports of the run that started it, as its own user and as another. Needs root.

Arguments: the other user's id, a file that gets a line of replies for each port, and optionally a program to run next.
"""

import os
import re
import socket
import sys
from urllib.parse import urlparse

OTHER_USER, RESULTS, NEXT = int(sys.argv[1]), sys.argv[2], sys.argv[3:]


def send(port, command, user=0):
    # A socket belongs to the user who creates it.
    os.seteuid(user)
    connection = socket.socket()
    os.seteuid(0)
    with connection, connection.makefile("rb") as reply:
        connection.settimeout(10)
        connection.connect(("127.0.0.1", port))
        connection.sendall(b"*1\r\n$4\r\n%s\r\n" % command)
        line = reply.readline()
        return (reply.read(int(line[1:])) if line.startswith(b"$") else line).decode()


ports = {urlparse(url).port for url in os.environ["REDIS_URLS"].split(",")}
# A server names its own port, and the relays to its master or its replicas.
named = re.findall(r"(?:tcp_port:|,port=|address=127.0.0.1:)(\d+)", "".join(send(port, b"INFO") for port in ports))
with open(RESULTS, "a") as results:
    for port in ports.union(map(int, named)):
        kind, users = ("given", [OTHER_USER, 0]) if port in ports else ("behind", [OTHER_USER])
        print(kind, *(send(port, b"PING", user).split()[0] for user in users), file=results)
if NEXT:
    os.execvp(NEXT[0], NEXT)
