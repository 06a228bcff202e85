"""Sends duplicate, late and malformed progress messages, and checks that all genuine ones arrive."""

from __future__ import annotations

import json
import uuid
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import Broken, Deadline, Unknown, World
from holdfast_examples.bud_stack.binding import stored
from holdfast_examples.bud_stack.binding.checks import fast_polling, has_no_problems
from holdfast_examples.bud_stack.binding.platform import Platform, platform_of
from holdfast_examples.bud_stack.binding.records import Workflow
from holdfast_examples.bud_stack.binding.work import disruptions, progress
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rejections import InvalidRequests

PROGRESS, USAGE, MAILS, DEAD_LETTERS = "budAppMessages", "budMetricsInferences", "budNotifyMessages", "poisonMessages"
_MAX_ENTRIES = "500"  # several minutes of messages from all scenarios
_HANDLING_TIMEOUT_S = 15.0  # enough for three deliveries
_RECEIVED_EVENTS_SQL = "SELECT event_id, event, status FROM workflow_event WHERE workflow_id = %s"


def recent_messages(system: Platform, topic: str) -> list[str]:
    """Return the recent messages in a topic's Redis stream as JSON texts, the newest first."""
    require_capabilities(system.profile, "redis_streams")
    entries = system.run_redis(["XREVRANGE", topic, "+", "-", "COUNT", _MAX_ENTRIES])[0]
    return [dict(zip(fields[::2], fields[1::2], strict=True)).get("data", "") for _, fields in entries]


def _publish(system: Platform, texts: Iterable[str]) -> None:
    """Append these raw messages to the Redis stream of progress messages."""
    require_capabilities(system.profile, "redis_streams")
    system.run_redis(*(["XADD", PROGRESS, "*", "data", text] for text in texts))


def progress_message(workflow_id: str, event: str, status: str, **result: Any) -> dict[str, Any]:
    """Build a progress message in the cluster service's format, with a new id."""
    content = {"title": event, "message": "Sent by the acceptance tests", "status": status, "result": result}
    payload = {
        "category": "internal",
        "event": event,
        "workflow_id": workflow_id,
        "source": "budcluster",
        "content": content,
    }
    return {"id": str(uuid.uuid4()), "data": {"notification_type": "event", "payload": payload}}


def final_message(workflow_id: str, status: str) -> dict[str, Any]:
    """Build a workflow's final message, with all the fields that the application needs for a model or a cluster."""
    outputs = {"id": str(uuid.uuid4()), "url": "http://127.0.0.1:1", "namespace": "nowhere"}
    return progress_message(
        workflow_id, "results", status, steps={}, cpu_count=1, total_nodes=1, available_nodes=1, **outputs
    )


def _build_replays(system: Platform, workflow: Workflow) -> list[dict[str, Any]]:
    """Return the workflow's past messages, the newest first, each once with its old id and once with a new one.

    A new id gets past deduplication, so the application has to notice that the state is outdated.
    """
    originals = [json.loads(text) for text in recent_messages(system, PROGRESS) if workflow.id in text]
    if not originals:
        raise Unknown("the Redis stream has no progress message of this workflow to replay")
    replays = []
    for message in originals:
        replays.append(message)
        replays.append(message | {"id": str(uuid.uuid4())})
    return replays


def _delivery_action(
    build_messages: Callable[[Platform, Workflow], list[dict[str, Any]]],
) -> Callable[[Platform], None]:
    """Return an action that publishes outdated messages about the current workflow, and waits until they arrive."""

    def deliver(system: Platform) -> None:
        (workflow,) = progress.current_workflows(system)
        sent = build_messages(system, workflow)
        changes = stored.watch(system)
        _publish(system, [json.dumps(message) for message in sent])

        def find_unhandled_ids(_: Deadline) -> list[str]:
            handled = {row["event_id"] for row in system.rows(_RECEIVED_EVENTS_SQL, workflow.id)}
            return sorted({message["id"] for message in sent} - handled)

        def describe_changes() -> list[str]:
            return [f"something finished or still in use was changed; {change}" for change in changes()]

        all_handled = has_no_problems("every message is handled")
        reason = "The application must receive the test messages"
        try:
            system.world.eventually(find_unhandled_ids, all_handled, _HANDLING_TIMEOUT_S, reason, pause=fast_polling)
        except Broken as broken:
            raise Unknown(broken.explanation) from broken  # a message that never arrived proves nothing
        system.world.things.put(InvalidRequests("An outdated message", (), describe_changes))

    return deliver


