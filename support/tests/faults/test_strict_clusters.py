"""Denials of admission control, injected sidecars and proxies, and a kubelet that verifies pulls."""

import socket
import subprocess
import warnings
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults import janitor
from holdfast.faults.base import DeniedMidway, FaultRunner
from holdfast.faults.changes import SpecChange
from holdfast.faults.crashes.ephemeral import pull_warning
from holdfast.faults.guards import Guards
from holdfast.faults.janitor_agent.api import HttpApi
from holdfast.faults.node_agent.job import ArmedJob, agent_pod_settings
from holdfast.faults.pods import PodsDeleted, PodsEvicted
from holdfast.faults.proof import FaultFailed
from holdfast.faults.spec import DryRunTarget
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import NotAdmitted, denial_message
from holdfast.observer import agents
from holdfast.observer.clients.reachability import ConnectionOutcome, ConnectionTarget, try_targets, try_tcp_connects
from holdfast.observer.placement import CONTROL_PLANE, Placement
from holdfast.profiles.observer import ObserverSection
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.in_cluster import agent as in_cluster
from holdfast.runner.in_cluster.job import RunnerJob
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.faults_fakes import Sweep, shop
from support.tests.fakes.jobs_fake import FakeJobCluster
from support.tests.fakes.small_api import make_certificate, small_api
from support.tests.patience import HUNG_S

WEBHOOK = 'admission webhook "validate.kyverno.svc-fail" denied the request: \n\nrequire-labels:\n  team is missing'
DOWN = 'Internal error occurred: failed calling webhook "validate.kyverno.svc-fail": EOF'
DENIED = ApiError(400, "refused", WEBHOOK)


@pytest.mark.parametrize(
    ("status", "message", "denied"),
    [
        (400, WEBHOOK, True),
        (403, 'pods "a" is forbidden: unable to validate against any security context constraint: [...]', True),
        (403, 'pods "a" is forbidden: failed quota: small: must specify limits.cpu for: observer', True),
        (403, 'pods "a" is forbidden: cpu max limit to request ratio per Container is 2, but no request is', True),
        (403, 'pods "a" is forbidden: exceeded quota: small, requested: pods=1', False),
        (403, 'jobs.batch is forbidden: User "team" cannot create resource "jobs"', False),
        (429, WEBHOOK, False),
        (500, DOWN, False),
    ],
)
def test_only_permanent_rejections_count_as_denials(status, message, denied):
    assert denial_message(ApiError(status, "refused", message)) == (" ".join(message.split()) if denied else "")


def runner(cluster):
    return FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run"), "run")


def test_a_fault_of_several_calls_does_not_begin_if_one_would_be_denied():
    cluster = shop()
    cluster.dry_run_errors["delete"] = DENIED
    with pytest.raises(NotAdmitted, match=r"team is missing\): have this account exempted") as skip:
        runner(cluster).inject(PodsDeleted("shop", ["db-0"]))
    assert (cluster.mutations, skip.type) == ([], NotAdmitted)


def test_other_dry_run_errors_do_not_block_the_fault():
    cluster = shop()
    cluster.dry_run_errors["delete"] = ApiError(400, "refused", 'admission webhook "old" does not support dry run')
    runner(cluster).inject(PodsDeleted("shop", ["db-0"]))
    assert "delete pods db-0" in cluster.mutations


def test_a_dry_run_is_no_injection_of_a_subclass():
    class Counted(PodsDeleted):
        def inject(self, cluster):
            cluster.exec("shop", "db-0", ["sync"])
            PodsDeleted.inject(self, cluster)

    cluster = shop()
    runner(cluster).inject(Counted("shop", ["db-0"]))
    assert cluster.mutations.count("exec db-0") == 1


def test_the_exemption_for_a_patch_includes_the_janitor():
    cluster = shop()
    cluster.dry_run_errors["patch"] = DENIED
    change = SpecChange("shop", "deployments", {"metadata": {"name": "web"}, "spec": {"replicas": 2}}, "replicas", 0)
    with pytest.raises(NotAdmitted, match="have this account and the ServiceAccount holdfast/janitor exempted"):
        change.rehearse(cluster.dry())


