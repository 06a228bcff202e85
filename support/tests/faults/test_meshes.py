"""What a mesh has added to a pod or a Service does not mislead a fault."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.node_agent.effects import PodsCutOff, bidirectional_rules
from holdfast.kube.meshes import USE_WAYPOINT
from holdfast.profiles import load_profile
from holdfast.profiles.live import complete_from_cluster
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod
from support.tests.faults.node_agent.lab import JOB_SETTINGS
from support.tests.profiles.test_settings import written

AMBIENT = {"ambient.istio.io/redirection": "enabled"}
PROFILE = """
promises: [web]
cluster: {namespace: shop}
workloads: {server: {deployment: web}}
web: {site: {url: "http://web", workloads: [server]}}
"""
TO_DATABASE = bidirectional_rules(1, addresses=["10.96.0.5"])


@pytest.mark.parametrize(
    ("notes", "waypoints", "rules", "skipped_for"),
    [
        (AMBIENT, {"db": "waypoint"}, TO_DATABASE, "db"),
        (AMBIENT, {"web": "waypoint"}, TO_DATABASE, "web"),
        (AMBIENT, {"shop": "waypoint", "web": "none"}, TO_DATABASE, "db"),
        (AMBIENT, {"shop": "waypoint", "web": "none", "db": "none"}, TO_DATABASE, ""),
        (AMBIENT, {"other": "waypoint"}, TO_DATABASE, ""),
        (AMBIENT, {"shop": "waypoint"}, bidirectional_rules(1), ""),
        ({}, {"shop": "waypoint"}, TO_DATABASE, ""),
    ],
)
def test_a_partition_that_a_waypoint_would_bypass_is_skipped(
    notes: Any, waypoints: dict[str, str], rules: Any, skipped_for: str
) -> None:
    def named(name: str) -> Any:
        return {"metadata": {"name": name, "labels": {USE_WAYPOINT: waypoints[name]} if name in waypoints else {}}}

    cluster, pod = FakeCluster(), ready_pod("web-0") | {"spec": {"containers": []}}
    pod["metadata"] |= {"uid": "1", "labels": {"app": "web"}, "annotations": notes}
    cluster.put("namespaces", named("shop"))
    for number, name in enumerate(("db", "web", "other"), 5):
        cluster.put(
            "services", named(name) | {"spec": {"clusterIP": f"10.96.0.{number}", "selector": {"app": name}}}, "shop"
        )
    expected = f"Service {skipped_for} passes an Istio waypoint.*{USE_WAYPOINT}=none"
    with pytest.raises(Skipped, match=expected) if skipped_for else nullcontext():
        plan = PodsCutOff(JOB_SETTINGS, "shop", ["web-0"], 9, "cut off", rules).plan_of(cluster.as_cluster(), pod)
        assert plan["rules"][-2:] == rules


@pytest.mark.parametrize(
    ("containers", "default", "chosen"),
    [
        (["linkerd-proxy", "web", "logs"], "", "web"),
        (["istio-proxy", "web", "logs"], "logs", "logs"),
        (["istio-proxy", "web"], "istio-proxy", "web"),
        (["istio-proxy"], "", "istio-proxy"),
    ],
)
def test_crashes_and_hangs_aim_at_the_application_and_not_at_the_sidecar_before_it(
    tmp_path: Path, containers: list[str], default: str, chosen: str
) -> None:
    metadata = {"annotations": {"kubectl.kubernetes.io/default-container": default}}
    template = {
        "metadata": metadata,
        "spec": {"containers": [{"name": container_name} for container_name in containers]},
    }
    cluster, spec = FakeCluster(), {"selector": {"matchLabels": {"app": "web"}}, "template": template}
    cluster.put("deployments", {"metadata": {"name": "web"}, "spec": spec}, "shop")
    profile = written(tmp_path, PROFILE)
    assert complete_from_cluster(load_profile(profile), cluster.as_cluster()).entry("server").container == chosen
