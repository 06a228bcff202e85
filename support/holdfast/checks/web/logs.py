"""Container logs, and the parser for their JSON lines."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from holdfast.scenario.platform.installation import Installation

LOG_DELAY_S = 10.0  # until a line is readable through the pod log API


@dataclass(frozen=True, slots=True)
class ContainerLog:
    """The log of one container."""

    part: str  # the entry of the profile, or the pod's name when it belongs to none
    title: str  # display name
    pod: str
    is_application: bool  # False for third-party software, such as a database
    text: str = field(repr=False)

    def lines(self) -> Iterator[str]:
        """Yield the log's non-empty lines."""
        return (line for line in self.text.splitlines() if line.strip())


class LoggedActivity:
    """Base class for what a scenario has done with secrets that must not reach the logs."""

    secrets: Mapping[str, str]  # value -> what it is, such as "password"

    def read_logs(self, system: Installation) -> Sequence[ContainerLog]:
        """Return the logs to search."""
        raise NotImplementedError


def parse_json_line(line: str) -> Mapping[str, Any]:
    """Return the fields of a JSON log line, or an empty mapping if the line is not a JSON object."""
    try:
        record = json.loads(line)
    except ValueError:
        return {}
    return record if isinstance(record, dict) else {}
