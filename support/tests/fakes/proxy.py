"""A local HTTP, HTTPS or SOCKS 5 proxy. It connects every name and address to the same port of this host."""

import base64
import contextlib
import re
import select
import socket
import socketserver
import ssl
import threading


class _Handler(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError, IndexError):  # the caller has hung up
            greeting = self.request.recv(65536)
            port, first_bytes = self._socks() if greeting[0] == 5 else self._http(greeting)
            if port:
                self._relay(port, first_bytes)

    def _socks(self):
        self.request.sendall(b"\x05\x02" if self.server.login else b"\x05\x00")
        if self.server.login:
            sent = self.request.recv(4096)
            is_valid = sent[2 : 2 + sent[1]] + b":" + sent[3 + sent[1] :] == self.server.login.encode()
            self.request.sendall(b"\x01\x00" if is_valid else b"\x01\x01")
            if not is_valid:
                return 0, b""
        target = self.request.recv(4096)
        self.request.sendall(b"\x05\x00\x00\x01" + bytes(6))
        return int.from_bytes(target[-2:]), b""

    def _http(self, head):
        while b"\r\n\r\n" not in head and (more := self.request.recv(65536)):
            head += more
        login = re.search(rb"(?i)proxy-authorization: Basic (\S+)", head)
        if self.server.login and (not login or base64.b64decode(login[1]) != self.server.login.encode()):
            self.request.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n")
            return 0, b""
        if tunnel := re.match(rb"CONNECT (?:\[\S+\]|[^:\s]+):(\d+) ", head):
            self.request.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            return int(tunnel[1]), b""
        return int(re.match(rb"\w+ http://[^/]+:(\d+)/", head)[1]), head

    def _relay(self, port, first_bytes):
        with socket.create_connection(("127.0.0.1", port)) as far:
            far.sendall(first_bytes)
            while ready := select.select([self.request, far], [], [], 5)[0]:
                if not (data := ready[0].recv(65536)):
                    return
                (self.request if ready[0] is far else far).sendall(data)


@contextlib.contextmanager
def proxy(login="", certificate=None, clients=None):
    """Run the proxy, and yield its host and port. With `certificate`, it uses TLS, and may demand one of `clients`."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), _Handler) as server:
        server.login, server.daemon_threads = login, True
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificate)
            if clients:
                tls.load_verify_locations(clients)
                tls.verify_mode = ssl.CERT_REQUIRED
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield f"localhost:{server.server_address[1]}"
        finally:
            server.shutdown()
