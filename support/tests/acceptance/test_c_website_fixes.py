"""A website gets every printed fix in turn. Its scenarios then pass, and each pod still serves the team's data."""

from __future__ import annotations

import json

import pytest
import yaml

from holdfast.findings import rules
from holdfast.kube.policies import allow_observer_command
from support.tests.acceptance.advice.manifests import EPHEMERAL_DATA, PAGE, SITE, VALKEY, deploy
from support.tests.acceptance.advice.trial import IMAGE, SETTLE_S, Trial
from support.tests.acceptance.conftest import within

pytestmark = [
    pytest.mark.acceptance,
    pytest.mark.shapes,
    pytest.mark.usefixtures("_examples_asleep", "_images_of_single"),
]

ORDERS = 20
RELEASE = "No requests fail when the website is redeployed"


@pytest.fixture
def trial(run, tmp_path, monkeypatch, request):
    monkeypatch.setenv("HOLDFAST_PLATFORM", "embedded")
    profile = {
        "promises": ["web"],
        "cluster": {"namespace": f"fixes-{request.param}"},
        "workloads": {"server": {"deployment": "site", "port": 8080, "health": "/"}},
        "web": {"site": {"url": "http://site:8080", "workloads": ["server"]}},
        "allow": {"node_agent": "Only tests run on these nodes."},
    }
    with Trial(run, tmp_path, profile).in_new_namespace() as trial:
        deploy(trial, "StatefulSet", "store", VALKEY, volumes=[EPHEMERAL_DATA])
        yield trial


def ask_each_pod(trial, *paths):
    command = ["curl", "-sf", *(f"http://localhost:8080{path}" for path in paths)]
    return [trial.cluster.exec(trial.namespace, pod["metadata"]["name"], command).stdout for pod in trial.pods("site")]


def assert_orders_intact(trial, target):
    trial.wait_for(target)
    assert ask_each_pod(trial, "/count") == [str(ORDERS)] * 2


def change_container(trial, target, **fields):
    trial.patch(target, {"template": {"spec": {"containers": [{"name": "site", **fields}]}}})


def fix_replicas_and_budget(trial, target):
    *commands, profile_line = trial.advice("single-replica")
    trial.paste(commands)
    trial.profile["workloads"]["server"] |= yaml.safe_load(profile_line.copy)
    budget = trial.cluster.get("poddisruptionbudgets", "site", trial.namespace)["spec"]
    for code, minimum in (("budget-blocks-drain", 2), ("budget-allows-all", 0)):
        trial.patch("pdb/site", {"maxUnavailable": None, "minAvailable": minimum})
        trial.fix(code)
        assert trial.cluster.get("poddisruptionbudgets", "site", trial.namespace)["spec"] == budget
    assert_orders_intact(trial, target)


def fix_probes_and_shutdown(trial, target):
    """The three fixes of the readiness probe end in the same probe, so one run of the scenario proves them all."""

    def readiness_probe():
        trial.wait_for(target)
        return trial.pods("site")[0]["spec"]["containers"][0]["readinessProbe"]

    trial.fix("no-readiness-probe")  # only the profile names a page
    fixed = readiness_probe()
    change_container(trial, target, readinessProbe={"httpGet": None, "tcpSocket": {"port": 8080}}, livenessProbe=PAGE)
    trial.fix("tcp-readiness-probe")
    assert readiness_probe() == fixed
    change_container(trial, target, readinessProbe={"periodSeconds": 10, "failureThreshold": 3})
    trial.fix("slow-readiness-probe", "no-restart-after-hang", "no-prestop-pause")
    assert readiness_probe() == fixed
    assert_orders_intact(trial, target)


def add_autoscaler(trial):
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "site"}, "maxReplicas": 1}
    body = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "site"}}
    trial.cluster.apply(body | {"spec": spec}, trial.namespace)
    assert within(SETTLE_S, lambda: len(trial.pods("site")) == 1)


