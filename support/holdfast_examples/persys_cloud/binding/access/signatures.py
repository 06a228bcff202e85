"""Checks of the HMAC signatures on messages between schedulers and agents.

This module computes signatures independently of the application, to send both valid and forged messages.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import secrets
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Any

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from holdfast import Pod, Unknown, World, expect
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.persys_cloud.binding.access import decoys
from holdfast_examples.persys_cloud.binding.access.rejected_requests import (
    ExpectedRejections,
    RejectionResponses,
    send_invalid_requests,
)
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.cloud import FAKE_SERVER_PREFIX, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import EndpointRequest, TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

RUN_PATH, REGISTER_PATH, HEARTBEAT_PATH = "/docker/run", "/nodes/register", "/nodes/heartbeat"
WINDOW_S = 10.0  # the promised time for which a signature is valid
_MARGIN_S = 0.5  # how far inside or outside that window test messages are dated
_LEAD_TIME_S = 2.0  # time for a message to reach the observer, which sends it at the scheduled moment
_SENDER = "acceptance-test"
_TINY_RESOURCES = {"cpu_usage": 0.01, "memory_usage": 16}  # cores and MB; no ordinary workload fits such a server
_UNUSED_ADDRESS = ("127.0.0.1", 9)  # for fake servers that get no workloads; nothing listens there
_SIGNED = CloudCheck(
    "every command signed with the shared key, for this server", "A scheduler's command is not correctly signed"
)


def compute_signature(key: bytes, method: str, target: str, addressee: str, stamp: Sequence[str], body: str) -> str:
    """Compute the X-Persys-Signature header of a request. `stamp` holds the sender, the timestamp and the nonce."""
    parts = ("PERSYS-HMAC-SHA256-V1", method, target, addressee, *stamp, hashlib.sha256(body.encode()).hexdigest())
    digest = hmac.new(key, "\n".join(parts).encode(), hashlib.sha256).hexdigest()
    return f"v1={digest}"


@dataclass(frozen=True, slots=True)
class UnsignedMessage:
    """A POST request between a scheduler and an agent, before it is signed.

    `about` is the id of the workload or server that it concerns. `at` is its Unix time on the cluster's clock.
    """

    endpoint: TlsEndpoint
    path: str
    addressee: str
    sender: str
    body: str
    about: str
    at: float
    key: bytes = field(repr=False)
    method: str = "POST"

    def signed(self, **overrides: Any) -> EndpointRequest:
        """Return the message as a signed request. `overrides` replace fields in the signature headers only."""
        claimed = replace(self, **overrides)
        stamp = (claimed.sender, str(round(claimed.at * 1000)), secrets.token_hex(16))  # milliseconds; 32 digits
        values = (
            *stamp,
            compute_signature(claimed.key, claimed.method, claimed.path, claimed.addressee, stamp, claimed.body),
        )
        names = (f"X-Persys-{name}" for name in ("Sender", "Timestamp", "Nonce", "Signature"))
        return self.endpoint.build_request("POST", self.path, self.body, dict(zip(names, values, strict=True)))


def _read_shared_key(cloud: Cloud) -> bytes:
    """Return the key with which schedulers and agents sign. Skip the scenario if they do not sign messages."""
    require_capabilities(cloud.profile, "signed_messages")
    return base64.b64decode(cloud.secret(cloud.own.agent_secret))


def _choose_agent(cloud: Cloud) -> Pod:
    """Return the agent pod of the scenario's current server, or else the one that has been ready longest."""
    return min(cloud.parts.ready_pods(AGENT), key=lambda pod: (pod.name != cloud.current_server, pod.ready_since))


def _build_run_command(cloud: Cloud) -> UnsignedMessage:
    """Build a command that tells an agent to start a new web server."""
    pod, name = _choose_agent(cloud), cloud.new_id()
    body = json.dumps({"workloadId": name, "image": cloud.own.web_image})
    return UnsignedMessage(
        cloud.http_endpoint(AGENT, pod), RUN_PATH, pod.name, _SENDER, body, name, cloud.now(), _read_shared_key(cloud)
    )


def _build_server_message(cloud: Cloud, path: str, name: str, fields: Mapping[str, Any]) -> UnsignedMessage:
    """Build a message from the server `name` to a scheduler. Fields that are None are left out."""
    payload = {"nodeId": name, "timestamp": datetime.fromtimestamp(cloud.now(), UTC).isoformat(), **fields}
    body = json.dumps({key: value for key, value in payload.items() if value is not None})
    return UnsignedMessage(
        cloud.http_endpoint(SCHEDULER),
        path,
        cloud.own.scheduler_name,
        name,
        body,
        name,
        cloud.now(),
        _read_shared_key(cloud),
    )


