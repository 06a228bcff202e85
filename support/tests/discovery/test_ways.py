"""`discover` finds every endpoint for writes, and `profile check` reports those that a profile omits."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import check
from holdfast.commands.profile_check.connection_tests import add_connection_results
from holdfast.observer.observer import Observer
from holdfast.profiles import load_profile
from support.tests.discovery.controllers import manifests
from support.tests.discovery.trial import DiscoveryRun

POD = "statefulset.kubernetes.io/pod-name"
START = 'if [ "$POD_INDEX" != 0 ]; then echo "replicaof vk-0.vk-all 6379" >>conf; fi; valkey-server conf'
HAPROXY = """
listen stats
    mode http
    bind *:7000
listen all_members
    bind *:5001
    option httpchk GET /replica
    server one hippo-ha:5432 check port 8008
frontend front
    bind :5000
    default_backend back
backend back
    option httpchk OPTIONS /primary
    server one hippo-ha:6432 check port 8008
"""


def service(name: str, selector: dict[str, str], *ports: Any, **spec: Any) -> dict[str, Any]:
    offered = [port if isinstance(port, dict) else {"name": f"p{port}", "port": port} for port in ports]
    body = {"selector": selector, "ports": offered, **spec}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": body}


def running(name: str, container: dict[str, Any], kind: str = "Deployment", replicas: int = 2, **pod: Any) -> Any:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": name, **container}], **pod}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def application(address: str) -> Any:
    return running("worker", {"image": "worker", "env": [{"name": "STORE_URL", "value": f"tcp://{address}"}]})


def replicated(*services: Any) -> list[Any]:
    """A master with two replicas that follow its name."""
    server = {"image": "valkey", "ports": [{"containerPort": 6379}], "args": ["sh", "-c", START]}
    members = running("vk", server, "StatefulSet", 3)
    members["spec"]["serviceName"] = "vk-all"
    every = [service("vk-all", {"app": "vk"}, 6379, clusterIP="None"), service("vk-any", {"app": "vk"}, 6379)]
    return [members, *every, *services]


def ways(documents: list[Any], folder: Path) -> list[str]:
    found = DiscoveryRun(documents, folder)
    assert (found.checked.differences, found.checked.exit_code) == ([], ExitCode.OK)
    assert "way-not-measured" not in "\n".join(found.checked.lines())
    (store,) = found.profile.stores.values()
    return [way.word for way in store.write_endpoints]


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("redis-spotahome", ["rfrm-rf", "Sentinels"]),
        ("redis-ha-announce", ["cache-haproxy", "Sentinels"]),
        ("redis-sentinel-sidecar", ["Sentinels"]),
        ("redis-master-and-replicas", ["store-master"]),
        ("redis-cluster-mode", []),
        ("dragonfly-operator", ["df"]),
        ("cnpg-pooler", ["pg-pooler", "pg-rw"]),
        ("postgres-primary-and-read", ["store-primary"]),
        ("postgres-repmgr-pgpool", ["store-pgpool"]),
    ],
)
def test_no_endpoint_leads_to_replicas(name: str, expected: list[str], tmp_path: Path) -> None:
    assert ways(manifests(name), tmp_path) == expected


@pytest.mark.parametrize("selector", [{POD: "vk-0"}, {"app": "vk", "apps.kubernetes.io/pod-index": "0"}])
def test_a_service_that_selects_the_first_pod(selector: dict[str, str], tmp_path: Path) -> None:
    more = [service("front", selector, {"port": 7000, "targetPort": 6379}), service("other", {POD: "vk-1"}, 6379)]
    assert ways(replicated(*more), tmp_path) == ["front:7000", "vk-0.vk-all"]


@pytest.mark.parametrize(("image", "port"), [("valkey", 6379), ("postgres", 5432)])
def test_a_service_that_follows_a_label_of_any_name(image: str, port: int, tmp_path: Path) -> None:
    members = running("vk", {"image": image, "ports": [{"containerPort": port}]}, "StatefulSet", 3)
    documents = [members, service("any", {"app": "vk"}, port), service("front", {"app": "vk", "chosen": "yes"}, port)]
    documents[0]["spec"]["template"]["metadata"]["annotations"] = {"stand/first": "chosen=yes"}
    assert ways(documents, tmp_path) == ["front"]


@pytest.mark.parametrize(("address", "first"), [("rfs-rf:26379", "Sentinels"), ("rfrm-rf:6379", "rfrm-rf")])
def test_an_endpoint_that_a_workload_mentions_comes_first(address: str, first: str, tmp_path: Path) -> None:
    assert ways([*manifests("redis-spotahome"), application(address)], tmp_path)[0] == first


def test_haproxy_on_any_port_by_its_configuration(tmp_path: Path) -> None:
    mounts = {"image": "haproxy", "volumeMounts": [{"name": "conf", "mountPath": "/etc/haproxy"}]}
    more = [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "lb"}, "data": {"haproxy.cfg": HAPROXY}},
        running("lb", mounts, volumes=[{"name": "conf", "configMap": {"name": "lb"}}]),
        service("lb", {"app": "lb"}, 7000, 5001, 5000),
    ]
    assert ways([*manifests("postgres-statefulset-per-member"), *more], tmp_path) == ["lb:5000", "hippo-ha"]


@pytest.mark.parametrize(
    ("container", "port", "expected"),
    [
        ({"image": "haproxy"}, {"name": "postgres", "port": 5000}, ["lb:5000"]),
        ({"image": "haproxy"}, {"name": "postgres-ro", "port": 5001}, []),
        ({"image": "socat", "args": ["TCP-LISTEN:9000,fork", "TCP:hippo-ha:5432"]}, 9000, ["lb:9000"]),
        ({"image": "envoy", "args": ["--database", "hippo-ha:5432"]}, {"name": "http", "port": 80}, []),
    ],
)
def test_a_proxy_without_a_readable_configuration(container: Any, port: Any, expected: Any, tmp_path: Path) -> None:
    more = [running("lb", container), service("lb", {"app": "lb"}, port)]
    assert ways([*manifests("postgres-statefulset-per-member"), *more], tmp_path) == [*expected, "hippo-ha"]


def profile_with(found: DiscoveryRun, writes_to: Any, file: Path) -> Any:
    written = yaml.safe_load(found.discovery.profile())
    (entry,) = (written.get("redis") or written["postgres"]).values()
    entry["writes_to"] = writes_to
    file.write_text(yaml.safe_dump(written))
    return load_profile(str(file))


def test_an_endpoint_missing_from_the_profile_is_reported_but_not_added(tmp_path: Path) -> None:
    found, file = DiscoveryRun(manifests("redis-spotahome"), tmp_path), tmp_path / "old.yaml"
    profile = profile_with(found, "", file)
    assert [endpoint.title for store in profile.redis.values() for endpoint in store.write_endpoints] == [
        "asking the Sentinels"
    ]
    checked = check(found.api.cluster(), ExistingProvider([], ""), str(file), profile)
    (told,) = (
        finding
        for findings in checked.findings.values()
        for finding in findings
        if finding.rule.code == "way-not-measured"
    )
    assert ("through the Service rfrm-rf" in told.text, checked.exit_code) == (True, ExitCode.OK)


@pytest.mark.parametrize(
    ("writes_to", "told"),
    [
        (["front", "Sentinels"], "add a `sentinel` section"),
        (["front:70000"], "not a valid endpoint"),
        ("redis://front", "not a valid endpoint"),
        (list("abcdef"), "at most 5"),
        (["front", "back", "front"], "name each endpoint once: front"),
        ([7000, True, {"a": "b"}, None, "", "front"], 'remove 7000, true, {"a": "b"}, null, "";'),
    ],
)
def test_an_invalid_endpoint_is_rejected(writes_to: Any, told: str, tmp_path: Path) -> None:
    with pytest.raises(Refusal, match=told):
        profile_with(DiscoveryRun(replicated(), tmp_path), writes_to, tmp_path / "wrong.yaml")


@pytest.mark.parametrize(
    ("writes_to", "told"),
    [
        (["front:7000", "vk-0.vk-all", "vk-all:6380", "elsewhere:1"], ""),
        ("vk-0.vk-all", ""),
        (["front:7000", "frnt"], "there is no Service frnt; did you mean front?"),
        ("front", "has no port 6379; write front:7000."),
        ("front:7001", '"front:7001", but that Service has no port 7001'),
        ("sentinels", "Did you mean `Sentinels`? This keyword is case-sensitive."),
        ("vk-0.nope", "there is no Service nope"),
        ("vk-7.vk-all", "there is no pod vk-7"),
    ],
)
def test_endpoints_are_compared_with_the_services(writes_to: Any, told: str, tmp_path: Path) -> None:
    more = service("front", {POD: "vk-0"}, 7000), service("elsewhere", {}, type="ExternalName", externalName="a.test")
    found, file = DiscoveryRun(replicated(*more), tmp_path), tmp_path / "ways.yaml"
    checked = check(found.api.cluster(), ExistingProvider([], ""), str(file), profile_with(found, writes_to, file))
    assert [told in difference for difference in checked.differences] == [True] * bool(told)
    assert (checked.matching_entries, checked.exit_code) == (([], ExitCode.USAGE) if told else (["vk"], ExitCode.OK))


def test_a_postgresql_with_a_missing_endpoint_gets_no_connection_test(tmp_path: Path) -> None:
    found, file = DiscoveryRun(manifests("postgres-statefulset-per-member"), tmp_path), tmp_path / "ways.yaml"
    cluster, platform = found.api.cluster(), ExistingProvider([], "")
    checked = check(cluster, platform, str(file), profile_with(found, "nope", file))
    checked = add_connection_results(checked, cluster, platform, MagicMock(Observer))
    assert ["there is no Service nope" in difference for difference in checked.differences] == [True]
    assert checked.connection_lines[-1].endswith("not tested until you correct its `writes_to`")