@pytest.mark.parametrize("trial", ["deployment"], indirect=True)
def test_fixes_of_a_deployment(trial):
    target = "deployment/site"
    deploy(trial, "Deployment", "site", SITE)
    ask_each_pod(trial, *["/order"] * ORDERS)
    trial.patch(target, {"strategy": {"type": "Recreate", "rollingUpdate": None}})
    trial.fix("rollout-gap")
    fix_replicas_and_budget(trial, target)
    for domain in ("node", "zone"):
        trial.paste(trial.advice_for("server", rules.ONE_NODE.found("crowded").of("site", over=domain)))
        trial.wait_for(target)
        assert len({pod["spec"]["nodeName"] for pod in trial.pods("site")}) == 2
    fix_probes_and_shutdown(trial, target)
    hook = {"name": "site", "lifecycle": {"preStop": {"sleep": None, "exec": {"command": ["sleep", "5"]}}}}
    trial.patch(target, {"template": {"spec": {"terminationGracePeriodSeconds": 1, "containers": [hook]}}})
    trial.fix("no-prestop-pause")
    add_autoscaler(trial)
    trial.paste(trial.advice("single-replica")[:1])
    assert within(SETTLE_S, lambda: len(trial.pods("site")) == 2)
    trial.wait_for(target)
    trial.assert_passes("--tags", "@WB-102 or @WB-105 or @WB-108")
    trial.assert_passes("--name", RELEASE, "--name", "after a zone is cut off")
    assert_orders_intact(trial, target)


@pytest.mark.parametrize("trial", ["helm"], indirect=True)
def test_fixes_of_a_chart_from_helm_create(trial):
    def upgrade(values):
        (trial.folder / "values.yaml").write_text(values)
        trial.helm("upgrade", "--install", "site", "./site", "--reuse-values", "--values", "values.yaml")
        trial.wait_for("deployment/site")

    trial.helm("create", "site")
    template = trial.folder / "site/templates/deployment.yaml"
    command = f"command: {json.dumps(SITE['command'])}\n          imagePullPolicy:"
    template.write_text(template.read_text().replace("imagePullPolicy:", command))
    repository, _, tag = IMAGE.partition(":")
    values = {"image": {"repository": repository, "tag": tag}, "service": {"port": 8080}}
    upgrade(yaml.safe_dump(values | {"resources": SITE["resources"], "readinessProbe": None}))
    ask_each_pod(trial, *["/order"] * ORDERS)

    codes = ("single-replica", "no-readiness-probe", "no-restart-after-hang", "no-prestop-pause")
    block, budget, profile_line, edit = trial.advice(*codes)
    replaced = "      containers:\n        - name: {{ .Chart.Name }}"
    template.write_text(template.read_text().replace(replaced, edit.copy))
    upgrade(block.copy)
    trial.paste([budget])
    trial.profile["workloads"]["server"] |= yaml.safe_load(profile_line.copy)
    upgrade("readinessProbe: {periodSeconds: 10, failureThreshold: 3}")
    upgrade(trial.advice("slow-readiness-probe")[0].copy)
    assert not trial.findings(*codes, "slow-readiness-probe")
    trial.assert_passes("--tags", "@WB-102 or @WB-105")
    assert_orders_intact(trial, "deployment/site")


@pytest.mark.parametrize("trial", ["remedies"], indirect=True)
def test_remedies_of_refusals(trial):
    deploy(trial, "Deployment", "site", SITE | {"readinessProbe": PAGE | {"timeoutSeconds": 5}})
    ask_each_pod(trial, *["/order"] * ORDERS)
    spec = {"podSelector": {"matchLabels": {"app": "site"}}, "policyTypes": ["Ingress"]}
    policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "deny"}, "spec": spec}
    trial.cluster.apply(policy, trial.namespace)
    trial.shell(allow_observer_command(trial.namespace, policy, [8080]).replace("| kubectl", "| holdfast kubectl"))

    trial.kubectl("rollout", "pause", "deployment/site")
    trial.kubectl("rollout", "resume", "deployment/site")
    assert not trial.cluster.get("deployments", "site", trial.namespace)["spec"].get("paused")
    node = trial.pods("site")[0]["spec"]["nodeName"]
    trial.kubectl("cordon", node)
    trial.kubectl("uncordon", node)
    assert not trial.cluster.get("nodes", node)["spec"].get("unschedulable")

    trial.assert_passes("--tags", "@WB-101")
    assert ask_each_pod(trial, "/count") == [str(ORDERS)]
