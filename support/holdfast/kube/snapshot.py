"""A client that answers reads of one namespace from one list per kind, however many workloads there are."""

from __future__ import annotations

from collections import Counter, defaultdict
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


class Selectors:
    """Objects by what they select."""

    def __init__(self, pairs: Sequence[tuple[Json, Json]]) -> None:
        """`pairs`: each object with its selector."""
        self._pairs = pairs
        wanted = [list((selector.get("matchLabels") or {}).items()) for _, selector in pairs]
        uses = Counter(label for labels in wanted for label in labels)
        self._by_rarest: dict[tuple[str, str] | None, list[int]] = defaultdict(list)
        for number, labels in enumerate(wanted):
            self._by_rarest[min(labels, key=uses.__getitem__) if labels else None].append(number)

    def selecting(self, several: Sequence[Mapping[str, str]]) -> Objects:
        """Those that select any of these sets of labels, in their order."""
        keys = {None, *(label for labels in several for label in labels.items())}
        some = (self._pairs[number] for number in sorted(one for key in keys for one in self._by_rarest.get(key, ())))
        return [body for body, selector in some if any(selects(selector, labels) for labels in several)]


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