@dataclass(frozen=True, slots=True)
class MalformedMessages:
    """The unique text by which the scenario's malformed messages can be found."""

    mark: str


def _publish_malformed(system: Platform) -> None:
    """Publish two malformed messages. One names the current workflow, so that mishandling it would change data."""
    (workflow,) = progress.current_workflows(system)
    mark = system.unique_name()
    changes = stored.watch(system)
    invalid_status = progress_message(workflow.id, "results", f"{mark}?")
    truncated_json = {"id": mark, "data": '{"payl'}
    _publish(system, [json.dumps(invalid_status), json.dumps(truncated_json)])
    system.world.things.put(MalformedMessages(mark))
    system.world.things.put(InvalidRequests("An unreadable message", (), changes))


MESSAGES: Mapping[str, Callable[[Platform], None]] = {
    "all earlier progress messages again, the newest first": _delivery_action(_build_replays),
    "a late message that the workflow has succeeded": _delivery_action(
        lambda _, workflow: [final_message(workflow.id, progress.COMPLETED)]
    ),
    "all earlier progress messages again, and then a failure message": _delivery_action(
        lambda system, workflow: [*_build_replays(system, workflow), final_message(workflow.id, progress.FAILED)]
    ),
    "two unreadable messages": _publish_malformed,
}


def check_dead_letters(system: Platform, sent: MalformedMessages) -> list[str]:
    """Return a problem unless both malformed messages are in the dead-letter topic."""
    count = sum(sent.mark in text for text in recent_messages(system, DEAD_LETTERS))
    return [] if count >= 2 else [f"the dead-letter topic has {count} of the 2 malformed messages"]


def assert_dead_lettered(world: World, limit: float) -> None:
    """Raise Broken unless the malformed messages reach the dead-letter topic within `limit` seconds."""
    system = platform_of(world)
    sent = world.things.get(MalformedMessages)
    both_arrived = has_no_problems("both messages in the dead-letter topic")
    reason = "An unreadable message was not set aside for inspection"
    world.eventually(lambda _: check_dead_letters(system, sent), both_arrived, limit, reason)


def find_lost_messages(system: Platform) -> list[str]:
    """Describe each progress message that the application has not stored, and the workflow if it is not completed."""
    (workflow,) = progress.current_workflows(system)
    received = {(row["event"], row["status"]) for row in system.rows(_RECEIVED_EVENTS_SQL, workflow.id)}
    expected = []
    for step in progress.STEPS[workflow.kind]:
        expected += [(step, "STARTED"), (step, "COMPLETED")]
    expected.append(("results", "COMPLETED"))
    progress.poll_once(system, [workflow])
    problems = [f"a message was lost: {step} {status}" for step, status in expected if (step, status) not in received]
    if workflow.state.status != progress.WORKFLOW_COMPLETED:
        problems.append(f"the workflow's state is {workflow.state}")
    return problems


def assert_all_arrived(world: World, limit: float) -> None:
    """Raise Broken unless the application has every progress message within `limit` seconds after the fault ends."""
    system = platform_of(world)
    disruptions.wait_for_faults_to_end(world)
    reason = f"Not every step of the workflow was reported within {limit:g} s after the failure ended"
    world.eventually(
        lambda _: find_lost_messages(system), has_no_problems("every message of every step"), limit, reason
    )
