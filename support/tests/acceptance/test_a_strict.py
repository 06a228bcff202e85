"""Under admission policies each object of a run is admitted or is a skip, and `profile check` knows it beforehand."""

import os
import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.base.paths import shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.checks.workloads.rollout import missing_image
from holdfast.faults import janitor
from holdfast.faults.base import FaultRunner
from holdfast.faults.crashes import PodsKilled, ephemeral
from holdfast.faults.drain import NodeDrained
from holdfast.faults.guards import Guards
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.faults.node_agent.job import ArmedJob, agent_pod_settings
from holdfast.faults.pods import PodDeleted, PodsEvicted
from holdfast.faults.processes import ContainerRef
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.kube import Cluster
from holdfast.observer.install import NAMESPACE
from holdfast.observer.load import Generator, LoadPlan, LoadRun
from holdfast.observer.probe_pods import ProbePods
from holdfast.profiles.model import Allow
from holdfast.profiles.observer import ObserverSection
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.in_cluster.job import RunnerJob
from holdfast_lab.embedded.prebuilt import Prebuilt
from holdfast_lab.folders import Folders
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST
from support.tests.acceptance.strict.control_plane import running, until

pytestmark = pytest.mark.acceptance

HOME, NODES, IMAGE = "site", ("one", "two"), "approved.invalid/site:latest"
SOURCE = ObserverSection(image="localhost/holdfast/observer:1")
HANDS = JobSettings("run", SOURCE)
POLICIES = yaml.safe_load((Path(__file__).parent / "strict/policies.yaml").read_text())
PROFILE = {
    "promises": ["web"],
    "cluster": {"namespace": HOME},
    "workloads": {"server": {"deployment": "site", "replicas": 2, "port": 80, "health": "/"}},
    "web": {"site": {"url": "http://site", "workloads": ["server"]}},
    "observer": {"image": SOURCE.image},
    "allow": {"node_agent": "It has no nodes.", "cordon": "It has no nodes."},
}
READY = [{"type": "Ready", "status": "True"}]


class Lab:
    """A website whose pods have a faked Running status, since there is no kubelet."""

    def __init__(self, cluster, programs, folder):
        self.cluster, self._programs, self._folder = cluster, programs, folder
        (folder / "profile.yaml").write_text(yaml.safe_dump(PROFILE))
        for name in NODES:
            metadata = {"name": name, "labels": {"kubernetes.io/os": "linux"}}
            cluster.create("nodes", {"metadata": metadata, "status": {"conditions": READY}})
        cluster.create("namespaces", {"metadata": {"name": HOME, "labels": {"holdfast.dev/faults": "allowed"}}})
        self.kubectl("apply", "--server-side", stdin=self.command(HOLDFAST, "rights", "--user", "team").stdout)
        chosen, container = {"app": "site"}, {"name": "site", "image": IMAGE, "ports": [{"containerPort": 80}]}
        container["readinessProbe"] = container["livenessProbe"] = {"tcpSocket": {"port": 80}}
        container["resources"] = {"requests": {"cpu": "10m"}}
        template = {"metadata": {"labels": chosen}, "spec": {"containers": [container], "nodeName": NODES[0]}}
        spec = {"replicas": 2, "selector": {"matchLabels": chosen}, "template": template}
        cluster.create("deployments", {"metadata": {"name": "site"}, "spec": spec}, HOME)
        service = {"selector": chosen, "ports": [{"port": 80}]}
        cluster.create("services", {"metadata": {"name": "site"}, "spec": service}, HOME)
        until(lambda: len(cluster.list("pods", HOME)) == 2, "The pods must be made")
        self.pods = [pod["metadata"]["name"] for pod in cluster.list("pods", HOME)]
        container_status = {"name": "site", "ready": True, "state": {"running": {"startedAt": "2020-01-01T00:00:00Z"}}}
        for number, name in enumerate(self.pods, 1):
            status = {"phase": "Running", "podIP": f"198.18.0.{number}", "conditions": READY}
            cluster.patch(
                "pods", name, {"status": status | {"containerStatuses": [container_status]}}, HOME, subresource="status"
            )
        until(lambda: cluster.get("deployments", "site", HOME)["status"].get("availableReplicas") == 2, "It must run")

    def command(self, *words, user="admin"):
        variables = {
            "PLATFORM": "existing",
            "KUBECONFIG": user,
            "PROFILE": "profile.yaml",
            "STATE": "state",
            "RUN_DIR": "run",
        }
        variables = {
            f"HOLDFAST_{key}": str(self._folder / value) if key != "PLATFORM" else value
            for key, value in variables.items()
        }
        return subprocess.run(
            words, cwd=shipped_dir(), env=os.environ | variables, capture_output=True, text=True, check=False
        )

    def kubectl(self, *words, stdin):
        words = [self._programs / "kubectl", "--kubeconfig", self._folder / "admin", *words, "-f", "-"]
        subprocess.run([*words, "--cache-dir", self._folder], input=stdin, text=True, check=True)

    def as_user(self, name):
        return Cluster.connect(self._folder / name, None)

    def check(self, user="admin"):
        """Exit code, output, and for each skipped promise the policy that it is skipped for."""
        before, done = self.versions(), self.command(HOLDFAST, "profile", "check", "--read-only", user=user)
        print(done.stdout, done.stderr)  # noqa: T201
        assert self.versions() == before
        skips = re.findall(r"would be skipped, because .*against ([\w-]+).*exempted.*: (WB.*)", done.stdout)
        return (
            done.returncode,
            done.stdout,
            {promise: policy for policy, promises in skips for promise in promises.split(", ")},
        )

    def versions(self):
        kinds = ("pods", "deployments", "daemonsets", "jobs", "configmaps", "secrets", "nodes", "namespaces")
        objects = ((kind, body["metadata"]) for kind in kinds for body in self.cluster.list(kind))
        ours = ((kind, body) for kind, body in objects if body.get("namespace", HOME) in (HOME, NAMESPACE))
        return {(kind, body["name"]): body["resourceVersion"] for kind, body in ours if body["name"] != "runs"}

    @contextmanager
    def under(self, *names):
        """Enforce these admission policies during the block. A canary policy, created last, shows when they apply."""
        canary = {"for": ["configmaps"], "admits": "object.metadata.name != 'canary'"}
        bodies = [body for name in names for body in _policy(name, POLICIES[name])] + _policy("canary", canary)

        def counts():
            try:
                return not self.cluster.dry().create("configmaps", {"metadata": {"name": "canary"}}, HOME)
            except Exception as error:
                return "against canary" in str(error)

        self.kubectl("create", stdin=yaml.safe_dump_all(bodies))
        try:
            until(counts, "The policies must count")
            yield
        finally:
            self.kubectl("delete", stdin=yaml.safe_dump_all(bodies))
            until(lambda: not counts(), "The policies must go")

    def inject(self, fault):
        guards = Guards(self.cluster, "run", allow=Allow(**PROFILE["allow"]))
        return FaultRunner(self.cluster, guards, "run").inject(fault)


