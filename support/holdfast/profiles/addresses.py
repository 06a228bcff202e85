"""The addresses in a website's `uses`, such as stock.warehouse:8080 or https://api.example.org."""

from __future__ import annotations

import re
from urllib.parse import urlsplit

from holdfast.profiles.external import External

HOW_TO_WRITE = "write host:port, or a URL without a path and a password, such as https://api.example.org"
_DEFAULT_PORTS = {"http": 80, "https": 443}


def parse_address(text: str) -> External:
    """Return the host and port. Raise ValueError, which never repeats the text, because that may hold a password."""
    if not re.fullmatch(r"(https?://)?[\w.:\[\]-]+/?", text):
        raise ValueError(HOW_TO_WRITE)
    try:
        parts = urlsplit(text if "://" in text else f"//{text}")
        port = _DEFAULT_PORTS.get(parts.scheme, 0) if parts.port is None else parts.port
        address = External(host=parts.hostname or "", port=port)
    except ValueError:
        raise ValueError(HOW_TO_WRITE) from None
    if not address.port:
        raise ValueError(HOW_TO_WRITE)
    if re.fullmatch(r"localhost|127(\.\d+){3}|::1", address.host):
        raise ValueError("calls inside a pod cannot be disturbed: name the address to which the sidecar passes them")
    return address
