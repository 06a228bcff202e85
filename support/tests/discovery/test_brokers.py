"""`discover` on RabbitMQ and Kafka: the profile that it writes, and what the manifests risk."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.findings.finding import Finding, Stops
from support.tests.discovery import brokers
from support.tests.discovery.arrangements import Json
from support.tests.discovery.trial import DiscoveryRun

Try = Callable[[list[Json]], DiscoveryRun]
COMBINED, APART = {"all": "broker,controller"}, {"a": "broker", "b": "broker", "c": "controller"}
SAFE = {"default.replication.factor": 3, "min.insync.replicas": 2}
SCRAM = {"listener.name.apps-9095.sasl.enabled.mechanisms": "SCRAM-SHA-512"}


@pytest.fixture
def tried(tmp_path: Path) -> Try:
    return lambda documents: DiscoveryRun(documents, tmp_path)


def _entry(trial: DiscoveryRun, *keys: str) -> list[object]:
    (found,) = (entry for entry in trial.discovery.components if entry.section)
    return [found.entry.get(key) for key in keys]


def _risks(trial: DiscoveryRun) -> dict[str, Finding]:
    return {risk.rule.code: risk for component in trial.discovery.components for risk in component.findings}


def _values(finding: Finding) -> object:
    return yaml.safe_load(finding.changes[0].copy)


def _server(documents: list[Json]) -> Json:
    return documents[0]["spec"]["template"]["spec"]["containers"][0]


@pytest.mark.parametrize(
    "documents",
    [
        brokers.rabbitmq_operator(5672, 15672),
        brokers.bitnami_kafka(brokers=3),
        brokers.bitnami_kafka(brokers=3, roles="controller"),
        brokers.strimzi(APART),
    ],
    ids=["operator", "more brokers", "controllers apart", "strimzi"],
)
def test_the_check_finds_what_discover_wrote(tried: Try, documents: list[Json]) -> None:
    trial = tried(documents)
    assert (trial.checked.differences, trial.checked.refusals, trial.api.mutating) == ([], [], [])
    assert trial.checked.matching_entries == list(trial.profile.entries)
    assert trial.profile.promises == ["queue"]
    assert "hunter2" not in trial.output + trial.discovery.profile()


def test_pods_that_start_one_by_one_are_not_all_deleted(tried: Try) -> None:
    trial = tried(brokers.bitnami_rabbitmq())
    assert _entry(trial, "service", "user", "password") == ["mq", "user", "mq/rabbitmq-password"]
    ((code, risk),) = _risks(trial).items()
    assert (code, risk.rule.stops) == ("rabbitmq-ordered-start", Stops.OUTAGE)
    assert _values(risk) == {"podManagementPolicy": "Parallel"}


def test_ordered_start_is_safe_with_one_pod_or_a_probe_that_needs_no_peer(tried: Try) -> None:
    pinged = brokers.bitnami_rabbitmq()
    _server(pinged)["readinessProbe"] = {"exec": {"command": ["rabbitmq-diagnostics", "-q", "ping"]}}
    assert not _risks(tried(pinged))
    assert list(_risks(tried(brokers.bitnami_rabbitmq(1)))) == ["single-replica"]


def test_replicas_that_do_not_find_each_other(tried: Try) -> None:
    documents = brokers.cloudpirates_rabbitmq()
    trial = tried(documents)
    assert _entry(trial, "user", "password") == ["admin", "mq/password"]
    comment = "# the administrator; it is safer to create a user that cannot touch your queues"
    assert f"{comment}: see `holdfast docs stores`\n    user: admin\n" in trial.discovery.profile()
    assert _values(_risks(trial)["rabbitmq-no-peer-discovery"]) == {"peerDiscoveryK8sPlugin": {"enabled": True}}
    documents[-1]["data"]["settings"] += "cluster_formation.peer_discovery_backend = k8s\n"
    assert list(_risks(tried(documents))) == ["no-disruption-budget"]


@pytest.mark.parametrize(("field", "changes"), [("status.podIP", True), ("metadata.name", False)])
def test_a_node_that_is_named_after_its_address(tried: Try, field: str, changes: bool) -> None:
    documents = brokers.rabbitmq_operator(5672, 15672)
    own = {"name": "OWN", "valueFrom": {"fieldRef": {"fieldPath": field}}}
    _server(documents)["env"] += [own, {"name": "RABBITMQ_NODENAME", "value": "rabbit@$(OWN)"}]
    assert ("rabbitmq-changing-node-name" in _risks(tried(documents))) == changes


@pytest.mark.parametrize(
    ("ports", "told"),
    [((5672, 5671, 15672, 15671), [None] * 4), ((5671, 15671), [5671, True, 15671, True])],
    ids=["also plain", "only TLS"],
)
def test_the_operators_account_and_ports(tried: Try, ports: tuple[int, ...], told: list[object]) -> None:
    trial = tried(brokers.rabbitmq_operator(*ports))
    assert _entry(trial, "user_from", "password") == ["mq-default-user/username", "mq-default-user/password"]
    assert _entry(trial, "port", "tls", "management_port", "management_tls") == told


def test_an_undiscoverable_account_is_reported(tried: Try) -> None:
    documents = brokers.cloudpirates_rabbitmq()
    _server(documents)["env"] = []
    assert "an account: create the user and the Secret" in tried(documents).output


@pytest.mark.parametrize(
    ("documents", "image"), [(brokers.bitnami_rabbitmq(), "lavinmq"), (brokers.bitnami_kafka()[2:], "redpanda")]
)
def test_another_broker_on_the_same_port_is_never_stopped(tried: Try, documents: list[Json], image: str) -> None:
    _server(documents).update(name=image, image=image)
    with pytest.raises(Refusal, match="holdfast does not support"):
        tried(documents)


def test_a_kafka_with_zookeeper_is_never_stopped(tried: Try) -> None:
    with pytest.raises(Refusal, match="a Kafka with ZooKeeper"):
        tried(brokers.strimzi(COMBINED, **{"zookeeper.connect": "zk:2181"}))


def test_risky_broker_defaults_are_reported_but_block_no_fault(tried: Try) -> None:
    trial = tried(brokers.bitnami_kafka())
    assert _entry(trial, "service", "port", "user", "password") == ["ev", None, "user1", "ev-users/client-passwords"]
    ((code, risk),) = _risks(trial).items()
    assert (code, risk.rule.stops) == ("kafka-topic-defaults", Stops.NOTHING)
    assert _values(risk) == {
        "overrideConfiguration": {"default.replication.factor": 3, "unclean.leader.election.enable": False}
    }


@pytest.mark.parametrize(
    ("made", "code"),
    [(brokers.bitnami_kafka, "kafka-topic-defaults"), (brokers.cloudpirates_rabbitmq, "rabbitmq-no-peer-discovery")],
)
def test_without_a_volume_no_values_are_offered_that_would_empty_it(
    tried: Try, made: Callable[[], list[Json]], code: str
) -> None:
    documents = made()
    del next(body for body in documents if body["kind"] == "StatefulSet")["spec"]["volumeClaimTemplates"]
    (change,) = _risks(tried(documents))[code].changes
    assert (change.copy, "THIS EMPTIES" in change.before[0].text) == ("", True)


def test_two_releases_are_two_kafkas_each_with_its_controllers(tried: Try) -> None:
    trial = tried([*brokers.bitnami_kafka("a", 1, 3, "controller"), *brokers.bitnami_kafka("b", 3, 2)])
    apart, mixed = sorted(trial.discovery.components, key=lambda component: component.name)
    assert (apart.entry["statefulset"], apart.entry["controllers"]) == ("a-broker", {"statefulset": "a-controller"})
    assert (sorted(mixed.entry["statefulset"]), mixed.entry["replicas"]) == (["b-broker", "b-controller"], 5)
    lacking = [
        component
        for component in trial.discovery.components
        if "kafka-controller-quorum" in [finding.rule.code for finding in component.findings]
    ]
    assert lacking == [apart]


def test_strimzi_pools_are_one_kafka_without_kafka_connect(tried: Try) -> None:
    trial = tried(brokers.strimzi(APART, **SAFE))
    assert _entry(trial, "owner", "replicas", "service", "port") == [
        "StrimziPodSet/ev-a,ev-b",
        6,
        "ev-kafka-bootstrap",
        9095,
    ]
    assert _entry(trial, "controllers", "tls") == [{"owner": "StrimziPodSet/ev-c", "replicas": 3}, None]
    assert (trial.discovery.unrecognised, _risks(trial)) == ([], {})
    assert "ev-connect: an auxiliary workload" in trial.output


def test_a_fix_targets_the_strimzi_kafka_resource(tried: Try) -> None:
    risk = _risks(tried(brokers.strimzi(COMBINED, **SAFE, **{"unclean.leader.election.enable": "true"})))
    (change,) = risk["kafka-topic-defaults"].changes
    assert "Add this to the Kafka ev," in change.text
    assert yaml.safe_load(change.copy)["spec"]["kafka"]["config"]["unclean.leader.election.enable"] is False


def test_strimzis_only_user_signs_in_and_among_several_none_is_guessed(tried: Try) -> None:
    documents = [
        *brokers.strimzi(COMBINED, "SASL_SSL", **SCRAM),
        brokers.secret("shop", "password", "sasl.jaas.config"),
    ]
    keys = ("tls", "mechanism", "user", "password")
    assert _entry(tried(documents), *keys) == [True, "SCRAM-SHA-512", "shop", "shop/password"]
    trial = tried([*documents, brokers.secret("other", "password", "sasl.jaas.config")])
    assert _entry(trial, *keys) == [True, "SCRAM-SHA-512", None, None]
    assert "an account: add `user`" in trial.output


def test_a_listener_that_wants_a_client_certificate(tried: Try) -> None:
    documents = brokers.strimzi(COMBINED, "SSL", **{"listener.name.apps-9095.ssl.client.auth": "required"})
    assert "a client certificate: add" in tried(documents).output
    trial = tried([*documents, brokers.secret("shop", "user.crt", "user.key")])
    assert _entry(trial, "tls") == [{"certificate": "shop/user.crt", "key": "shop/user.key"}]


def test_workloads_that_are_scaled_to_zero_are_listed(tried: Try) -> None:
    idle = brokers.bitnami_rabbitmq()
    idle[0]["spec"]["replicas"] = 0
    with pytest.raises(Refusal, match="Scaled to 0, and so left out: mq"):
        tried(idle)
    assert (
        "workloads that are scaled to 0, and so not in the profile: mq"
        in tried([*idle, *brokers.strimzi(APART)]).output
    )