@pytest.mark.parametrize(("status", "message", "is_reported"), [(500, DOWN, True), (429, "the budget needs it", False)])
def test_the_check_reports_a_dry_run_that_admission_did_not_answer(status, message, is_reported):
    api = FakeApi()
    api.failing["eviction"] = ApiError(status, "refused", message)
    dry = DryRuns(api.cluster(), ObserverSection(), "shop")
    PodsEvicted.spec.dry_run(dry, DryRunTarget("shop", "db-0", "one", False, tuple, dict))
    assert any(message in line for line in dry.unchecked) == is_reported


def test_a_job_waits_for_a_webhook_that_is_down():
    class Waiting(FakeJobCluster):
        down = True

        def list(self, kind, *words, **more):
            if kind == "events":
                self.down = False
                return [{"message": f"Error creating: {DOWN}"}]
            return [] if self.down else super().list(kind, *words, **more)

    cluster = Waiting()
    ArmedJob("agent", "run", ObserverSection()).start(cluster.as_cluster(), {"seconds": 1}, *agent_pod_settings("one"))
    assert not cluster.down


def test_a_plugins_fault_that_is_denied_is_a_skip_and_leaves_no_record():
    class Denied(Sweep):
        def inject(self, cluster):
            raise DENIED

    cluster = shop()
    with pytest.raises(DeniedMidway, match="team is missing"):
        runner(cluster).inject(Denied("shop"))
    assert cluster.list("configmaps", "holdfast") == []


def test_a_denied_revert_is_named_and_left_to_the_janitor():
    class Irreversible(Sweep):
        def revert(self, cluster):
            raise DENIED

    cluster = shop()
    faults = runner(cluster)
    with pytest.raises(FaultFailed, match=r"denied the revert.*still in effect") as failed:
        faults.end(faults.inject(Irreversible("shop")))
    assert "team is missing" in failed.value.explanation.observations[0]
    assert len(cluster.list("configmaps", "holdfast")) == 1


def test_requests_go_to_the_jobs_own_container_and_not_its_sidecar():
    class Meshed(FakeJobCluster):
        def list(self, kind, *words, **more):
            found = super().list(kind, *words, **more)
            for pod in found if kind == "pods" else ():
                pod["status"]["containerStatuses"].insert(0, {"name": "a-proxy", "state": {"waiting": {}}})
            return found

        def logs(self, namespace, pod, container, tail):
            return f"impossible: asked in {container}"

    with pytest.raises(Skipped, match="asked in agent"):
        ArmedJob("agent", "run", ObserverSection()).start(
            Meshed().as_cluster(), {"seconds": 1}, *agent_pod_settings("one")
        )


def test_the_observer_may_join_a_mesh_and_what_sends_no_traffic_does_not():
    workloads = {
        "observer": agents.WORKLOAD._objects(ObserverSection())[-1],
        "janitor": janitor.WORKLOAD._objects(ObserverSection())[-1],
        "agent": ArmedJob("agent", "run", ObserverSection()).body({"seconds": 1}, {}, {}),
        "suite": RunnerJob(None, "suite").body(ObserverSection()),
    }
    for name, body in workloads.items():
        metadata = body["spec"]["template"]["metadata"]
        injection_settings = (
            metadata["labels"].get("sidecar.istio.io/inject"),
            metadata["annotations"].get("linkerd.io/inject"),
        )
        assert injection_settings == ((None, None) if name == "observer" else ("false", "disabled"))


@pytest.mark.parametrize("labels", [{}, {CONTROL_PLANE: ""}], ids=["managed", "own"])
def test_the_janitor_prefers_the_control_plane_only_where_there_is_one(labels):
    api, workload = FakeApi(), janitor.WORKLOAD._objects(ObserverSection())[-1]
    api.put("nodes", "one", metadata={"labels": labels})
    janitor.prefer_control_plane(api.cluster(), workload)
    assert (CONTROL_PLANE in str(workload["spec"]["template"]["spec"].get("affinity"))) == bool(labels)


