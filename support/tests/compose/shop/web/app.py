"""The shop's website. Its page `/` needs the database and the cache, and `/healthz` needs nothing."""

import contextlib
import os
import signal
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

cache = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=2, socket_connect_timeout=2)
connections = []


def check_database():
    try:
        connection = connections.pop()
        connection.cursor().execute("SELECT 1")
    except (IndexError, psycopg2.Error):  # there is none, or it is from before a restart of the database
        connection = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2, tcp_user_timeout=2000)
        connection.autocommit = True
    connections.append(connection)


class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = 200, f"shop {os.environ['APP_VERSION']} on {socket.gethostname()}"
        if self.path != "/healthz":
            try:
                check_database()
                cache.incr("visits")
            except (psycopg2.Error, redis.RedisError) as error:
                status, text = 503, type(error).__name__
        with contextlib.suppress(ConnectionError):
            self.send_response(status)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())


class Server(ThreadingHTTPServer):
    daemon_threads = False  # so that open requests are finished
    request_queue_size = 128


with Server(("", 8000), Page) as server:
    signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever(0.05)
