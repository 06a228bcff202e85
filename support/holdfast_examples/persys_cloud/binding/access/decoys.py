"""Decoys: servers in the observer that pose as a scheduler or an agent, and record the requests that they receive."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import Broken, ScenarioFaults, Unknown, World
from holdfast_examples.persys_cloud.binding.access.certificates import generate_untrusted_certificate
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.service_discovery import scheduler_dns_prefix
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import RESPONSE_TIMEOUT_S

# The decoy and its DNS entry expire by themselves, but outlast any scenario that uses them.
_LISTEN_S = 120
DNS_ENTRY_TTL_S = 40
_NOTHING_RECEIVED = CloudCheck("no request data sent to the fake scheduler", "A fake scheduler has received data")


@dataclass(frozen=True, slots=True)
class Decoy:
    """The address of a fake server that records the requests that it receives."""

    address: str
    port: int


@dataclass(frozen=True, slots=True)
class DecoyTraffic:
    """What a decoy server has received: the number of TLS handshakes, and requests (`line`, `headers`, `body`)."""

    handshakes: int
    requests: Sequence[Mapping[str, Any]]


def start_decoy(world: World, response_body: Any, tls: Mapping[str, str] | None = None) -> Decoy:
    """Start a decoy server in the observer that responds to every request with this JSON body."""
    cloud = cloud_of(world)
    query = {"kind": "listen", "seconds": _LISTEN_S, "json": response_body, "tls": tls}
    (result,) = cloud.observer.ask_several(
        [query | {"towards": cloud.parts.ready_pods(SCHEDULER)[0].ip}], 1, RESPONSE_TIMEOUT_S
    )
    decoy = Decoy(result["address"], result["port"])
    world.things.put(decoy)
    return decoy


def read_decoy_traffic(world: World) -> DecoyTraffic:
    """Return the TLS handshakes and requests that the scenario's latest decoy server has received."""
    query = {"kind": "heard", "port": world.things.get(Decoy).port}
    (result,) = world.installation.observer.ask_several([query], 1, RESPONSE_TIMEOUT_S)
    return DecoyTraffic(result["greetings"], result["requests"])


def untrusted_ca_certificate(cloud: Cloud) -> Mapping[str, str]:
    """Return a certificate and key with the scheduler's name, signed by a CA that the platform does not trust."""
    return generate_untrusted_certificate(cloud, cloud.own.scheduler_name, "another authority")


def wrong_name_certificate(cloud: Cloud) -> Mapping[str, str]:
    """Return a certificate and key that the platform's CA has signed, but not for the scheduler's name."""
    return cloud.certificate(cloud.own.server_certificate)


def register_fake_scheduler(world: World, tls: Mapping[str, str]) -> None:
    """Add a fake scheduler to service discovery, and wait for the gateways to connect.

    Raise Unknown if they do not.
    """
    cloud = cloud_of(world)
    ScenarioFaults(world).prepare()  # raises if faults are not allowed
    decoy = start_decoy(world, {}, tls)
    key = f"{scheduler_dns_prefix(cloud)}{cloud.prefix}false"
    world.clean_ups.add("remove the fake scheduler from service discovery", lambda: _delete_dns_entry(cloud, key))
    cloud.records.put(key, {"host": decoy.address, "port": decoy.port, "ttl": 1}, DNS_ENTRY_TTL_S)
    gateway_count = len(cloud.parts.ready_pods(GATEWAY))

    def complaints() -> list[str]:
        handshakes = read_decoy_traffic(world).handshakes
        if handshakes >= gateway_count:
            return []
        return [
            "not every gateway has tried the fake scheduler: "
            f"it got {handshakes} TLS handshakes, but there are {gateway_count} gateways"
        ]

    check = CloudCheck("a connection from each gateway", "Not every gateway has connected to the fake scheduler")
    try:
        check.assert_eventually(world, complaints)
    except Broken as broken:
        raise Unknown(broken.explanation) from broken  # there is no evidence of what the gateways would have sent


def _delete_dns_entry(cloud: Cloud, key: str) -> None:
    cloud.records.delete(key)


def assert_nothing_received(world: World) -> None:
    """Raise Broken if the fake scheduler has received any part of a request."""
    requests = read_decoy_traffic(world).requests
    _NOTHING_RECEIVED.assert_now(
        f"a request was sent to a scheduler with an invalid certificate: {request['line']}" for request in requests
    )
