"""An in-memory API server behind the real client. It serves reads, and records writes like an audit log."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any

from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, error_for
from holdfast.kube.kinds import kind_of

Json = dict[str, Any]

_REVIEWS = kind_of("selfsubjectaccessreviews").path(None)


class FakeApi:
    """A fake transport for `Cluster`. Writes are recorded in `mutating` and are not applied."""

    def __init__(self) -> None:
        self.objects: dict[tuple[str, str], Json] = {}  # path of the list, name
        self.mutating: list[str] = []
        self.forbidden: set[tuple[str, str]] = set()  # verb and plural, with "/" and the subresource
        self.failing: dict[str, ApiError] = {}  # part of a path -> the error that requests for it raise
        self.trusted = True  # if False, every access review is denied
        self.reviews: list[Mapping[str, str]] = []  # the attributes of each access review
        self.calls: list[str] = []  # the method and path of every request
        self.served: set[str] = set()  # further plurals that can be listed while there is no such object

    def cluster(self, context: str = "test") -> Cluster:
        """Return a real client that is connected to this fake."""
        return Cluster(self, context, "https://nowhere.example")

    def now(self) -> datetime:
        """Return the API server's current time."""
        return datetime.now(UTC)

    def put(self, kind: str, name: str, namespace: str | None = None, **body: Any) -> Json:
        """Store an object and return it. Keyword arguments are its top-level fields, such as `spec`."""
        metadata = {"name": name, "uid": f"uid-{name}", "labels": {}, "resourceVersion": "1"} | body.pop("metadata", {})
        stored = self.objects[kind_of(kind).path(namespace), name] = {"metadata": metadata, **body}
        return stored

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        """Return the stored object, not a copy, so that a test can modify it."""
        return self.objects[kind_of(kind).path(namespace), name]

    def drop(self, kind: str, name: str, namespace: str | None = None) -> None:
        """Remove an object without recording a call."""
        del self.objects[kind_of(kind).path(namespace), name]

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        """Record an API request and return the JSON response. Raise the error in `failing` that matches its path."""
        self.calls.append(f"{method} {path}")
        for part, error in self.failing.items():
            if part in path:
                raise error
        if path == _REVIEWS:
            return json.dumps({"status": {"allowed": self._allowed(body["spec"]["resourceAttributes"])}}).encode()
        if (body if method == "DELETE" else query).get("dryRun"):
            return json.dumps({"metadata": {"uid": "dry"}}).encode()
        if method != "GET":
            self.mutating.append(f"{method} {path}")
            return b"{}"
        return json.dumps(self._read(path, query)).encode()

    def send_raw(self, method: str, path: str, body: bytes | None, within: float) -> tuple[int, bytes]:
        """Record a request that is proxied to a pod, and respond with an empty 200."""
        self.mutating.append(f"{method} {path}")
        return 200, b""

    def _allowed(self, attributes: Mapping[str, str]) -> bool:
        self.reviews.append(attributes)
        subresource = f"/{attributes['subresource']}" if attributes.get("subresource") else ""
        return self.trusted and (attributes["verb"], attributes["resource"] + subresource) not in self.forbidden

    def _read(self, path: str, query: Mapping[str, Any]) -> Json:
        listing, _, name = path.rpartition("/")
        if (listing, name) in self.objects:
            return self.objects[listing, name]
        if any(path.endswith(f"/{plural}") for plural in self._plurals()):
            bodies = [body for (list_path, _), body in self.objects.items() if list_path == path]
            selector = str(query.get("labelSelector") or "")
            return {"items": [body for body in bodies if matches_label_selector(body["metadata"]["labels"], selector)]}
        raise error_for(404, "NotFound", path)

    def _plurals(self) -> set[str]:
        known = {"pods", "nodes", "configmaps", "leases", "namespaces", "persistentvolumeclaims"}
        known |= {"deployments", "statefulsets", "replicasets"}
        return known | self.served | {where.rpartition("/")[2] for where, _ in self.objects}


def matches_label_selector(labels: Mapping[str, str], selector: str) -> bool:
    """Return whether the labels match a label selector in any of kubectl's forms."""
    terms = re.split(r",(?![^(]*\))", selector)
    return all(_matches_term(labels, term.strip()) for term in terms if term.strip())


def _matches_term(labels: Mapping[str, str], term: str) -> bool:
    if match := re.fullmatch(r"(\S+)\s+(in|notin)\s*\((.*)\)", term):
        return (labels.get(match[1]) in [value.strip() for value in match[3].split(",")]) is (match[2] == "in")
    if match := re.fullmatch(r"([^=!\s]+)\s*(==?|!=)\s*(\S*)", term):
        return (labels.get(match[1]) == match[3]) is (match[2] != "!=")
    return term[1:].strip() not in labels if term.startswith("!") else term in labels
