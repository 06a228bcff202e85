"""Stores each fault's intent on the Docker daemon, as the labels of an empty volume.

List them with: docker volume ls --filter label=holdfast.dev/role=intent
"""

from __future__ import annotations

import json
from dataclasses import dataclass

from holdfast.faults.intents import RUN, Intent, parse_remedy
from holdfast.faults.janitor_agent.reverting import latest_first_key
from holdfast.platforms.compose.faults import reverting
from holdfast.platforms.compose.faults.attached import Owner, own_filter
from holdfast.platforms.compose.project import Project

# The kind of the record that is no fault: it lists the containers that ran before a scenario's first fault.
BASELINE = "containers-running"
_ROLE = "intent"
_LEASE = "holdfast.dev/lease"
_CONTENT = "holdfast.dev/intent"


@dataclass(frozen=True, slots=True)
class Record:
    """A stored intent, and the lease of the process that has written it."""

    lease: str
    intent: Intent

    def __str__(self) -> str:
        return f"{self.intent.kind} at {self.intent.target} (run {self.intent.run})"


def write(owner: Owner, lease: str, intent: Intent) -> None:
    content = {
        "name": intent.name,
        "kind": intent.kind,
        "target": intent.target,
        "original": intent.original,
        "seconds": intent.seconds,
        "revert": [remedy.data() for remedy in intent.remedies],
    }
    labels = [*owner.labels(_ROLE), f"--label={_LEASE}={lease}", f"--label={_CONTENT}={json.dumps(content)}"]
    owner.project.docker.run("volume", "create", *labels, _volume_name(lease, intent.name))


def remove(project: Project, lease: str, name: str) -> None:
    """Delete a record, if it exists. The name of its volume begins with the lease's, which is random."""
    project.docker.run("volume", "rm", "--force", _volume_name(lease, name))


def read_all(project: Project) -> list[Record]:
    """Return the project's records, of any run, in the order in which to revert them."""
    records = []
    for volume in project.docker.get("volumes", filters=own_filter(project, _ROLE))["Volumes"] or []:
        labels = volume["Labels"]
        content = json.loads(labels[_CONTENT])
        remedies = [parse_remedy(step) for step in content.pop("revert")]
        records.append(Record(labels[_LEASE], Intent(run=labels[RUN], remedies=remedies, **content)))
    return sorted(records, key=lambda record: latest_first_key(record.intent.name))


def revert(project: Project, record: Record) -> list[str]:
    """Carry out a record's revert steps, delete it, and return what was done. It stays if this raises DockerError."""
    done = [reverting.apply(project, step) for step in record.intent.remedies]
    remove(project, record.lease, record.intent.name)
    return [line for line in done if line]


def _volume_name(lease: str, name: str) -> str:
    return f"{lease}-{name}"
