"""The ConfigMaps of one namespace, for an account that may get, create and patch them, but not list or delete."""

from __future__ import annotations

import copy
import threading
from datetime import UTC, datetime, timedelta
from typing import Any

from holdfast.kube.errors import Conflict, NotFound


class ConfigMaps:
    def __init__(self) -> None:
        self.bodies: dict[str, Any] = {}
        self.ahead = 0.0  # seconds by which its clock was put forward
        self._lock = threading.RLock()

    def unrecorded(self) -> ConfigMaps:
        return self

    def now(self) -> datetime:
        return datetime.now(UTC) + timedelta(seconds=self.ahead)

    def get(self, kind: str, name: str, namespace: str) -> Any:
        assert (kind, namespace) == ("configmaps", "holdfast")
        with self._lock:
            if name not in self.bodies:
                raise NotFound(404, "NotFound", name)
            return copy.deepcopy(self.bodies[name])

    def create(self, kind: str, body: Any, namespace: str) -> Any:
        with self._lock:
            if (name := body["metadata"]["name"]) in self.bodies:
                raise Conflict(409, "AlreadyExists", name)
            self.bodies[name] = copy.deepcopy(body)
            return self.get(kind, name, namespace)

    def patch(self, kind: str, name: str, body: Any, namespace: str) -> Any:
        """A JSON merge patch of its data."""
        with self._lock:
            data = self.get(kind, name, namespace).get("data", {}) | body["data"]
            self.bodies[name]["data"] = {key: text for key, text in data.items() if text is not None}
            return self.get(kind, name, namespace)
