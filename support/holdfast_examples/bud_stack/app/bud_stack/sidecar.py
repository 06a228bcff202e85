"""What a program asks of the Dapr sidecar beside it: messages to others, and values that they share."""

from typing import Any

from pydantic_core import to_json

PROGRESS, MAILS, SET_ASIDE = "budAppMessages", "budNotifyMessages", "poisonMessages"  # topics
MESSAGES, VALUES = "messages", "/v1.0/state/state"
ANSWER_S = 1.0  # as of the cache, which is behind it
KEPT_S = 3600  # of a value: no workflow takes longer


def message(topic: str, name: str, data: Any) -> dict[str, Any]:
    """What is posted for a message with this id."""
    return _posted(f"/v1.0/publish/{MESSAGES}/{topic}", data) | {"params": {"metadata.cloudevent.id": name}}


def value(key: str, content: Any) -> dict[str, Any]:
    """What is posted to keep a value."""
    return _posted(VALUES, [{"key": key, "value": content, "metadata": {"ttlInSeconds": str(KEPT_S)}}])


def _posted(url: str, body: Any) -> dict[str, Any]:
    return {"url": url, "content": to_json(body), "headers": {"content-type": "application/json"}}
