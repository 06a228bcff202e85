"""Starts the janitor: python -m janitor_agent."""

from __future__ import annotations

import os
import socket
import threading
import time
from pathlib import Path

from .api import HttpApi, api_server
from .polling import Janitor
from .readiness import READY_PORT, Readiness

POLL_INTERVAL_S = 2.0
CREDENTIALS = Path("/var/run/secrets/kubernetes.io/serviceaccount")


def main() -> None:
    """Serve the readiness probe, and poll forever for faults to revert."""
    api = HttpApi(api_server(os.environ), CREDENTIALS)
    namespace = (CREDENTIALS / "namespace").read_text().strip()
    janitor = Janitor(api, namespace, name=os.environ["JANITOR_NAME"])
    readiness = Readiness()
    address = os.environ["POD_IP"]
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    listener = socket.create_server((address, READY_PORT), family=family)
    threading.Thread(target=readiness.serve, args=(listener,), daemon=True).start()
    while True:
        readiness.poll(janitor)
        time.sleep(POLL_INTERVAL_S)


if __name__ == "__main__":
    main()