def _build_registration(cloud: Cloud, address: tuple[str, int] = _UNUSED_ADDRESS, **overrides: Any) -> UnsignedMessage:
    """Build the registration message of a new fake server. `overrides` replace fields of its body."""
    name = FAKE_SERVER_PREFIX + cloud.new_id()
    fields = {"ipAddress": address[0], "agentPort": address[1], "hostname": name, "labels": {"node": name}}
    sizes = {"totalCpu": _TINY_RESOURCES["cpu_usage"], "totalMemory": _TINY_RESOURCES["memory_usage"]}
    return _build_server_message(cloud, REGISTER_PATH, name, fields | sizes | overrides)


def _register_fake_server(cloud: Cloud, address: tuple[str, int] = _UNUSED_ADDRESS) -> str:
    """Register a fake server with the schedulers, and return its name."""
    message = _build_registration(cloud, address)
    expect(cloud.send_request(message.signed()), has_http_status(200), "A server with the shared key cannot register")
    return message.about


def _prepare_heartbeat(cloud: Cloud) -> UnsignedMessage:
    """Register a fake server, and build a heartbeat message from it."""
    return _build_server_message(cloud, HEARTBEAT_PATH, _register_fake_server(cloud), {})


def _started_once_check(cloud: Cloud, messages: Sequence[UnsignedMessage]) -> Callable[[], Sequence[str]]:
    """Return a function that lists a problem for each run command whose container has not started exactly once."""

    def complaints() -> list[str]:
        starts = [
            event.workload for event in cloud.engines.events(cloud.scenario_started_at) if event.action == "start"
        ]
        problems = []
        for message in messages:
            start_count = starts.count(message.about)
            if message.path == RUN_PATH and start_count != 1:
                problems.append(f"{message.about} was started {start_count} times instead of once")
        return problems

    return complaints


# Table cell -> (function that turns a message into a forged request, expected rejection reason).
_FORGERIES: Mapping[str, tuple[Callable[[UnsignedMessage], EndpointRequest], str]] = {
    "no signature": (
        lambda message: message.endpoint.build_request("POST", message.path, message.body),
        "auth_missing",
    ),
    "a wrong key": (lambda message: message.signed(key=secrets.token_bytes(len(message.key))), "auth_signature"),
    "a signature made for other content": (lambda message: message.signed(body=f"{message.body} "), "auth_signature"),
    "a signature made for another address": (lambda message: message.signed(path="/compose/run"), "auth_signature"),
    "a signature made for reading, not for sending": (lambda message: message.signed(method="GET"), "auth_signature"),
    "a signature made for another receiver": (lambda message: message.signed(addressee="another"), "auth_signature"),
    "the name of another server": (lambda message: message.signed(sender=f"{message.sender}-x"), "auth_sender"),
}


def _forgery_sender(
    description: str, part: str, make_message: Callable[[Cloud], UnsignedMessage]
) -> Callable[[World, Any], InvalidRequests]:
    """Return a step action that sends forged messages of one type to the component `part`."""

    def send_forgeries(world: World, table: Any) -> InvalidRequests:
        """Send one forged message for each mistake in the step's table, and then a valid one."""
        cloud = cloud_of(world)
        mistakes = read_mistakes(table, _FORGERIES)
        valid = make_message(cloud)
        to_forge = [make_message(cloud) for _ in mistakes]

        def build_forged_requests() -> list[EndpointRequest]:
            requests = []
            for mistake, message in zip(mistakes, to_forge, strict=True):
                forge, _ = _FORGERIES[mistake]
                requests.append(forge(replace(message, at=cloud.now())))
            return requests

        return send_invalid_requests(
            world,
            description,
            build_forged_requests,
            [message.about for message in to_forge],
            valid_requests=lambda: [valid.signed(at=cloud.now())],
            find_missing_effects=_started_once_check(cloud, [valid]),
            expected_rejections=ExpectedRejections(part, [_FORGERIES[mistake][1] for mistake in mistakes]),
            titles=mistakes,
        )

    return send_forgeries


