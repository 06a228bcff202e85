"""Runs the provisioner whenever a claim or a volume changes."""

from __future__ import annotations

import http.client
import json
import logging
import os
import threading
from typing import Any

from ..netpol.api import WATCH_S, ApiConnection, ResourceVersionExpired
from .provisioner import CLAIMS, VOLUMES, Provisioner

_RETRY_DELAY_S = 1.0
_API_ERRORS = (OSError, http.client.HTTPException, ValueError, ResourceVersionExpired)


def _call_api(method: str, path: str, body: Any = None) -> Any:
    """Send a request to the Kubernetes API, and return the parsed JSON response."""
    with ApiConnection() as connection:
        return json.load(connection.request(method, path, body))


def _watch(path: str, changed: threading.Event) -> None:
    """Watch an API path forever, and set `changed` on every event.

    A watch without a resourceVersion starts with all existing objects, so nothing is missed between two watches.
    """
    while True:
        try:
            with ApiConnection() as connection:
                for _ in connection.get(path, {"watch": "true", "timeoutSeconds": WATCH_S}):
                    changed.set()
        except _API_ERRORS as error:
            logging.warning("error while watching %s: %s", path, error)
            threading.Event().wait(_RETRY_DELAY_S)


def main() -> None:
    """Reconcile this node's volumes whenever a claim or volume changes, retrying after errors. Never returns."""
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    changed, provisioner = threading.Event(), Provisioner(os.environ["NODE_NAME"], _call_api)
    for path in (CLAIMS, VOLUMES):
        threading.Thread(target=_watch, args=(path, changed), daemon=True).start()
    succeeded = True
    while True:
        changed.wait(None if succeeded else _RETRY_DELAY_S)
        changed.clear()
        try:
            succeeded = provisioner.reconcile()
        except _API_ERRORS as error:
            logging.warning("%s: %s", type(error).__name__, error)
            succeeded = False


if __name__ == "__main__":
    main()
