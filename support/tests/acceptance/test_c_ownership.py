"""Values and field ownership come back, by the API server's own field manager. No pod is started."""

import copy
import json
import secrets
from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults import intents
from holdfast.faults.base import Fault, FaultRunner
from holdfast.faults.changes import SpecChange
from holdfast.faults.halt import halt
from holdfast.faults.intents import ByPatch
from holdfast.faults.lease import RunLease
from holdfast.faults.releases import RolloutFault, is_rolled_out
from holdfast.faults.sizes import ReplicasSet, ScaledDown
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import within
from support.tests.acceptance.harm.comparison import owners_of

pytestmark = pytest.mark.acceptance

LAB, RUN = "holdfast-ownership", "ownership"
KINDS = {"deployments": "Deployment", "statefulsets": "StatefulSet", "daemonsets": "DaemonSet"}
ENV = [{"name": "A", "value": "a"}, {"name": "B", "value": "b"}, {"name": "C", "value": "c"}]
# It changes, empties, adds and reorders.
CHANGED = [{"name": "NEW", "value": "n"}, {"name": "B", "value": ""}, {"name": "A", "value": "x"}]
RELEASE = {
    "metadata": {"labels": {"version": "2"}, "annotations": {"holdfast.dev/released": RUN}},
    "spec": {"containers": [{"name": "web", "image": "web:broken", "env": CHANGED}]},
}


@pytest.fixture(scope="module")
def cluster():
    """Its quota admits no pod. The Lease keeps the janitor from taking the run for dead."""
    admin = administrator()
    admin.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": LAB}})
    admin.apply(
        {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "none"}, "spec": {"hard": {"pods": "0"}}},
        LAB,
    )
    lease = RunLease(admin, RUN)
    lease.acquire(janitor="")  # any janitor may take over
    yield admin
    halt(admin, MagicMock(), [intent for intent in intents.read_all(admin) if intent.run == RUN])
    lease.release()
    admin.delete("namespaces", LAB)


class App:
    """A workload that the field manager `team` applies."""

    def __init__(self, cluster, kind="deployments", replicas=0):
        self.cluster, self.kind, self.name = cluster, kind, f"app-{secrets.token_hex(3)}"
        self.container, labels = {"name": "web", "image": "web:1", "env": copy.deepcopy(ENV)}, {"app": self.name}
        pod = {"containers": [self.container], "nodeSelector": {"holdfast.dev/nowhere": "true"}}
        self.spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
        self.spec |= {} if kind == "daemonsets" else {"replicas": replicas}
        self.apply()
        assert replicas or within(30, lambda: is_rolled_out(self.read()))
        self.before = self.state()

    def apply(self, *options):
        body = {"apiVersion": "apps/v1", "kind": KINDS[self.kind], "metadata": {"name": self.name}, "spec": self.spec}
        applied(body, *options)

    def read(self):
        return self.cluster.get(self.kind, self.name, LAB)

    def state(self):
        body = self.read()
        return body["spec"], owners_of(body)

    def released(self):
        return RolloutFault(LAB, self.name, RELEASE, "version 2", 60, workload=self.kind)


def run_kubectl(*words, stdin=None):
    kubectl.run(EmbeddedProvider(), ["-n", LAB, *words], stdin=stdin)


def applied(body, *options):
    run_kubectl("apply", "--server-side", "--field-manager=team", *options, "-f", "-", stdin=json.dumps(body))


@pytest.fixture
def faults(cluster):
    return FaultRunner(cluster, MagicMock(), RUN)


@pytest.fixture(params=["run", "halt"])
def end(request, cluster, faults):
    if request.param == "run":
        return faults.end_all
    return lambda: halt(cluster, MagicMock(), [intent for intent in intents.read_all(cluster) if intent.run == RUN])


@pytest.mark.parametrize("kind", KINDS)
def test_reverting_a_release_restores_values_and_field_owners(cluster, faults, end, kind):
    app = App(cluster, kind)
    faults.inject(app.released())
    end()
    assert app.state() == app.before
    app.container |= {"image": "web:2", "env": [{"name": "A", "value": "next"}]}
    app.apply()
    assert app.read()["spec"]["template"]["spec"]["containers"][0]["env"] == app.container["env"]


@pytest.mark.parametrize(
    "fault", [lambda name: ScaledDown(LAB, "deployments", name, [], 60), lambda name: ReplicasSet(LAB, name, 7)]
)
def test_reverting_a_replica_count_restores_values_and_field_owners(cluster, faults, end, fault):
    app = App(cluster, replicas=2)
    faults.inject(fault(app.name))
    end()
    assert app.state() == app.before
    app.spec["replicas"] = 3
    app.apply()


