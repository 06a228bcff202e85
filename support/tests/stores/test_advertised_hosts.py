"""A store in the cluster may advertise a host outside it, which gets the password only with an opt-out."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.stores.kafka.brokers import Brokers
from holdfast.stores.kafka.section import KafkaSection
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.platforms import on_cluster
from support.tests.stores.lab import STORES_NAMESPACE, FakeStoreCluster

PODS = [fake(name="kafka-0", ip="10.244.0.7"), fake(name="kafka-1", ip="10.244.0.8")]
DNS = {"kafka-0.example.org": ["192.0.2.7"], "kafka-0.internal.example.org": ["10.244.0.7"]}


def bootstrap_hosts(advertised: str, **keys: Any) -> list[str]:
    entry = KafkaSection.model_validate({"statefulset": "kafka", "user": "app", "password": "passwords/right", **keys})
    observer = fake(ask_dns=lambda name: DNS.get(name, []))
    system = fake(platform=on_cluster(FakeStoreCluster()), namespace=STORES_NAMESPACE, observer=observer)
    brokers: Any = Brokers(fake(name="kafka", system=system, entry=entry, pods=lambda: PODS), entry)
    brokers.fetch_view = lambda _: fake(brokers={0: (advertised, 9092)}, pods=PODS)
    return [host for host, _ in brokers.bootstrap_settings()["brokers"]]


@pytest.mark.parametrize("keys", [{}, {"tls": True}])
def test_an_advertised_host_outside_the_cluster_is_refused(keys: dict[str, Any]) -> None:
    with raises_explained(Unknown, headline="advertises kafka-0.example.org", remedy="verify: false"):
        bootstrap_hosts("kafka-0.example.org", **keys)


@pytest.mark.parametrize(
    ("host", "keys"),
    [
        (f"kafka-0.kafka.{STORES_NAMESPACE}.svc", {}),
        ("kafka-0.internal.example.org", {}),
        ("kafka-0.example.org", {"tls": False}),
        ("kafka-0.example.org", {"tls": {"verify": False}}),
        ("kafka-0.example.org", {"user": "", "password": ""}),
    ],
)
def test_other_advertised_hosts_are_used(host: str, keys: dict[str, Any]) -> None:
    assert bootstrap_hosts(host, **keys) == [host]
