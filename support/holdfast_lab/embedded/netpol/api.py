"""Lists and watches Kubernetes objects, and reconnects after errors."""

from __future__ import annotations

import http.client
import json
import logging
import os
import socket
import ssl
import threading
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from .model import ClusterState, read_pod, uid_of

_SERVICE_ACCOUNT_DIR = Path("/var/run/secrets/kubernetes.io/serviceaccount")
WATCH_S = 60  # the server ends a watch after this long; the next one resumes from the last resourceVersion
_READ_TIMEOUT_S = 75.0  # longer than a watch without events
_CONNECT_TIMEOUT_S = 5.0  # also covers the response headers
_RETRY_DELAY_S = 0.5
_KEEPALIVE = {"TCP_KEEPIDLE": 5, "TCP_KEEPINTVL": 2, "TCP_KEEPCNT": 3}  # detects a dead connection within 11 s
_GONE = 410  # the resourceVersion is too old to resume from
PATHS = {
    "pods": "/api/v1/pods",
    "namespaces": "/api/v1/namespaces",
    "policies": "/apis/networking.k8s.io/v1/networkpolicies",
}


class ApiCache:
    """A thread-safe cache of the API objects; `changed` is notified of changes that matter to policies."""

    def __init__(self) -> None:
        self.changed = threading.Condition()
        self.cluster = ClusterState()
        self.revision = 0
        self._listed: set[str] = set()
        self._watched: set[str] = set()

    @property
    def has_synced(self) -> bool:
        """Whether pods, namespaces and NetworkPolicies have each been listed at least once."""
        return self._listed == set(PATHS)

    @property
    def all_watches_connected(self) -> bool:
        """Whether the watches of all resource kinds are connected."""
        return self._watched == set(PATHS)

    def replace(self, kind: str, items: list[Any]) -> None:
        """Replace all cached objects of a kind with the result of a list request."""
        with self.changed:
            cached = self._cached_objects(kind)
            entries = (_cache_entry(kind, body) for body in items)
            fresh = {key: value for key, value in entries if value is not None}
            if cached != fresh:
                cached.clear()
                cached.update(fresh)
            self._listed.add(kind)
            self._notify()

    def put(self, kind: str, body: Any, *, deleted: bool) -> None:
        """Apply a watch event: add or update the object in the cache, or remove it if it was deleted."""
        key, value = _cache_entry(kind, body)
        with self.changed:
            cached = self._cached_objects(kind)
            if deleted or value is None:
                changed = cached.pop(key, None) is not None
            else:
                changed = cached.get(key) != value
                cached[key] = value
            if changed:
                self._notify()

    def set_watch_status(self, kind: str, *, following: bool) -> None:
        """Record whether the watch of a resource kind is connected."""
        with self.changed:
            if following:
                self._watched.add(kind)
            else:
                self._watched.discard(kind)
            self._notify()

    def _cached_objects(self, kind: str) -> dict[Any, Any]:
        cached: dict[Any, Any] = getattr(self.cluster, kind)
        return cached

    def _notify(self) -> None:
        self.revision += 1
        self.changed.notify_all()


def _cache_entry(kind: str, body: Any) -> tuple[Any, Any]:
    """Return an object's cache key and the fields that policies need. The latter is None if no policy can apply."""
    metadata = body["metadata"]
    if kind == "pods":
        return uid_of(body), read_pod(body)
    if kind == "namespaces":
        return metadata["name"], metadata.get("labels", {})
    key = metadata["namespace"], metadata["name"]
    return key, {"metadata": {"namespace": key[0], "name": key[1]}, "spec": body["spec"]}


class ResourceVersionExpired(Exception):
    """The resourceVersion is too old (410): list again."""


class ResourceWatcher(threading.Thread):
    """Watches one resource kind and updates the cache. Exits the process on an unexpected error."""

    def __init__(self, kind: str, state: ApiCache) -> None:
        super().__init__(name=kind, daemon=True)
        self._kind, self._state = kind, state
        self._pause = threading.Event()  # never set; only used to sleep

    def run(self) -> None:
        try:
            while True:
                try:
                    self._list_and_watch()
                except ResourceVersionExpired:
                    logging.info("%s: the resourceVersion has expired; listing again", self._kind)
                except (OSError, http.client.HTTPException, ValueError) as error:
                    logging.warning("%s: %s: %s", self._kind, type(error).__name__, error)
                    self._pause.wait(_RETRY_DELAY_S)
                finally:
                    self._state.set_watch_status(self._kind, following=False)
        except BaseException:
            logging.exception("unexpected error while watching %s; exiting", self._kind)
            os._exit(1)  # the kubelet starts the agent again; the table stays as it is

    def _list_and_watch(self) -> None:
        with ApiConnection() as connection:
            listing = json.load(connection.get(PATHS[self._kind], {}))
        self._state.replace(self._kind, listing["items"])
        version = listing["metadata"]["resourceVersion"]
        while True:
            version = self._watch(version)

    def _watch(self, version: str) -> str:
        """Apply watch events from resourceVersion `version` until the watch ends. Return the last version seen."""
        query = {"watch": "true", "allowWatchBookmarks": "true", "timeoutSeconds": WATCH_S, "resourceVersion": version}
        with ApiConnection() as connection:
            response = connection.get(PATHS[self._kind], query)
            self._state.set_watch_status(self._kind, following=True)
            for line in iter(response.readline, b""):
                event = json.loads(line)
                body = event["object"]
                if event["type"] == "ERROR":
                    if body.get("code") == _GONE:
                        raise ResourceVersionExpired
                    raise ValueError(body.get("message"))
                version = body["metadata"]["resourceVersion"]
                if event["type"] != "BOOKMARK":
                    self._state.put(self._kind, body, deleted=event["type"] == "DELETED")
        return version


class ApiConnection:
    """A connection to the Kubernetes API, authenticated as the pod's ServiceAccount."""

    def __init__(self) -> None:
        host, port = os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"])
        context = ssl.create_default_context(cafile=str(_SERVICE_ACCOUNT_DIR / "ca.crt"))
        self._http = http.client.HTTPSConnection(host, port, timeout=_CONNECT_TIMEOUT_S, context=context)

    def __enter__(self) -> ApiConnection:
        return self

    def __exit__(self, *_: object) -> None:
        self._http.close()

    def get(self, path: str, query: dict[str, Any]) -> http.client.HTTPResponse:
        return self.request("GET", f"{path}?{urlencode(query)}")

    def request(self, method: str, path: str, body: Any = None) -> http.client.HTTPResponse:
        """Send a request and return the successful response, unread.

        Raises ResourceVersionExpired, OSError or HTTPException.
        """
        self._http.connect()
        for name, value in _KEEPALIVE.items():
            self._http.sock.setsockopt(socket.IPPROTO_TCP, getattr(socket, name), value)
        self._http.sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        token = (_SERVICE_ACCOUNT_DIR / "token").read_text(encoding="utf-8")  # renewed by the kubelet every hour
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        self._http.request(method, path, None if body is None else json.dumps(body), headers)
        response = self._http.getresponse()
        if response.status == _GONE:
            raise ResourceVersionExpired
        if response.status >= http.client.MULTIPLE_CHOICES:
            raise http.client.HTTPException(f"the API server returned {response.status}: {response.read(300)!r}")
        self._http.sock.settimeout(_READ_TIMEOUT_S)
        return response
