"""Builds the requests to a Dapr sidecar, for pub/sub and for shared state."""

from typing import Any

from pydantic_core import to_json

PROGRESS, MAILS, DEAD_LETTERS = "budAppMessages", "budNotifyMessages", "poisonMessages"  # topics
PUBSUB_NAME, STATE_PATH = "messages", "/v1.0/state/state"
TIMEOUT_S = 1.0  # the same timeout as for Redis, which the sidecar uses
STATE_TTL_S = 3600  # the lifetime of a stored value: longer than any workflow


def publish_request(topic: str, message_id: str, data: Any) -> dict[str, Any]:
    """Return the keyword arguments of the httpx POST that publishes a message through Dapr."""
    return _post_arguments(f"/v1.0/publish/{PUBSUB_NAME}/{topic}", data) | {
        "params": {"metadata.cloudevent.id": message_id}
    }


def save_state_request(key: str, content: Any) -> dict[str, Any]:
    """Return the keyword arguments of the httpx POST that saves a value in Dapr's state store."""
    return _post_arguments(STATE_PATH, [{"key": key, "value": content, "metadata": {"ttlInSeconds": str(STATE_TTL_S)}}])


def _post_arguments(url: str, body: Any) -> dict[str, Any]:
    """Return the keyword arguments of an httpx POST with this JSON body."""
    return {"url": url, "content": to_json(body), "headers": {"content-type": "application/json"}}