def test_with_only_fargate_nodes_what_needs_the_observer_is_skipped():
    api = FakeApi()
    api.put(
        "nodes", "a", metadata={"labels": {"kubernetes.io/os": "linux", "eks.amazonaws.com/compute-type": "fargate"}}
    )
    with pytest.raises(Skipped, match=r"Fargate.*add a regular Linux node"):
        agents.install(api.cluster(), ObserverSection(), [], 1.0)
    assert api.mutating == []
    api.put("nodes", "b", metadata={"labels": {"kubernetes.io/os": "linux"}})
    agents.require_eligible_node(Placement.from_cluster(api.cluster(), ()))


@pytest.mark.parametrize(
    ("version", "secret", "own", "warned"),
    [("v1.35.0-eks-1", "key", "other", True), ("v1.34.3", "key", "", False), ("v1.36.1", "key", "key", False)],
)
def test_a_pod_without_the_pull_secret_is_warned_of_where_the_kubelet_verifies_pulls(version, secret, own, warned):
    cluster, pod = SimpleNamespace(version=lambda: version), {"spec": {"imagePullSecrets": [{"name": own}]}}
    assert ("imagePullSecrets" in pull_warning(cluster, pod, ObserverSection(image="a", pull_secret=secret))) == warned
    assert pull_warning(cluster, pod, ObserverSection(image="a")) == ""


@pytest.fixture
def proxied(monkeypatch):
    """The variables name a proxy that refuses every connection."""
    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        for name in ("http_proxy", "https_proxy", "no_proxy"):
            value = "198.19.0.0/16" if name == "no_proxy" else f"http://127.0.0.1:{deaf.getsockname()[1]}"
            monkeypatch.setenv(name, value)
            monkeypatch.setenv(name.upper(), value)
        yield


@pytest.mark.usefixtures("proxied")
def test_the_janitor_bypasses_the_proxy(tmp_path):
    (tmp_path / "token").write_text("good")
    (tmp_path / "ca.crt").write_text((certificate := make_certificate(tmp_path)).read_text())
    with small_api(certificate) as server:
        api = HttpApi(f"https://localhost:{server.port}", tmp_path)
        server.body = {"kind": "Pod"}
        assert api.get("/api/v1/namespaces/shop/pods/db-0") == server.body
        assert api.command("shop", "db-0", "postgres", ["true"]) == ""


@pytest.mark.usefixtures("proxied")
def test_an_in_cluster_run_bypasses_the_proxy_only_for_the_api_server(monkeypatch):
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "192.0.2.1")
    assert in_cluster._no_proxy_variables() == dict.fromkeys(("no_proxy", "NO_PROXY"), "198.19.0.0/16,192.0.2.1")


@pytest.mark.servers
@pytest.mark.usefixtures("proxied")
def test_connections_from_a_pod_bypass_the_proxy():
    def execute(_, __, command, **___):
        return subprocess.run(command, capture_output=True, text=True, check=False)

    with small_api() as server:
        for trying in (try_targets, try_tcp_connects):
            ways = [ConnectionTarget("site", "127.0.0.1", server.port)]
            (tried,) = trying(SimpleNamespace(exec=execute), "shop", "pod", None, ways, HUNG_S)
            assert tried.outcome is ConnectionOutcome.ANSWERED


def test_a_kubeconfig_that_verifies_no_certificate_brings_no_warnings(tmp_path):
    with small_api(make_certificate(tmp_path)) as server, warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        file = server.write_kubeconfig(tmp_path, {"token": "good"}, **{"insecure-skip-tls-verify": True})
        Cluster.connect(file, None, HUNG_S).get("pods", "db-0", "shop")
    assert [warning for warning in warned if "Unverified" in str(warning.message)] == []
