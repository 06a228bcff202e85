"""Messages between schedulers and agents, signed by the suite's own calculation: rightly, and in every wrong way."""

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

from holdfast import Pod, Unknown, World, expect
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of, reworded
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.persys_cloud.binding.access import decoys
from holdfast_examples.persys_cloud.binding.access.turned_down import Refuser, TurnedDown, attempt
from holdfast_examples.persys_cloud.binding.checks import Check, moment_of
from holdfast_examples.persys_cloud.binding.cloud import STAND_IN, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.settings import AGENT, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import Request, TlsEndpoint
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

RUN, REGISTER, HEARTBEAT = "/docker/run", "/nodes/register", "/nodes/heartbeat"
WINDOW_S, _MARGIN_S = 10.0, 0.5  # in which a signature is good, as promised, and by so much more or less
_AHEAD_S = 2.0  # in which a message reaches the observer, who sends it at its very moment
_SENDER = "acceptance-test"
_TINY = {"cpu_usage": 0.01, "memory_usage": 16}  # cores and megabytes: no ordinary workload fits such a server
_NOWHERE = ("127.0.0.1", 9)  # address and port of a server of which nothing is asked: nobody listens there
_VALID = Check("every command signed with the shared key, for this server", "A command of a scheduler is not signed")


def signature(key: bytes, method: str, target: str, addressee: str, stamp: Sequence[str], body: str) -> str:
    """As the header has it; `stamp` is sender, timestamp and nonce."""
    parts = ("PERSYS-HMAC-SHA256-V1", method, target, addressee, *stamp, hashlib.sha256(body.encode()).hexdigest())
    return f"v1={hmac.new(key, chr(10).join(parts).encode(), hashlib.sha256).hexdigest()}"


@dataclass(frozen=True, slots=True)
class Message:
    """One POST; `about` is the workload or server that it concerns, `at` its moment on the cluster's wall clock."""

    way: TlsEndpoint
    path: str
    addressee: str
    sender: str
    body: str
    about: str
    at: float
    key: bytes = field(repr=False)
    method: str = "POST"

    def signed(self, **otherwise: Any) -> Request:
        """With the signature of itself, or of a message that differs in this."""
        meant = replace(self, **otherwise)
        stamp = (meant.sender, str(round(meant.at * 1000)), secrets.token_hex(16))  # milliseconds; 32 digits
        told = (*stamp, signature(meant.key, meant.method, meant.path, meant.addressee, stamp, meant.body))
        names = (f"X-Persys-{name}" for name in ("Sender", "Timestamp", "Nonce", "Signature"))
        return self.way.to("POST", self.path, self.body, dict(zip(names, told, strict=True)))


def _key(cloud: Cloud) -> bytes:
    demand_open(cloud.profile, "signed_messages")
    return base64.b64decode(cloud.secret(cloud.own.agent_secret))


def _agent(cloud: Cloud) -> Pod:
    """That of this server, or the one that has been ready longest."""
    return min(cloud.parts.ready_pods(AGENT), key=lambda pod: (pod.name != cloud.server, pod.ready_since))


def _command(cloud: Cloud) -> Message:
    pod, name = _agent(cloud), cloud.new_id()
    body = json.dumps({"workloadId": name, "image": cloud.own.web_image})
    return Message(cloud.plain(AGENT, pod), RUN, pod.name, _SENDER, body, name, cloud.now(), _key(cloud))


def _of_a_server(cloud: Cloud, path: str, name: str, fields: Mapping[str, Any]) -> Message:
    told = {"nodeId": name, "timestamp": datetime.fromtimestamp(cloud.now(), UTC).isoformat(), **fields}
    body = json.dumps({key: value for key, value in told.items() if value is not None})
    return Message(cloud.plain(SCHEDULER), path, cloud.own.scheduler_name, name, body, name, cloud.now(), _key(cloud))


def _registration(cloud: Cloud, place: tuple[str, int] = _NOWHERE, **otherwise: Any) -> Message:
    name = STAND_IN + cloud.new_id()
    fields = {"ipAddress": place[0], "agentPort": place[1], "hostname": name, "labels": kinds.only_on(name)}
    sizes = {"totalCpu": _TINY["cpu_usage"], "totalMemory": _TINY["memory_usage"]}
    return _of_a_server(cloud, REGISTER, name, fields | sizes | otherwise)


def _register(cloud: Cloud, place: tuple[str, int] = _NOWHERE) -> str:
    message = _registration(cloud, place)
    expect(cloud.ask(message.signed()), answered(200), "A server with the shared key cannot register")
    return message.about


