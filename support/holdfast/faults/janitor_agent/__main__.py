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

LOOK_EVERY_S = 2.0
CREDENTIALS = Path("/var/run/secrets/kubernetes.io/serviceaccount")


def main() -> None:
    """Polls forever."""
    api, namespace = HttpApi(api_server(os.environ), CREDENTIALS), (CREDENTIALS / "namespace").read_text().strip()
    janitor = Janitor(api, namespace, name=os.environ["JANITOR_NAME"])
    readiness, address = Readiness(), os.environ["POD_IP"]
    listening = socket.create_server(
        (address, READY_PORT), family=socket.AF_INET6 if ":" in address else socket.AF_INET
    )
    threading.Thread(target=readiness.serve, args=(listening,), daemon=True).start()
    while True:
        readiness.look(janitor)
        time.sleep(LOOK_EVERY_S)


if __name__ == "__main__":
    main()
