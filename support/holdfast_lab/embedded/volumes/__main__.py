"""Runs the provisioner whenever a claim or a volume changes."""

from __future__ import annotations

import http.client
import json
import logging
import os
import threading
from typing import Any

from ..netpol.api import WATCH_S, ApiConnection, Gone
from .provisioner import CLAIMS, VOLUMES, Provisioner

_AGAIN_S = 1.0  # seconds before the next attempt after an error
_API_ERRORS = (OSError, http.client.HTTPException, ValueError, Gone)


def _call(method: str, path: str, body: Any = None) -> Any:
    with ApiConnection() as connection:
        return json.load(connection.request(method, path, body))


def _watch(path: str, changed: threading.Event) -> None:
    """A watch without a version begins with all objects, so nothing is missed between two of them."""
    while True:
        try:
            with ApiConnection() as connection:
                for _ in connection.get(path, {"watch": "true", "timeoutSeconds": WATCH_S}):
                    changed.set()
        except _API_ERRORS as error:
            logging.warning("watching %s: %s", path, error)
            threading.Event().wait(_AGAIN_S)


def main() -> None:
    """Runs for ever."""
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    changed, provisioner = threading.Event(), Provisioner(os.environ["NODE_NAME"], _call)
    for path in (CLAIMS, VOLUMES):
        threading.Thread(target=_watch, args=(path, changed), daemon=True).start()
    done = True
    while True:
        changed.wait(None if done else _AGAIN_S)
        changed.clear()
        try:
            done = provisioner.reconcile()
        except _API_ERRORS as error:
            logging.warning("%s: %s", type(error).__name__, error)
            done = False


if __name__ == "__main__":
    main()