def _heartbeat(cloud: Cloud) -> Message:
    return _of_a_server(cloud, HEARTBEAT, _register(cloud), {})


def _carried_out(cloud: Cloud, messages: Sequence[Message]) -> Callable[[], Sequence[str]]:
    """Each command is to start one container, once."""

    def undone() -> list[str]:
        starts = [one.workload for one in cloud.engines.events(cloud.started) if one.action == "start"]
        wrong = [one.about for one in messages if one.path == RUN and starts.count(one.about) != 1]
        return [f"{name} was started {starts.count(name)} times" for name in wrong]

    return undone


# Mistake -> how a message is sent with it, and the reason for which it is refused.
_FORGERIES: Mapping[str, tuple[Callable[[Message], Request], str]] = {
    "no signature": (lambda one: one.way.to("POST", one.path, one.body), "auth_missing"),
    "a wrong key": (lambda one: one.signed(key=secrets.token_bytes(len(one.key))), "auth_signature"),
    "a signature made for other content": (lambda one: one.signed(body=f"{one.body} "), "auth_signature"),
    "a signature made for another address": (lambda one: one.signed(path="/compose/run"), "auth_signature"),
    "a signature made for reading, not for sending": (lambda one: one.signed(method="GET"), "auth_signature"),
    "a signature made for another receiver": (lambda one: one.signed(addressee="another"), "auth_signature"),
    "the name of another server": (lambda one: one.signed(sender=f"{one.sender}-x"), "auth_sender"),
}
# Table cell of release 15a9604 -> today's.
_FORMERLY = {
    "the signature of another content": "a signature made for other content",
    "the signature of another page": "a signature made for another address",
    "the signature of another method": "a signature made for reading, not for sending",
    "the signature for another addressee": "a signature made for another receiver",
}


def _forge(what: str, part: str, make: Callable[[Cloud], Message]) -> Callable[[World, Any], InvalidRequests]:
    def send(world: World, table: Any) -> InvalidRequests:
        cloud, names = cloud_of(world), mistakes_of(reworded(table, _FORMERLY), _FORGERIES)
        right, *wrong = (make(cloud) for _ in range(len(names) + 1))
        return attempt(
            world,
            what,
            lambda: [_FORGERIES[name][0](replace(one, at=cloud.now())) for name, one in zip(names, wrong, strict=True)],
            [one.about for one in wrong],
            beside=lambda: [right.signed(at=cloud.now())],
            undone=_carried_out(cloud, [right]),
            refuser=Refuser(part, [_FORGERIES[name][1] for name in names]),
            titles=names,
        )

    return send


_IMPOSSIBLE: Mapping[str, Mapping[str, Any]] = {
    "no address": {"ipAddress": None},
    "no size": {"totalMemory": None},
    "no processors": {"totalCpu": 0},
}


def register_wrongly(world: World, table: Any) -> InvalidRequests:
    """Each mistake in a registration that is rightly signed; then a good one."""
    cloud, names = cloud_of(world), mistakes_of(table, _IMPOSSIBLE)
    wrong = [_registration(cloud, **_IMPOSSIBLE[name]) for name in names]
    requests, beside = [one.signed() for one in wrong], [_registration(cloud).signed()]
    return attempt(world, "A registration", requests, [one.about for one in wrong], beside=beside, titles=names)


def unknown_heartbeat(world: World) -> InvalidRequests:
    """Rightly signed, of a server that has never registered."""
    cloud = cloud_of(world)
    beside, message = [_heartbeat(cloud).signed()], _of_a_server(cloud, HEARTBEAT, STAND_IN + cloud.new_id(), {})
    return attempt(world, "The heartbeat of an unknown server", [message.signed()], [message.about], beside=beside)


def repeat_command(world: World) -> InvalidRequests:
    """The very same bytes, after the first have been obeyed."""
    cloud = cloud_of(world)
    message = _command(cloud)
    first = cloud.ask(request := message.signed())
    expect(first, answered(200), "A command that is rightly signed is not obeyed")
    made = attempt(world, "A command that was sent before", [request], [], refuser=Refuser(AGENT, ["auth_replayed"]))
    world.things.put(replace(world.things.get(TurnedDown), beside=[first], undone=_carried_out(cloud, [message])))
    world.things.put(made)
    return made


