"""holdfast's own pods run as a fixed user, the profile's, or the one that the cluster assigns."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.base.cleaning import CleanUps
from holdfast.checks.quota import quota
from holdfast.faults import janitor
from holdfast.kube import Json
from holdfast.kube.errors import error_for
from holdfast.observer import agents
from holdfast.observer.probe_pods import ProbePods
from holdfast.profiles.observer import ObserverSection
from holdfast.runner.cluster_setup import resolve_pod_source
from holdfast.runner.in_cluster.job import RunnerJob
from support.tests.controls.control import fake
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import FakeCluster
from support.tests.runner.test_equipment import shop


def stranger(source: ObserverSection) -> Json:
    cluster = FakeCluster()
    probe_pod = ProbePods(cluster.as_cluster(), "run", CleanUps().add, source).add("a stranger", "shop", "plain")
    return cluster.get("pods", probe_pod.name, "shop")


def suite(source: ObserverSection) -> Json:
    cluster = FakeCluster()
    with RunnerJob(cluster.as_cluster(), "suite").running(source):
        return dict(cluster.get("jobs", "suite", "holdfast")["spec"]["template"])


PODS: dict[str, Any] = {
    "observer": lambda source: agents.WORKLOAD._objects(source)[-1]["spec"]["template"],
    "janitor": lambda source: janitor.WORKLOAD._objects(source)[-1]["spec"]["template"],
    "stranger": stranger,
    "suite": suite,
    "newcomer": lambda source: quota._unschedulable_pod("newcomer", "run", [{}], "image", source),
}


@pytest.mark.parametrize("name", PODS)
@pytest.mark.parametrize(
    ("source", "ids"),
    [(ObserverSection(), {10001}), (ObserverSection(user=2000), {2000}), (ObserverSection(user=0), set())],
)
def test_every_pod_keeps_the_strictest_rules_with_any_user(name: str, source: ObserverSection, ids: set[int]) -> None:
    context = dict(PODS[name](source)["spec"]["securityContext"])
    assert (context.pop("runAsNonRoot"), context.pop("seccompProfile")) == (True, {"type": "RuntimeDefault"})
    assert set(context.values()) == ids


@pytest.mark.parametrize(
    ("status", "source", "user"),
    [
        (200, ObserverSection(), 0),
        (200, ObserverSection(user=10001), 10001),
        (404, ObserverSection(), 10001),
        (403, ObserverSection(), 10001),
    ],
    ids=["OpenShift", "named in the profile", "elsewhere", "may not ask"],
)
def test_openshift_assigns_the_user_unless_the_profile_names_one(
    status: int, source: ObserverSection, user: int
) -> None:
    api = FakeApi()
    api.objects["/apis/security.openshift.io", "v1"] = {"kind": "APIResourceList"}
    api.failing |= {} if status == 200 else {"openshift": error_for(status, "", "")}
    assert resolve_pod_source([shop(source)], fake(name="existing"), api.cluster()).user == user
