"""Servers of the suite's own to which the platform is led: a false scheduler, and what stands in for an agent."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import Broken, ScenarioFaults, Unknown, World
from holdfast_examples.persys_cloud.binding.access.certificates import made_up
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.announced import entries_of
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import ANSWER_S

_LISTENS_S, ANNOUNCED_S = 120, 40  # longer than any scenario with one takes; both end by themselves
_NOTHING = Check("not one byte of a request", "A false scheduler has received data")


@dataclass(frozen=True, slots=True)
class Decoy:
    """Where one listens."""

    address: str
    port: int


@dataclass(frozen=True, slots=True)
class Heard:
    """What has come to one: beginnings of TLS, and requests with `line`, `headers` and `body`."""

    greetings: int
    requests: Sequence[Mapping[str, Any]]


def listen(world: World, answer: Any, tls: Mapping[str, str] | None = None) -> Decoy:
    """One that answers this to everything."""
    cloud = cloud_of(world)
    question = {"kind": "listen", "seconds": _LISTENS_S, "json": answer, "tls": tls}
    (told,) = cloud.observer.ask_several([question | {"towards": cloud.parts.ready_pods(SCHEDULER)[0].ip}], 1, ANSWER_S)
    world.things.put(decoy := Decoy(told["address"], told["port"]))
    return decoy


def look(world: World) -> Heard:
    """At the last one of the scenario."""
    question = {"kind": "heard", "port": world.things.get(Decoy).port}
    (told,) = world.installation.observer.ask_several([question], 1, ANSWER_S)
    return Heard(told["greetings"], told["requests"])


def of_another_authority(cloud: Cloud) -> Mapping[str, str]:
    """A certificate with the right name."""
    return made_up(cloud, cloud.own.scheduler_name, "another authority")


def for_another_name(cloud: Cloud) -> Mapping[str, str]:
    """A certificate of the right authority."""
    return cloud.certificate(cloud.own.server_certificate)


def announce(world: World, tls: Mapping[str, str]) -> None:
    """Service discovery names a false scheduler, until the gateways have come to it. Raises Unknown if they do not."""
    cloud = cloud_of(world)
    ScenarioFaults(world).prepare()  # it refuses where nothing may be broken
    decoy, key = listen(world, {}, tls), f"{entries_of(cloud)}{cloud.prefix}false"
    world.clean_ups.add("withdraw the false scheduler", lambda: _withdraw(cloud, key))
    cloud.records.put(key, {"host": decoy.address, "port": decoy.port, "ttl": 1}, ANNOUNCED_S)
    gateways, check = (
        len(cloud.parts.ready_pods(GATEWAY)),
        Check("a call of each gateway", "Nobody calls the false scheduler"),
    )
    try:
        check.soon(world, lambda: [] if look(world).greetings >= gateways else ["not all have called"])
    except Broken as broken:
        raise Unknown(broken.explanation) from broken  # then nothing is known of what they would have sent


def _withdraw(cloud: Cloud, key: str) -> None:
    cloud.records.delete(key)


def demand_nothing_received(world: World) -> None:
    """Raises Broken when anything has come to the false scheduler."""
    requests = look(world).requests
    _NOTHING.now(f"a request was sent to a scheduler that could not prove who it is: {one['line']}" for one in requests)