def command_out_of_time(world: World, ahead: int) -> InvalidRequests:
    """Signed just outside of the window, and beside it just inside; `ahead` is 1 for the future, -1 for the past."""
    cloud = cloud_of(world)
    late, right = _command(cloud), _command(cloud)
    # An agent refuses what was signed before its start: it must have run for a whole window.
    wait_until(
        world, time.monotonic() + moment_of(_agent(cloud).ready_since) + WINDOW_S - cloud.now(), "The agent is new"
    )

    def at_its_moment(message: Message, off_s: float) -> Request:
        at = cloud.now() + _AHEAD_S
        return replace(message.signed(at=at + ahead * off_s), at=at)

    return attempt(
        world,
        "A command that was not signed just now",
        lambda: [at_its_moment(late, WINDOW_S + _MARGIN_S)],
        [late.about],
        beside=lambda: [at_its_moment(right, WINDOW_S - _MARGIN_S)],
        undone=_carried_out(cloud, [right]),
        refuser=Refuser(AGENT, ["auth_stale"]),
    )


def command_from_before(world: World) -> InvalidRequests:
    """Signed a second before the agent of this server was started again, which has forgotten what it had got."""
    cloud = cloud_of(world)
    old, right = _command(cloud), _command(cloud)
    signed_at = started_at(cloud, cloud.server) - 1
    made = attempt(
        world,
        "A command from before the agent's restart",
        [old.signed(at=signed_at)],
        [old.about],
        beside=lambda: [right.signed(at=cloud.now())],
        undone=_carried_out(cloud, [right]),
        refuser=Refuser(AGENT, ["auth_stale"]),
    )
    if cloud.now() - signed_at > WINDOW_S:
        world.remarks.append(
            "The agent took so long to start that the command may have been refused for its age alone."
        )
    return made


def started_at(cloud: Cloud, server: str) -> float:
    """When the agent of a server was last started, to a second. Raises Unknown while it does not run."""
    statuses = cloud.cluster.get("pods", server, cloud.namespace).get("status", {}).get("containerStatuses", ())
    states = [one["state"] for one in statuses if one["name"] == cloud.profile.entry(AGENT).container]
    if not states or "running" not in states[0]:
        raise Unknown(f"the agent of {server} does not run")
    return moment_of(states[0]["running"]["startedAt"])


def order_on_a_stand_in(world: World) -> None:
    """A server of the suite's own registers, and gets an order that fits nowhere else."""
    demand_open(world.installation.profile, "signed_messages")
    cloud, decoy = cloud_of(world), decoys.listen(world, {"result": [], "tasks": []})
    cloud.server = _register(cloud, (decoy.address, decoy.port))
    ordering.place(world, [Order(kinds.plain(cloud, labels=kinds.only_on(cloud.server), resources=_TINY))])


@dataclass(frozen=True, slots=True)
class Commands:
    """What has come to a server with this name."""

    requests: Sequence[Mapping[str, Any]]
    server: str
    key: bytes = field(repr=False)

    def complaints(self) -> Iterator[str]:
        """Each request whose signature is not the suite's own result, or whose nonce was used before."""
        nonces = [one["headers"].get("x-persys-nonce") for one in self.requests]
        for one in self.requests:
            (method, target, *_), headers = one["line"].split(" "), one["headers"]
            stamp = [headers.get(f"x-persys-{name}", "") for name in ("sender", "timestamp", "nonce")]
            if headers.get("x-persys-signature") != signature(
                self.key, method, target, self.server, stamp, one["body"]
            ):
                yield f"{method} {target} has no valid signature"
        if len(set(nonces)) != len(nonces):
            yield "two commands have the same nonce"
        if not any(one["line"].startswith(f"POST {RUN} ") for one in self.requests):
            yield "the order has not come to its server"


def look(world: World) -> Commands:
    """At the server of the suite's own."""
    cloud = cloud_of(world)
    return Commands([one for one in decoys.look(world).requests if one["headers"]], cloud.server, _key(cloud))


def demand_valid(world: World) -> None:
    """Raises Broken unless the order comes to the server of the suite's own, and everything there is rightly signed."""
    _VALID.soon(world, lambda: look(world).complaints())


FORGED: Mapping[str, Callable[[World, Any], InvalidRequests]] = {
    "a caller sends one command to an agent": _forge("A command", AGENT, _command),
    "a caller sends one registration to a scheduler": _forge("A registration", SCHEDULER, _registration),
    "a caller sends one heartbeat to a scheduler": _forge("A heartbeat", SCHEDULER, _heartbeat),
}
SENT: Mapping[str, Callable[[World], InvalidRequests]] = {
    "a command that was obeyed before": repeat_command,
    "a command that was signed more than 10 seconds ago": lambda world: command_out_of_time(world, -1),
    "a command that was signed more than 10 seconds ahead": lambda world: command_out_of_time(world, 1),
    "a command that was signed before the restart": command_from_before,
    "the heartbeat of a server that has never registered": unknown_heartbeat,
}
