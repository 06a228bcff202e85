"""How many requests a watch has sent, how many of them failed, and how long the others took."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from holdfast.facts.attach import attach_json, read_attached

REQUESTS_ATTACHMENT = "Requests during the change"


@dataclass(frozen=True, slots=True)
class RequestFigures:
    """The field names are those of results.json. The percentiles are None if no request succeeded."""

    sent: int
    failed: int
    failed_at_full_rate: int = 0  # an estimate that includes the requests which a slowed observer has left out
    p50_s: float | None = None
    p95_s: float | None = None
    p99_s: float | None = None

    def describe_failures(self) -> str:
        """Describe the failed requests, such as "3 of 1,200"."""
        counts = f"{self.failed:,} of {self.sent:,}"
        if self.failed_at_full_rate > self.failed:
            return f"{counts} (about {self.failed_at_full_rate:,} if holdfast had not slowed down)"
        return counts

    def describe_latency(self) -> str:
        """Describe the percentile that a watch can limit, such as "95 % within 40 ms"."""
        return "no request succeeded" if self.p95_s is None else f"95 % within {self.p95_s * 1000:,.0f} ms"

    def attach(self) -> None:
        """Attach the figures to the running step."""
        attach_json(REQUESTS_ATTACHMENT, asdict(self))


def requests_of(raw_result: Mapping[str, Any], results: Path) -> RequestFigures | None:
    """Return the figures in an Allure result, or None if it has none."""
    fields = next(read_attached(raw_result, results, REQUESTS_ATTACHMENT), None)
    return RequestFigures(**fields) if fields else None