def send_commands_of_stranger(world: World) -> InvalidRequests:
    """Send an agent one unsigned command and one signed with new keys, and then a valid order through the gateway.

    The second has both kinds of signature: the HMAC of the team's document, and the published product's RSA.
    """
    cloud = cloud_of(world)
    pod, names = _choose_agent(cloud), [cloud.new_id(), cloud.new_id()]
    endpoint = cloud.http_endpoint(AGENT, pod)
    unsigned_body, signed_body = (
        json.dumps({"workloadId": name, "name": name, "image": cloud.own.web_image, "detach": True}) for name in names
    )
    key = rsa.generate_private_key(65537, 2048)
    public_key = key.public_key().public_bytes(
        serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    rsa_signature = key.sign(signed_body.encode(), padding.PKCS1v15(), hashes.SHA256())

    def build_requests() -> list[EndpointRequest]:
        message = UnsignedMessage(
            endpoint, RUN_PATH, pod.name, _SENDER, signed_body, names[1], cloud.now(), secrets.token_bytes()
        )
        headers = {
            **message.signed().http_request.headers,
            "X-Scheduler-Signature": base64.b64encode(rsa_signature).decode(),
            "X-Scheduler-PublicKey": public_key.hex(),
        }
        return [
            endpoint.build_request("POST", RUN_PATH, unsigned_body),
            endpoint.build_request("POST", RUN_PATH, signed_body, headers),
        ]

    order = kinds.order_body(cloud, labels=cloud.pinning_labels(pod.name))

    def find_missing_container() -> list[str]:
        is_running = any(container.running for container in cloud.engines.containers(order["id"]))
        return [] if is_running else [f"{pod.name} has not carried out the scheduler's own command"]

    return send_invalid_requests(
        world,
        "A command",
        build_requests,
        names,
        valid_requests=[cloud.gateway.build_request("POST", ORDER_PATH, order)],
        find_missing_effects=find_missing_container,
        expected_rejections=ExpectedRejections(AGENT, ["auth_missing", "auth_signature"]),
        titles=["no signature", "a stranger's key"],
    )


_REGISTRATION_MISTAKES: Mapping[str, Mapping[str, Any]] = {
    "no address": {"ipAddress": None},
    "no size": {"totalMemory": None},
    "no processors": {"totalCpu": 0},
}


def send_invalid_registrations(world: World, table: Any) -> InvalidRequests:
    """Send a correctly signed server registration for each mistake in the step's table, and then a valid one."""
    cloud, names = cloud_of(world), read_mistakes(table, _REGISTRATION_MISTAKES)
    invalid = [_build_registration(cloud, **_REGISTRATION_MISTAKES[name]) for name in names]
    requests, valid = [message.signed() for message in invalid], [_build_registration(cloud).signed()]
    return send_invalid_requests(
        world, "A registration", requests, [message.about for message in invalid], valid_requests=valid, titles=names
    )


def send_unregistered_heartbeat(world: World) -> InvalidRequests:
    """Send a correctly signed heartbeat from a server that has never registered, and then a valid heartbeat."""
    cloud = cloud_of(world)
    valid, message = (
        [_prepare_heartbeat(cloud).signed()],
        _build_server_message(cloud, HEARTBEAT_PATH, FAKE_SERVER_PREFIX + cloud.new_id(), {}),
    )
    return send_invalid_requests(
        world, "The heartbeat of an unknown server", [message.signed()], [message.about], valid_requests=valid
    )


def replay_command(world: World) -> InvalidRequests:
    """Send an agent a valid command, and then replay the same bytes, which it must reject."""
    cloud = cloud_of(world)
    message = _build_run_command(cloud)
    request = message.signed()
    first_response = cloud.send_request(request)
    expect(first_response, has_http_status(200), "An agent does not accept a correctly signed command")
    replayed = send_invalid_requests(
        world,
        "A command that was sent before",
        [request],
        [],
        expected_rejections=ExpectedRejections(AGENT, ["auth_replayed"]),
    )
    world.things.put(
        replace(
            world.things.get(RejectionResponses),
            valid_responses=[first_response],
            undone=_started_once_check(cloud, [message]),
        )
    )
    world.things.put(replayed)
    return replayed


def send_command_outside_window(world: World, direction: int) -> InvalidRequests:
    """Send a command whose timestamp is just outside the validity window, and then one just inside it.

    `direction` is 1 for timestamps in the future, and -1 for the past.
    """
    cloud = cloud_of(world)
    invalid, valid = _build_run_command(cloud), _build_run_command(cloud)
    # An agent rejects messages that were signed before it started, so it must have run for a whole window.
    old_enough_at = time.monotonic() + parse_timestamp(_choose_agent(cloud).ready_since) + WINDOW_S - cloud.now()
    wait_until(world, old_enough_at, "The agent has not been running long enough")

    def sign_with_offset(message: UnsignedMessage, offset_s: float) -> EndpointRequest:
        """Schedule the message, and sign it with a timestamp that is `offset_s` away from when it is sent."""
        send_at = cloud.now() + _LEAD_TIME_S
        return replace(message.signed(at=send_at + direction * offset_s), send_at=send_at)

    return send_invalid_requests(
        world,
        "A command with a timestamp outside the allowed window",
        lambda: [sign_with_offset(invalid, WINDOW_S + _MARGIN_S)],
        [invalid.about],
        valid_requests=lambda: [sign_with_offset(valid, WINDOW_S - _MARGIN_S)],
        find_missing_effects=_started_once_check(cloud, [valid]),
        expected_rejections=ExpectedRejections(AGENT, ["auth_stale"]),
    )


def send_command_from_before_restart(world: World) -> InvalidRequests:
    """Send a command that is dated one second before the agent's restart, and then a valid one.

    The agent must reject the first: it has forgotten its nonces, so it cannot rule out a replay.
    """
    cloud = cloud_of(world)
    old, valid = _build_run_command(cloud), _build_run_command(cloud)
    signed_at = agent_start_time(cloud, cloud.current_server) - 1
    invalid_requests = send_invalid_requests(
        world,
        "A command from before the agent's restart",
        [old.signed(at=signed_at)],
        [old.about],
        valid_requests=lambda: [valid.signed(at=cloud.now())],
        find_missing_effects=_started_once_check(cloud, [valid]),
        expected_rejections=ExpectedRejections(AGENT, ["auth_stale"]),
    )
    if cloud.now() - signed_at > WINDOW_S:
        world.remarks.append(
            "The agent took so long to start that it may have rejected the command just because it had expired."
        )
    return invalid_requests


def agent_start_time(cloud: Cloud, server: str) -> float:
    """Return the Unix time, in whole seconds, at which a server's agent started.

    Raise Unknown if it is not running.
    """
    statuses = cloud.cluster.get("pods", server, cloud.namespace).get("status", {}).get("containerStatuses", ())
    states = [status["state"] for status in statuses if status["name"] == cloud.profile.entry(AGENT).container]
    if not states or "running" not in states[0]:
        raise Unknown(f"the agent of {server} is not running")
    return parse_timestamp(states[0]["running"]["startedAt"])


def order_on_decoy_server(world: World) -> None:
    """Register a decoy server that records its requests, and order a workload that can only be placed there."""
    require_capabilities(world.installation.profile, "signed_messages")
    cloud, decoy = cloud_of(world), decoys.start_decoy(world, {"result": [], "tasks": []})
    cloud.current_server = _register_fake_server(cloud, (decoy.address, decoy.port))
    ordering.place_orders(
        world,
        [Order(kinds.order_body(cloud, labels={"node": cloud.current_server}, resources=_TINY_RESOURCES))],
    )


@dataclass(frozen=True, slots=True)
class ReceivedCommands:
    """The commands that the schedulers have sent to a decoy server, and the key to verify them."""

    requests: Sequence[Mapping[str, Any]]
    server: str
    key: bytes = field(repr=False)

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each invalid signature, for a reused nonce, and if the run command is missing."""
        nonces = [request["headers"].get("x-persys-nonce") for request in self.requests]
        for request in self.requests:
            method, target, *_ = request["line"].split(" ")
            headers = request["headers"]
            stamp = [headers.get(f"x-persys-{name}", "") for name in ("sender", "timestamp", "nonce")]
            expected = compute_signature(self.key, method, target, self.server, stamp, request["body"])
            if headers.get("x-persys-signature") != expected:
                yield f"{method} {target} has no valid signature"
        if len(set(nonces)) != len(nonces):
            yield "two commands have the same nonce"
        if not any(request["line"].startswith(f"POST {RUN_PATH} ") for request in self.requests):
            yield "the server has received no command to run the workload"


def read_received_commands(world: World) -> ReceivedCommands:
    """Return the commands that the decoy server has received."""
    cloud = cloud_of(world)
    return ReceivedCommands(
        [request for request in decoys.read_decoy_traffic(world).requests if request["headers"]],
        cloud.current_server,
        _read_shared_key(cloud),
    )


def assert_commands_signed(world: World) -> None:
    """Wait until the decoy server has received the order and only correctly signed commands, or raise Broken."""
    _SIGNED.assert_eventually(world, lambda: read_received_commands(world).complaints())


FORGERY_ACTIONS: Mapping[str, Callable[[World, Any], InvalidRequests]] = {
    "a caller sends one command to an agent": _forgery_sender("A command", AGENT, _build_run_command),
    "a caller sends one registration to a scheduler": _forgery_sender("A registration", SCHEDULER, _build_registration),
    "a caller sends one heartbeat to a scheduler": _forgery_sender("A heartbeat", SCHEDULER, _prepare_heartbeat),
}
INVALID_MESSAGES: Mapping[str, Callable[[World], InvalidRequests]] = {
    "an agent one unsigned command, and one with a stranger's key": send_commands_of_stranger,
    "a command that was obeyed before": replay_command,
    "a command that was signed more than 10 seconds ago": lambda world: send_command_outside_window(world, -1),
    "a command that was signed more than 10 seconds ahead": lambda world: send_command_outside_window(world, 1),
    "a command that was signed before the restart": send_command_from_before_restart,
    "the heartbeat of a server that has never registered": send_unregistered_heartbeat,
}