def test_a_deployment_during_the_fault_stays_and_makes_the_result_inconclusive(cluster, faults, end):
    app, twin = App(cluster), App(cluster)
    faults.inject(app.released())
    for workload in (app, twin):
        workload.container |= {"image": "web:2", "env": [*ENV[:2], {"name": "D", "value": "d"}], "args": ["serve"]}
        workload.apply("--force-conflicts")
    with pytest.raises(Refusal, match="Inconclusive"):
        faults.require_faults_in_effect()
    end()
    assert repr(app.state()).replace(app.name, twin.name) == repr(twin.state())


@pytest.mark.parametrize("replicas", [0, 2], ids=["a release", "a size"])
def test_an_apply_of_the_live_object_does_not_make_the_fault_last(cluster, faults, end, replicas):
    app = App(cluster, replicas=replicas)
    faults.inject(ScaledDown(LAB, "deployments", app.name, [], 60) if replicas else app.released())
    app.spec = app.read()["spec"]
    app.apply()
    end()
    assert app.state()[0] == app.before[0]
    assert app.state()[1].keys() == {"team (Apply)"}


def test_what_others_add_beside_the_fault_stays(cluster, faults, end):
    app = App(cluster)
    faults.inject(app.released())
    run_kubectl("rollout", "restart", f"deployment/{app.name}")
    faults.require_faults_in_effect()
    end()
    template = app.read()["spec"]["template"]
    assert list(template["metadata"].pop("annotations")) == ["kubectl.kubernetes.io/restartedAt"]
    assert template == app.before[0]["template"]
    assert app.state()[1].keys() == {"team (Apply)", "kubectl-rollout (Update)"}
    assert app.state()[1]["team (Apply)"] == app.before[1]["team (Apply)"]


@pytest.mark.parametrize("size", [0, 4])
def test_a_correction_through_the_scale_subresource_stays_and_is_judged(cluster, faults, end, size):
    app = App(cluster, replicas=2)
    faults.inject(ReplicasSet(LAB, app.name, 7))
    run_kubectl("scale", f"deployment/{app.name}", f"--replicas={size}")
    faults.require_faults_in_effect()
    end()
    assert app.read()["spec"]["replicas"] == size


def test_a_correction_by_gitops_does_not_pass_for_the_autoscalers(cluster, faults):
    app = App(cluster, replicas=2)
    faults.inject(ReplicasSet(LAB, app.name, 7))
    app.apply("--force-conflicts")
    with pytest.raises(Refusal, match="Inconclusive"):
        faults.require_faults_in_effect()
    faults.end_all()
    assert app.state() == app.before


def test_the_rules_of_a_network_policy_return_to_their_manager(cluster):
    spec = {"podSelector": {}, "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "a"}}}]}]}
    applied({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "in"}, "spec": spec})
    before = cluster.get("networkpolicies", "in", LAB)
    change = SpecChange(
        LAB, "networkpolicies", before, "ingress", [{"from": [{"podSelector": {"matchLabels": {"app": "b"}}}]}]
    )
    change.inject(cluster)
    assert owners_of(change.read(cluster)) != owners_of(before)
    change.revert(cluster)
    assert (change.read(cluster)["spec"], owners_of(change.read(cluster))) == (before["spec"], owners_of(before))


def test_a_teams_own_fault_gets_ownership_back_without_knowing_of_it(cluster, faults, end):
    app = App(cluster, replicas=2)

    def scale(size):
        return lambda _: cluster.patch(app.kind, app.name, {"spec": {"replicas": size}}, LAB)

    back = ByPatch(
        LAB,
        app.kind,
        app.name,
        app.read()["metadata"]["uid"],
        [{"op": "replace", "path": "/spec/replicas", "value": 2}],
    )
    fault = MagicMock(Fault, kind="own", target="app", namespace=LAB, seconds=60, inject=scale(1), revert=scale(2))
    fault.precheck.return_value, fault.remedies.return_value = "2 replicas", [back]
    faults.inject(fault)
    end()
    assert app.state() == app.before


def test_the_record_of_an_earlier_release_ends_without_a_conflict(cluster):
    app = App(cluster)
    fault = app.released()
    fault.precheck(cluster)
    fault.inject(cluster)
    replace(fault.remedies()[0], owners=None, sets=None).apply(cluster)
    assert app.state()[0] == app.before[0]
    app.container["image"] = "web:2"
    app.apply()
