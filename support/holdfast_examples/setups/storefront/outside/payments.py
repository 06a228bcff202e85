"""A payment API outside the cluster, with one name and several addresses: payments.py NAME ADDRESS..."""

from __future__ import annotations

import fcntl
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

_DNS_RELOAD_S = 2.0  # CoreDNS reads its hosts file once a second


class Handler(BaseHTTPRequestHandler):
    """Answers every request with success."""

    def do_GET(self) -> None:
        self.send_response_only(200)
        self.end_headers()


def publish(name: str, addresses: list[str]) -> None:
    """Put the name into the hosts file that CoreDNS reads on each node. Other servers edit it too."""
    for folder in Path("/names").iterdir():
        lock = os.open(folder, os.O_RDONLY)
        fcntl.flock(lock, fcntl.LOCK_EX)
        hosts, new = folder / "hosts", folder / "hosts.new"
        lines = hosts.read_text().splitlines(keepends=True) if hosts.exists() else []
        others = [line for line in lines if name not in line.split()]
        new.write_text("".join([*others, *(f"{address} {name}\n" for address in addresses)]))
        new.replace(hosts)
        os.close(lock)


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 128
    server = ThreadingHTTPServer(("", 8080), Handler)
    publish(sys.argv[1], sys.argv[2:])
    time.sleep(_DNS_RELOAD_S)
    Path("/data/ready").touch()
    server.serve_forever()
