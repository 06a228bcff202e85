"""An HTTP proxy for apt in containers. It serves Debian's two archives from the host's mirror, and nothing else."""

from __future__ import annotations

import re
import shutil
from functools import cache
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.error import HTTPError
from urllib.parse import unquote
from urllib.request import urlopen

from .. import debian
from ..layout import APT_RELAY_PORT, HOST_ADDRESS

_DEBIAN_URL = re.compile(r"http://deb\.debian\.org/(?P<archive>debian|debian-security)(?P<path>/(dists|pool)/[^?#]+)")
_TIMEOUT_S = 60
_mirror = cache(debian.mirror)


def mirror_url(requested_url: str) -> str | None:
    """Return the mirror's URL for a file of a Debian archive, or None if something else was requested."""
    match = _DEBIAN_URL.fullmatch(requested_url)
    if not match or "/../" in unquote(requested_url):
        return None
    return _mirror(match["archive"]) + match["path"]


class _Relay(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        url = mirror_url(self.path)
        if not url:
            self.send_error(HTTPStatus.FORBIDDEN, "Only Debian's packages can be downloaded on this test host")
            return
        try:
            response = urlopen(url, timeout=_TIMEOUT_S)
        except OSError as error:
            self.send_error(error.code if isinstance(error, HTTPError) else HTTPStatus.BAD_GATEWAY)
            return
        with response:
            self.send_response(HTTPStatus.OK)
            if length := response.headers["Content-Length"]:
                self.send_header("Content-Length", length)
            self.end_headers()
            shutil.copyfileobj(response, self.wfile)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Log only errors."""


if __name__ == "__main__":
    ThreadingHTTPServer((HOST_ADDRESS, APT_RELAY_PORT), _Relay).serve_forever()
