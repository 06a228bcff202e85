"""A cached view of one namespace, which needs only one list call per kind however many workloads there are."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain

from holdfast.kube.client import Cluster, Objects
from holdfast.kube.errors import error_for
from holdfast.kube.kinds import Json
from holdfast.kube.selectors import parse_selector, selects


class LabelIndex:
    """An index of Kubernetes objects by name and by label."""

    def __init__(self, bodies: Iterable[Json]) -> None:
        self.by_name = {str(body["metadata"]["name"]): body for body in bodies}
        self._by_label: dict[tuple[str, str], list[Json]] = defaultdict(list)
        for body in self.by_name.values():
            for label in (body["metadata"].get("labels") or {}).items():
                self._by_label[label].append(body)

    def selected(self, selector: Json) -> Objects:
        """Return the objects whose labels match this selector."""
        per_label = [self._by_label.get(label, []) for label in (selector.get("matchLabels") or {}).items()]
        candidates = min(per_label, key=len) if per_label else list(self.by_name.values())
        return [body for body in candidates if selects(selector, body["metadata"].get("labels") or {})]


class SelectorIndex:
    """An index of objects that have a label selector, such as Services, for finding those that select a pod."""

    def __init__(self, pairs: Sequence[tuple[Json, Json]]) -> None:
        """Index (object, selector) pairs by the rarest label of each selector."""
        self._pairs = pairs
        required = [list((selector.get("matchLabels") or {}).items()) for _, selector in pairs]
        label_counts = Counter(chain.from_iterable(required))
        self._by_rarest: dict[tuple[str, str] | None, list[int]] = defaultdict(list)
        for position, labels in enumerate(required):
            self._by_rarest[min(labels, key=label_counts.__getitem__) if labels else None].append(position)

    def selecting(self, label_sets: Sequence[Mapping[str, str]]) -> Objects:
        """Return the objects whose selector matches any of these sets of labels, in their original order."""
        positions = set(self._by_rarest.get(None, ()))
        for labels in label_sets:
            for label in labels.items():
                positions.update(self._by_rarest.get(label, ()))
        candidates = (self._pairs[position] for position in sorted(positions))
        return [body for body, selector in candidates if any(selects(selector, labels) for labels in label_sets)]


class Snapshot(Cluster):
    """A client that serves reads from objects listed earlier, and sends all other calls to the API server."""

    def __init__(self, live: Cluster, namespace: str, listed: Mapping[str, Sequence[Json]]) -> None:
        super().__init__(live._transport, live.context, live.server)
        self._indexes = {(kind, namespace): LabelIndex(bodies) for kind, bodies in listed.items()}

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        """Return one object from the snapshot, or from the API server if its kind was not listed. Raises NotFound."""
        index = self._indexes.get((kind, namespace or ""))
        if index is None:
            return super().get(kind, name, namespace)
        if name not in index.by_name:
            raise error_for(404, "NotFound", f'{kind} "{name}" not found')
        return index.by_name[name]

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> Objects:
        """List objects from the snapshot, or from the API server for an unlisted kind or an unsupported selector."""
        index, selector = self._indexes.get((kind, namespace or "")), parse_selector(labels)
        if index is None or selector is None or fields:
            return super().list(kind, namespace, labels, fields)
        return index.selected(selector)
