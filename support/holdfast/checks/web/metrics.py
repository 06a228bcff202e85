"""Scrapes and parses the Prometheus metrics of a pod."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping

from holdfast.base.errors import Unknown
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod

_LINE = re.compile(r"^(?P<name>[a-zA-Z_:][\w:]*)(?:\{(?P<labels>.*)\})? (?P<value>\S+)$")
_LABEL = re.compile(r'(\w+)="((?:[^"\\]|\\.)*)"')
_TOTAL = ("_total", "_count", "_bucket", "_sum")  # suffixes of monotonic series

Reading = Mapping[tuple[str, str], float]  # counter and its labels


def read_text(text: str) -> Reading:
    """The counters of one scrape, without gauges and `_created` series."""
    types: dict[str, str] = {}
    found: dict[tuple[str, str], float] = {}
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ", 3)
            types[name] = kind
        elif match := _LINE.match(line):
            name = match["name"]
            base = next((name.removesuffix(end) for end in _TOTAL if name.endswith(end)), name)
            if "gauge" not in (types.get(name), types.get(base)) and name.endswith(_TOTAL):
                found[name, match["labels"] or ""] = float(match["value"])
    return found


def read_series(text: str) -> Reading:
    """Every series of one scrape, including gauges."""
    matches = filter(None, map(_LINE.match, text.splitlines()))
    return {(match["name"], match["labels"] or ""): float(match["value"]) for match in matches}


def figures_of(system: Installation, part: str, pod: Pod) -> Mapping[str, float]:
    """A pod's metrics by name, summed over their labels. Raises Unknown when the scrape fails."""
    found: Counter[str] = Counter()
    for match in filter(None, map(_LINE.match, scrape(system, part, pod).splitlines())):
        found[match["name"]] += float(match["value"])  # type: ignore[assignment]
    return found


def scrape(system: Installation, part: str, pod: Pod) -> str:
    """Return the text of a pod's /metrics. Raises Unknown if the request fails."""
    answer = system.instance(pod, part).send("GET", "/metrics")
    if answer.status != 200:
        raise Unknown(f"the counters of {pod.name} cannot be read: {answer}")
    return answer.text


def labels_of(text: str) -> Mapping[str, str]:
    return dict(_LABEL.findall(text))
