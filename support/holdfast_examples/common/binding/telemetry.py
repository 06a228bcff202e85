"""Reads the examples' logs, metrics and versions.

Uses holdfast's internal modules to read them exactly as the shared steps do.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from holdfast import Deadline, HttpResponse, Installation, Pod, World, throughout
from holdfast.checks.web import logs, metrics, request_ids, request_logs, secrets_in_logs
from holdfast.facts.redaction import encoded_forms
from holdfast.plugin.checks import TimedResponses
from holdfast.scenario.platform.installation import Versions
from holdfast_examples.common.binding import log_checks
from holdfast_examples.common.binding.log_checks import LogFormat

LOG_DELAY_S = logs.LOG_DELAY_S
_ABSENT_S = 2.0  # how long a request must stay out of a log; its line would have been written by then

Series = Mapping[tuple[str, str], float]  # the name of a metric and its labels as text -> its value


def json_lines(text: str, containing: str = "") -> list[Mapping[str, Any]]:
    """Parse the log lines that contain the text `containing`. Skip those that are not JSON objects."""
    records = [logs.parse_json_line(line) for line in text.splitlines() if containing in line]
    return [record for record in records if record]


def is_logged(system: Installation, log_format: LogFormat, workload: str, text: str) -> bool:
    """Return whether any container of a workload has logged this text."""
    return any(log.part == workload and text in log.text for log in log_checks.read_logs(system, log_format))


def logged_ids(system: Installation, responses: TimedResponses, workload: str) -> frozenset[str]:
    """Return the IDs of those requests that a ready pod of the workload has logged recently."""
    return request_logs.read_request_logs(system, responses, [workload]).ids_logged_by(workload)


def require_logged(world: World, workload: str) -> None:
    """Raise Broken unless the workload logs each of the scenario's latest requests."""
    request_ids.assert_ids_logged(world, workload)


def require_not_logged(system: Installation, responses: TimedResponses, workload: str, reason: str) -> None:
    """Raise Broken if the workload logs one of these requests."""

    def poll(_: Deadline) -> request_logs.RequestLogs:
        return request_logs.read_request_logs(system, responses, [workload])

    throughout(poll, request_logs.logged_no_request(), _ABSENT_S, reason, every=1.0)


def collect_secrets(system: Installation, values: Iterable[str], description: str) -> Mapping[str, str]:
    """Return the secrets to search the logs for, as a mapping from value to description.

    They are `values` and the values of every Secret in the namespace. All of them are masked in the report.
    """
    return secrets_in_logs.all_secrets(system, dict.fromkeys(values, description))


def encoded_secrets(secrets: Mapping[str, str], min_length: int = 0) -> dict[str, str]:
    """Map each encoding in which a secret could leak, such as in a URL or JSON, to the secret's description."""
    descriptions = {}
    for secret, description in secrets.items():
        for encoded in encoded_forms(secret):
            if len(encoded) >= min_length:
                descriptions[encoded] = description
    return descriptions


def metric_totals(system: Installation, workload: str, pod: Pod) -> Mapping[str, float]:
    """Scrape a pod, and sum each metric over its labels. Raises Unknown if the scrape fails."""
    return metrics.scrape_totals(system, workload, pod)


def scrape_counters(system: Installation, workload: str, pod: Pod) -> Series:
    """Scrape a pod, and return its counters without the gauges. Raises Unknown if the scrape fails."""
    return metrics.parse_counters(metrics.scrape(system, workload, pod))


def series_in(response: HttpResponse) -> Series:
    """Parse the response of a metrics endpoint."""
    return metrics.parse_series(response.text)


def samples_of(name: str, scrapes: Iterable[Series]) -> list[tuple[Mapping[str, str], float]]:
    """Return the labels and the value of each sample of one metric."""
    samples = []
    for scrape in scrapes:
        for (metric, labels), value in scrape.items():
            if metric == name:
                samples.append((metrics.parse_labels(labels), value))
    return samples


class ReportsVersions(Installation):
    """An installation whose application reports its version on its health page."""

    def deployed_version(self) -> str | None:
        """Return the version that every pod should report, or None if the profile does not say where it is set."""
        raise NotImplementedError

    def versions(self) -> Versions | None:
        """Return the deployed version and what each ready pod reports, or None if the former is unknown."""
        deployed = self.deployed_version()
        if deployed is None:
            return None
        reported = {}
        for pod in self.parts.ready_pods("application"):
            response = self.pod_client(pod).send("GET", self.version_page)
            if response.status == 200:
                reported[pod.name] = str(response.json_field("version"))
            else:
                reported[pod.name] = response.describe_error()
        return Versions(deployed, reported)
