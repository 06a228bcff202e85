"""Creates sample queues with messages, and holdfast's user. Exits with 1 until all members are up."""

import base64
import json
import os
import sys
import urllib.request
from typing import Any

MEMBERS, MESSAGES = 3, 20
QUEUES = {"orders": "quorum", "mails": "classic"}
TEST_QUEUES = r"^holdfast\."


def call_api(method: str, path: str, body: object = None) -> Any:
    """Call RabbitMQ's management API, and return the parsed response, or None if it is empty."""
    login = base64.b64encode(f"admin:{os.environ['ADMIN_PASSWORD']}".encode()).decode()
    headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:15672/api/{path}", data, headers, method=method)
    with urllib.request.urlopen(request, timeout=20) as response:  # noqa: S310 - on loopback
        return json.loads(response.read() or "null")


def prepare() -> None:
    """Create the queues and holdfast's user, and replace the queues' contents with sample messages.

    All members must be up first, because a quorum queue only uses the members that exist when it is declared.
    """
    if sum(node["running"] and "uptime" in node for node in call_api("GET", "nodes")) < MEMBERS:
        sys.exit("prepare: waiting for the other members")
    for name, kind in QUEUES.items():
        call_api("PUT", f"queues/shop/{name}", {"durable": True, "arguments": {"x-queue-type": kind}})
        call_api("DELETE", f"queues/shop/{name}/contents")  # left by an earlier, failed attempt
        for number in range(MESSAGES):
            message = {"routing_key": name, "payload": f"{name} {number}", "payload_encoding": "string"}
            call_api("POST", "exchanges/shop/amq.default/publish", message | {"properties": {"delivery_mode": 2}})
    call_api("PUT", "users/holdfast", {"password": os.environ["HOLDFAST_PASSWORD"], "tags": "monitoring"})
    call_api(
        "PUT",
        "permissions/shop/holdfast",
        {"configure": TEST_QUEUES, "write": rf"{TEST_QUEUES}|^amq\.default$", "read": TEST_QUEUES},
    )


if __name__ == "__main__":
    try:
        prepare()
    except OSError as error:
        sys.exit(f"prepare: {error}")