def _policy(name, policy):
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": name}}
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": policy.get("operations", ["CREATE", "UPDATE"])}
    rule["resources"] = policy.get("for", ["pods", "jobs", "deployments", "daemonsets"])
    pod = {"name": "pod", "expression": "has(object.spec.template) ? object.spec.template.spec : object.spec"}
    validation = {"expression": re.sub(r"\bpod\.", "variables.pod.", policy["admits"]), "message": f"against {name}"}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "variables": [pod], "validations": [validation]}
    binding = {"policyName": name, "validationActions": ["Deny"]}
    kind = "ValidatingAdmissionPolicy"
    return [{**head, "kind": kind, "spec": spec}, {**head, "kind": f"{kind}Binding", "spec": binding}]


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    route, folder = Prebuilt(Folders.for_current_user()), tmp_path_factory.mktemp("strict")
    route.download(ProgressReporter())
    with running(route.bin, folder) as cluster:
        yield Lab(cluster, route.bin, folder)


def rush(lab):
    generator = Generator(SOURCE, {"kubernetes.io/arch": "amd64"}, ["part"])
    return LoadSpikeFault(HOME, LoadRun(lab.cluster, LoadPlan("http://site", 1, 1, {}), generator, "run"))


def drain(lab):
    return NodeDrained(HANDS, NODES[0], HOME, lab.pods[:1], 10)


def release(_):
    change = {"spec": {"containers": [{"name": "site", "image": missing_image(IMAGE)}]}}
    return RolloutFault(HOME, "site", change, "a version that cannot start", 10, defective=True)


def test_where_nothing_is_denied_the_dry_runs_skip_nothing_and_change_nothing(lab):
    code, output, skipped = lab.check()
    assert (code, skipped) == (ExitCode.OK, {})
    assert "not admitted" not in output
    assert "Could not dry-run" not in output
    assert "API (cordon, eviction)" in output


def test_autopilot_and_aks_admit_everything_but_the_node_agent(lab):
    with lab.under("autopilot-keys", "autopilot-host", "aks-probes"):
        code, _, skipped = lab.check()
        dry = DryRuns(lab.cluster, SOURCE, HOME)
        for ask in (dry.load_generator, dry.in_cluster, dry.probe_pods):
            ask()
    assert (code, set(skipped.values())) == (ExitCode.OK, {"autopilot-host"})
    assert {"WB-105", "WB-112"} <= skipped.keys()
    assert not {"WB-101", "WB-102", "WB-104", "WB-113"} & skipped.keys()


