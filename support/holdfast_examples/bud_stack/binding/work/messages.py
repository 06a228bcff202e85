"""Messages of progress that come again, late, or cannot be read; and whether every genuine one has arrived."""

from __future__ import annotations

import json
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import Broken, Deadline, Unknown, World
from holdfast_examples.bud_stack.binding import stored
from holdfast_examples.bud_stack.binding.checks import nothing_wrong, often
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.records import Work
from holdfast_examples.bud_stack.binding.work import progress, troubles
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import InvalidRequests

PROGRESS, USAGE, MAILS, SET_ASIDE = "budAppMessages", "budMetricsInferences", "budNotifyMessages", "poisonMessages"
_LATEST = "500"  # entries of a stream: some minutes of everybody's work
_HANDLED_S = 15.0  # seconds until a message is handled, also if it has to come three times
_ARRIVED = "SELECT event_id, event, status FROM workflow_event WHERE workflow_id = %s"


def latest(system: Platform, topic: str) -> list[str]:
    """The messages of a topic, the newest first."""
    demand_open(system.profile, "redis_streams")
    entries = system.in_cache(["XREVRANGE", topic, "+", "-", "COUNT", _LATEST])[0]
    return [dict(zip(fields[::2], fields[1::2], strict=True)).get("data", "") for _, fields in entries]


def _send(system: Platform, texts: Iterable[str]) -> None:
    demand_open(system.profile, "redis_streams")
    system.in_cache(*(["XADD", PROGRESS, "*", "data", text] for text in texts))


def told(workflow: str, event: str, status: str, **result: Any) -> dict[str, Any]:
    """A message as the cluster service sends it, under an id of its own."""
    content = {"title": event, "message": "Sent by the acceptance tests", "status": status, "result": result}
    payload = {
        "category": "internal",
        "event": event,
        "workflow_id": workflow,
        "source": "budcluster",
        "content": content,
    }
    return {"id": str(uuid.uuid4()), "data": {"notification_type": "event", "payload": payload}}


def ending(workflow: str, status: str) -> dict[str, Any]:
    """The last message of a model or a cluster, with everything that it needs to count."""
    made = {"id": str(uuid.uuid4()), "url": "http://127.0.0.1:1", "namespace": "nowhere"}
    return told(workflow, "results", status, steps={}, cpu_count=1, total_nodes=1, available_nodes=1, **made)


def _earlier(system: Platform, work: Work) -> list[dict[str, Any]]:
    """The newest first; each with its old id, and with a new one, which only the order of the states can stop."""
    found = [json.loads(text) for text in latest(system, PROGRESS) if work.id in text]
    if not found:
        raise Unknown("no message of the work is found that could be sent again")
    return [one | {"id": name} for one in found for name in (one["id"], str(uuid.uuid4()))]


def _deliver(make: Callable[[Platform, Work], list[dict[str, Any]]]) -> Callable[[Platform], None]:
    def deliver(system: Platform) -> None:
        (work,) = progress.the_work(system)
        sent, watched = make(system, work), stored.watch(system)
        _send(system, [json.dumps(one) for one in sent])

        def look(_: Deadline) -> list[str]:
            return sorted({one["id"] for one in sent} - {row["event_id"] for row in system.rows(_ARRIVED, work.id)})

        def changes() -> list[str]:
            return [f"something finished or still in use was changed; {text}" for text in watched()]

        try:
            system.world.eventually(look, nothing_wrong("all handled"), _HANDLED_S, "Messages must arrive", pause=often)
        except Broken as broken:
            raise Unknown(broken.explanation) from broken  # what has not arrived cannot have been passed over
        system.world.things.put(InvalidRequests("A message that does not count", (), changes))

    return deliver


@dataclass(frozen=True, slots=True)
class Unreadable:
    """A message that nobody can make sense of."""

    mark: str


def _unreadable(system: Platform) -> None:
    """It speaks of the work, so that it could do harm."""
    (work,) = progress.the_work(system)
    mark, changes = system.unique(), stored.watch(system)
    _send(system, map(json.dumps, [told(work.id, "results", f"{mark}?"), {"id": mark, "data": '{"payl'}]))
    system.world.things.put(Unreadable(mark))
    system.world.things.put(InvalidRequests("An unreadable message", (), changes))


MESSAGES: Mapping[str, Callable[[Platform], None]] = {
    "all earlier progress messages again, the newest first": _deliver(_earlier),
    "a late message that the work has succeeded": _deliver(lambda _, work: [ending(work.id, progress.COMPLETED)]),
    "all earlier progress messages again, and then a message that the work has failed": _deliver(
        lambda system, work: [*_earlier(system, work), ending(work.id, progress.FAILED)]
    ),
    "two unreadable messages": _unreadable,
}


def not_set_aside(system: Platform, sent: Unreadable) -> list[str]:
    """Unless both are where somebody can look at them."""
    aside = sum(sent.mark in text for text in latest(system, SET_ASIDE))
    return [] if aside >= 2 else [f"{aside} of the two are among those that were set aside"]


def demand_set_aside(world: World, limit: float) -> None:
    """Raises Broken unless the unreadable messages are set aside in time."""
    system, sent = platform_of(world), world.things.get(Unreadable)
    reason = "An unreadable message was not set aside"
    world.eventually(lambda _: not_set_aside(system, sent), nothing_wrong("both set aside"), limit, reason)


def missing(system: Platform) -> list[str]:
    """The messages of the work that the application has not stored, and work that it does not show as completed."""
    (work,) = progress.the_work(system)
    there = {(row["event"], row["status"]) for row in system.rows(_ARRIVED, work.id)}
    due = [
        *((step, status) for step in progress.STEPS[work.kind] for status in ("STARTED", "COMPLETED")),
        ("results", "COMPLETED"),
    ]
    progress.look_at(system, [work])
    found = [f"a message was lost: {step} {status}" for step, status in due if (step, status) not in there]
    return found + ([] if work.now.status == progress.DONE else [f"the work is {work.now}"])


def demand_all_arrived(world: World, limit: float) -> None:
    """Raises Broken unless every step is there so many seconds after the failure has ended."""
    system = platform_of(world)
    troubles.sit_out(world)
    reason = f"Not every step was reported {limit:g} s after the failure"
    world.eventually(lambda _: missing(system), nothing_wrong("every message of every step"), limit, reason)
