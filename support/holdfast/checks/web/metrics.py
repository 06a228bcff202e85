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
_COUNTER_SUFFIXES = ("_total", "_count", "_bucket", "_sum")  # suffixes of monotonic series

Reading = Mapping[tuple[str, str], float]  # counter and its labels


def parse_counters(text: str) -> Reading:
    """Parse Prometheus text, and return its counters by (name, labels). Skip gauges and `_created` series."""
    types: dict[str, str] = {}
    counters: dict[tuple[str, str], float] = {}
    for line in text.splitlines():
        if line.startswith("# TYPE "):
            _, _, name, kind = line.split(" ", 3)
            types[name] = kind
        elif match := _LINE.match(line):
            name = match["name"]
            base = next((name.removesuffix(end) for end in _COUNTER_SUFFIXES if name.endswith(end)), name)
            if "gauge" not in (types.get(name), types.get(base)) and name.endswith(_COUNTER_SUFFIXES):
                counters[name, match["labels"] or ""] = float(match["value"])
    return counters


def parse_series(text: str) -> Reading:
    """Parse Prometheus text, and return every series by (name, labels), including gauges."""
    matches = filter(None, map(_LINE.match, text.splitlines()))
    return {(match["name"], match["labels"] or ""): float(match["value"]) for match in matches}


def scrape_totals(system: Installation, workload: str, pod: Pod) -> Mapping[str, float]:
    """Return a pod's metrics by name, summed over their labels. Raise Unknown if the scrape fails."""
    totals: Counter[str] = Counter()
    for match in filter(None, map(_LINE.match, scrape(system, workload, pod).splitlines())):
        totals[match["name"]] += float(match["value"])  # type: ignore[assignment]
    return totals


def scrape(system: Installation, workload: str, pod: Pod) -> str:
    """Return the text of a pod's /metrics. Raise Unknown if the request fails."""
    response = system.pod_client(pod, workload).send("GET", "/metrics")
    if response.status != 200:
        raise Unknown(f"the counters of {pod.name} cannot be read: {response}")
    return response.text


def parse_labels(text: str) -> Mapping[str, str]:
    """Parse Prometheus labels such as `method="GET",code="200"`."""
    return dict(_LABEL.findall(text))