@pytest.mark.parametrize("user", ["admin", "team"])
def test_the_check_names_each_denied_fault_with_its_policy(lab, user):
    with lab.under("aks-nodes", "kyverno-digests", "kyverno-ephemeral", "no-evictions"):
        code, output, skipped = lab.check(user)
    assert (code, skipped.pop("WB-103")) == (ExitCode.OK, "kyverno-ephemeral")  # no shell answers without a kubelet
    assert skipped == {"WB-104": "kyverno-digests", "WB-108": "no-evictions", "WB-113": "aks-nodes"}
    assert ("Could not dry-run pods" in output) == (user == "team")


def test_the_check_tries_the_pod_of_a_job_too(lab):
    with lab.under("no-job-pods"):
        _, output, skipped = lab.check()
    assert skipped["WB-112"] == skipped["WB-113"] == "no-job-pods"
    assert re.search("--in-cluster` would not start.*against no-job-pods", output)


def test_an_account_that_may_create_no_pod_learns_of_pod_security_from_the_label(lab):
    def enforce(level):
        lab.cluster.patch(
            "namespaces", NAMESPACE, {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": level}}}
        )

    enforce("restricted")
    try:
        for user, words in (("admin", "violates PodSecurity"), ("team", "enforces Pod Security restricted")):
            dry = DryRuns(lab.as_user(user), SOURCE, HOME)
            dry.observer()
            with pytest.raises(Skipped, match=words):
                dry.node_agent(NODES[0])
    finally:
        enforce("privileged")


def test_without_the_janitor_only_harmless_scenarios_are_left(lab):
    with lab.under("no-deployments"):
        code, _, skipped = lab.check()
        before = lab.versions()
        with pytest.raises(Skipped, match=r"janitor.*against no-deployments.*exempted"):
            janitor.ensure(lab.cluster, SOURCE, HOME, 60)
    assert (code, skipped["WB-102"], "WB-101" in skipped) == (ExitCode.OK, "no-deployments", False)
    assert lab.versions() == before


def test_a_denied_observer_skips_the_run_and_leaves_nothing(lab):
    with lab.under("kyverno-registry"):
        code, _, skipped = lab.check()
        before, done = lab.versions(), lab.command(BEHAVE, "features/web", "--tags", "@WB-101")
    assert (code, skipped["WB-101"]) == (ExitCode.NOTHING_RUN, "kyverno-registry")
    assert done.returncode == ExitCode.NOTHING_RUN, done.stdout + done.stderr
    assert re.search(r"Skipped WB-101: .*against kyverno-registry.*observer\.image", done.stdout)
    assert lab.versions() == before


@pytest.mark.parametrize(
    ("policy", "fault"),
    [
        ("aks-nodes", drain),
        ("no-evictions", drain),
        ("no-jobs", drain),
        ("no-evictions", lambda lab: PodsEvicted(HOME, lab.pods)),
        ("no-deletions", lambda lab: PodDeleted(HOME, lab.pods[0])),
        ("no-deletions", lambda lab: PodsKilled(HOME, lab.pods[:1])),
        ("no-jobs", rush),
        ("no-job-pods", rush),
        ("kyverno-digests", release),
        ("kyverno-no-latest", release),  # it admits the fault, and would deny its revert
        ("kyverno-no-new-latest", release),  # the same, although it admits the workload as it is
        ("kyverno-no-latest", lambda _: ReplicasSet(HOME, "site", 3)),  # the same
    ],
)
def test_a_denied_fault_is_a_skip_that_has_changed_nothing(lab, policy, fault):
    before = lab.versions()
    with lab.under(policy), pytest.raises(Skipped, match=f"against {policy}.*exempted"):
        lab.inject(fault(lab))
    left = lab.versions().items() - before.items()
    assert not left
    assert before.keys() <= lab.versions().keys()


def test_an_old_violation_that_a_fault_leaves_as_it_is_skips_nothing(lab):
    with lab.under("kyverno-no-new-latest", "no-deployments"):
        dry = DryRuns(lab.cluster, SOURCE, HOME)
        dry.rollout("deployments", "site", {"metadata": {"annotations": {"released": "again"}}})
        dry.scaling("deployments", "site", lambda now: now + 1, "scale")
    assert dry.unchecked == {}


def test_the_other_objects_are_skips_too(lab):
    with lab.under("autopilot-host", "kyverno-ephemeral", "no-namespaces"):
        with pytest.raises(Skipped, match="against autopilot-host"):
            ArmedJob("agent", "run", SOURCE).start(lab.cluster, {"seconds": 1}, *agent_pod_settings(NODES[0]))
        with pytest.raises(Skipped, match=r"against kyverno-ephemeral.*init process"):
            ephemeral.attach(lab.cluster, ContainerRef(HOME, lab.pods[0], "site"), SOURCE.image, "it has no shell")
        with pytest.raises(Skipped, match="against no-namespaces"):
            ProbePods(lab.cluster, "run", lambda *_: None, SOURCE).add("a probe", HOME, "probe")
    refused = pytest.raises(Refusal, match=r"against no-jobs.*--in-cluster")
    with lab.under("no-jobs"), refused, RunnerJob(lab.cluster, "suite").running(SOURCE):
        pass
