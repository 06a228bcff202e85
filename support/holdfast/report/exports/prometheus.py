"""The content of `metrics.prom`: gauges without timestamps, as the textfile collector and the Pushgateway want them.

A value that was not measured has no sample.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime

from holdfast.facts.redaction import replace_control_characters
from holdfast.report.exports.document import Json
from holdfast.report.model import VERDICTS

_Sample = tuple[str, Mapping[str, str], float | str | None]  # the metric's name, its labels and its value
_HELP = {
    "run_finished": "0 while the run is under way, and after it has crashed or was killed.",
    "run_green": "1 if something was checked, and nothing is broken or inconclusive.",
    "run_timestamp_seconds": "When the last scenario ended; without results, when the run began or was refused.",
    "promises": "How many promises have this verdict.",
    "promise_verdict": "1 for the verdict that this promise has.",
    "outage_lower_bound_seconds": "Lower bound of the downtime.",
    "outage_upper_bound_seconds": "Upper bound of the downtime; +Inf if no recovery was observed.",
    "outage_limit_seconds": "The longest outage that is promised.",
    "writes_confirmed": "Writes that were confirmed, and looked for after the fault.",
    "writes_lost": "Confirmed writes that were missing.",
    "restore_lower_bound_seconds": "Lower bound of a restore's duration, or of the age of the oldest write it lacks.",
    "restore_upper_bound_seconds": "Upper bound of a restore's duration or data loss; +Inf if no bound is known.",
    "restore_limit_seconds": "The promised RTO or RPO.",
}


def to_prometheus_text(document: Json) -> str:
    """Convert the content of `results.json` to Prometheus's text format."""
    lines_by_metric: dict[str, list[str]] = {}
    for name, labels, value in _all_samples(document):
        if value is not None:
            lines_by_metric.setdefault(name, []).append(f"holdfast_{name}{_format_labels(labels)} {value}")
    lines = []
    for name, help_text in _HELP.items():
        if name in lines_by_metric:
            lines += [f"# HELP holdfast_{name} {help_text}", f"# TYPE holdfast_{name} gauge", *lines_by_metric[name]]
    return "\n".join(lines) + "\n"


def _all_samples(document: Json) -> Iterator[_Sample]:
    """Yield every Prometheus sample for the content of `results.json`."""
    yield "run_finished", {}, int(document["finished"])
    yield "run_green", {}, int(document["green"])
    yield "run_timestamp_seconds", {}, int(datetime.fromisoformat(document["time"]).timestamp())
    # Masking secrets can make two names identical. The worse verdict then wins.
    promises = sorted(document["promises"], key=lambda entry: VERDICTS.index(entry["verdict"]), reverse=True)
    verdicts = {(_clean_label(entry["subject"]), _clean_label(entry["id"])): entry["verdict"] for entry in promises}
    counts = Counter((_clean_label(entry["subject"]), entry["verdict"]) for entry in promises)
    for subject in sorted({subject for subject, _ in counts}):
        for verdict in VERDICTS:
            yield "promises", {"subject": subject, "verdict": verdict}, counts[subject, verdict]
    for (subject, promise), verdict in sorted(verdicts.items()):
        yield "promise_verdict", {"subject": subject, "promise": promise, "verdict": verdict}, 1
    checks = sorted(document["checks"], key=lambda check: check["id"])  # scenarios run in random order
    yield from _measurement_samples(checks)


def _measurement_samples(checks: Iterable[Json]) -> Iterator[_Sample]:
    """Yield the samples for each scenario's writes, backup restores and outages."""
    occurrences: Counter[tuple[str, ...]] = Counter()

    def unique_labels(**values: str) -> dict[str, str]:
        """Return these labels plus an `nth` counter, because scenario names and faults can repeat."""
        labels = {name: _clean_label(value) for name, value in values.items()}
        key = tuple(labels.values())
        occurrences[key] += 1
        return labels | {"nth": str(occurrences[key])}

    for check in checks:
        scenario_labels = {name: _stable_label(check, name) for name in ("subject", "feature", "scenario")}
        labels = unique_labels(**scenario_labels)
        yield from ((name, labels, check[name]) for name in ("writes_confirmed", "writes_lost"))
        for figure, bounds in (check.get("restore") or {}).items():
            restore_labels = labels | {"figure": figure}
            yield "restore_lower_bound_seconds", restore_labels, bounds["lower_s"]
            upper_s = "+Inf" if bounds["upper_s"] is None else bounds["upper_s"]
            yield "restore_upper_bound_seconds", restore_labels, upper_s
            yield "restore_limit_seconds", restore_labels, bounds["limit_s"]
        for outage in check["outages"]:
            way_in = outage["way_in"].replace("writes to the primary", "writes to the leader")  # labels never change
            labels = unique_labels(**scenario_labels, fault=_stable_label(outage, "fault"), way_in=way_in)
            yield "outage_lower_bound_seconds", labels, outage["lower_s"]
            yield "outage_upper_bound_seconds", labels, "+Inf" if outage["upper_s"] is None else outage["upper_s"]
            yield "outage_limit_seconds", labels, outage["limit_s"]


def _stable_label(entry: Json, name: str) -> str:
    """Return the stable form of a field, so that rewording a feature does not end a time series."""
    return str(entry.get(f"released_{name}", entry[name]))


def _clean_label(value: str) -> str:
    """Put a label value on one line, and replace `#`, which GitLab reads as a comment even inside quotes."""
    return replace_control_characters(" ".join(value.split())).replace("#", "\N{FULLWIDTH NUMBER SIGN}")


def _format_labels(labels: Mapping[str, str]) -> str:
    """Format labels as `{name="value",...}`, or return "" if there are none."""
    if not labels:
        return ""
    escaped = {name: value.replace("\\", "\\\\").replace('"', '\\"') for name, value in labels.items()}
    return "{" + ",".join(f'{name}="{value}"' for name, value in escaped.items()) + "}"
