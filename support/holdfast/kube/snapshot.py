"""A client that answers reads of one namespace from one list per kind, however many workloads there are."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from holdfast.kube.client import Cluster, Objects
from holdfast.kube.errors import error_for
from holdfast.kube.kinds import Json
from holdfast.kube.selectors import parsed, selects


class Index:
    """Objects by name and by label."""

    def __init__(self, bodies: Iterable[Json]) -> None:
        self.by_name = {str(body["metadata"]["name"]): body for body in bodies}
        self._by_label: dict[tuple[str, str], list[Json]] = defaultdict(list)
        for body in self.by_name.values():
            for label in (body["metadata"].get("labels") or {}).items():
                self._by_label[label].append(body)

    def selected(self, selector: Json) -> Objects:
        narrowed = [self._by_label.get(label, []) for label in (selector.get("matchLabels") or {}).items()]
        some = min(narrowed, key=len) if narrowed else list(self.by_name.values())
        return [body for body in some if selects(selector, body["metadata"].get("labels") or {})]


class Snapshot(Cluster):
    """Whatever is not among the listed kinds is asked of the API server."""

    def __init__(self, live: Cluster, namespace: str, listed: Mapping[str, Sequence[Json]]) -> None:
        super().__init__(live._transport, live.context, live.server)
        self._indexes = {(kind, namespace): Index(bodies) for kind, bodies in listed.items()}

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        index = self._indexes.get((kind, namespace or ""))
        if index is None:
            return super().get(kind, name, namespace)
        if name not in index.by_name:
            raise error_for(404, "NotFound", f'{kind} "{name}" not found')
        return index.by_name[name]

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> Objects:
        index, selector = self._indexes.get((kind, namespace or "")), parsed(labels)
        if index is None or selector is None or fields:
            return super().list(kind, namespace, labels, fields)
        return index.selected(selector)
