"""After a run, a halt or the janitor's repair, Helm 4 and server-side apply deploy as they did before."""

import contextlib
import os
import signal
import subprocess

import pytest
import yaml

from holdfast.base.paths import cache_dir, shipped_dir, state_dir
from holdfast.base.progress import ProgressReporter
from holdfast.checks.workloads.rollout import missing_image
from holdfast.faults import intents
from holdfast.faults.lease import LABEL
from holdfast.faults.releases import is_rolled_out
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE
from holdfast.profiles.observer import OWN_IMAGE
from holdfast.programs import conda
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, SYSTEMS, within

pytestmark = pytest.mark.acceptance

HOME, CHART = "holdfast-helm", str(SYSTEMS / "chart")
NEXT_IMAGE = "localhost/holdfast/observer:2"  # another value for the API server, and an image that the nodes have
SOON_S = 120.0  # for a rollout of two small pods, or the janitor's repair
NO_IMAGE = "When a version with a program that cannot be downloaded is released"
STOPPED = "When every instance of the website is stopped for 20 seconds"
FEATURE = """Feature: Ours
  @disruptive
  Scenario: It is broken
    Given customers are looking at pages
    {}
    Then no requests fail
"""


class Site:
    """The chart in a namespace of its own, and a team's folder with its profile."""

    def __init__(self, run, folder, kind):
        self.run, self.folder, self.kind, self.cluster = run, folder, kind, administrator()
        self._helm = conda.Environment("helm", ["kubernetes-helm>=4,<5"], cache_dir())
        self._helm.install(ProgressReporter())
        profile = {
            "promises": ["web"],
            "cluster": {"namespace": HOME},
            "workloads": {"server": {kind.lower(): "site", "replicas": 2, "port": 8080, "health": "/"}},
            "web": {"site": {"url": "http://site:8080", "workloads": ["server"]}},
            "observer": {"image": OWN_IMAGE},
        }
        (folder / "holdfast.yaml").write_text(yaml.safe_dump(profile))
        self.env = {"HOLDFAST_PROFILE": str(folder / "holdfast.yaml"), "HOLDFAST_PLATFORM": "embedded"}
        self.env["KUBECONFIG"] = str(state_dir() / "kubeconfig")

    def helm(self, *words, image=OWN_IMAGE, replicas=2):
        values = f"kind={self.kind},image={image},replicas={replicas}"
        ran = self.run(str(self._helm.bin / "helm"), *words, "site", CHART, "--namespace", HOME, "--set", values)
        assert ran.code == 0, ran.text
        return ran.text

    def apply(self, *options, **values):
        words = ["-n", HOME, "apply", "--server-side", *options, "-f", "-"]
        kubectl.run(EmbeddedProvider(), words, stdin=self.helm("template", **values))

    def read(self):
        return self.cluster.get(f"{self.kind.lower()}s", "site", HOME)

    def pods(self):
        return self.cluster.list("pods", HOME)

    def runs(self, image=OWN_IMAGE, replicas=2):
        def as_wanted():
            images = [pod["spec"]["containers"][0]["image"] for pod in self.pods() if is_ready(pod)]
            return is_rolled_out(self.read()) and images == [image] * replicas

        return within(SOON_S, as_wanted)

    def has_fault(self):
        images = [pod["spec"]["containers"][0]["image"] for pod in self.pods()]
        return not self.read()["spec"]["replicas"] or missing_image(OWN_IMAGE) in images

    @contextlib.contextmanager
    def under(self, step):
        """A run whose fault is in effect; it is killed if it outlasts the block."""
        (feature := self.folder / "features" / "own.feature").parent.mkdir()
        assert subprocess.run([HOLDFAST, "init"], cwd=self.folder, capture_output=True, check=False).returncode == 0
        feature.write_text(FEATURE.format(step))
        with (self.folder / "log").open("w") as log:
            words, env = [BEHAVE, str(feature)], os.environ | self.env
            process = subprocess.Popen(words, cwd=self.folder, env=env, stdout=log, stderr=log, start_new_session=True)
        try:
            within(2 * SOON_S, lambda: process.poll() is not None or self.has_fault())
            assert process.poll() is None, self.log
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    @property
    def log(self):
        return (self.folder / "log").read_text()

    def end(self, way):
        """Wait until the fault is reverted. If `way` is "halt", run `holdfast halt` first."""
        if way == "halt":
            assert f"restored {self.kind.lower()}s site" in self.run(HOLDFAST, "halt", env=self.env).text
        assert within(SOON_S, lambda: not intents.read_all(self.cluster))


@pytest.fixture
def site(run, tmp_path, request):
    cluster, labels = administrator(), {"holdfast.dev/faults": "allowed"}
    assert within(SOON_S, lambda: not cluster.list("namespaces", fields=f"metadata.name={HOME}"))
    cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": HOME, "labels": labels}})
    yield Site(run, tmp_path, getattr(request, "param", "Deployment"))
    within(
        SOON_S, lambda: not cluster.list("leases", NAMESPACE, f"{LABEL}=true")
    )  # a killed run's is in the next one's way
    cluster.delete("namespaces", HOME)


@pytest.mark.every_time
def test_helm_upgrades_after_a_release_that_cannot_be_downloaded(run, site):
    site.helm("install")
    assert site.runs()
    feature = str(shipped_dir() / "features/web/new_versions.feature")
    ran = run(BEHAVE, feature, "--name", "cannot be downloaded", env=site.env)
    assert (ran.code, "1 scenario passed" in ran.text) == (0, True), ran.problem
    site.helm("upgrade", image=NEXT_IMAGE, replicas=3)
    assert site.runs(NEXT_IMAGE, 3)


@pytest.mark.parametrize("site", ["StatefulSet"], indirect=True)
def test_helm_upgrades_a_statefulset_after_both_releases(run, site):
    site.helm("install")
    assert site.runs()
    ran = run(BEHAVE, "--tags", "@WB-104", env=site.env)
    assert (ran.code, "2 scenarios passed" in ran.text) == (0, True), ran.problem
    site.helm("upgrade", image=NEXT_IMAGE, replicas=3)
    assert site.runs(NEXT_IMAGE, 3)


@pytest.mark.parametrize("site", ["StatefulSet"], indirect=True)
@pytest.mark.parametrize("way", ["halt", "janitor"])
def test_helm_upgrades_after_a_killed_run(site, harm, way):
    site.helm("install")
    assert site.runs()
    with harm.around():
        with site.under(NO_IMAGE):
            pass
        site.end(way)
    assert site.runs()
    site.helm("upgrade", image=NEXT_IMAGE, replicas=3)
    assert site.runs(NEXT_IMAGE, 3)


@pytest.mark.parametrize("way", ["run", "halt", "janitor"])
def test_server_side_apply_works_after_a_scale_down(site, harm, way):
    site.apply()
    assert site.runs()
    with harm.around():
        with site.under(STOPPED) as process:
            if way == "run":
                process.wait(2 * SOON_S)
        site.end(way)
    assert site.runs()
    site.apply(replicas=3)
    assert site.runs(replicas=3)


@pytest.mark.parametrize("site", ["StatefulSet"], indirect=True)
def test_a_self_heal_is_inconclusive_and_replaces_no_healthy_pod(site, harm):
    site.apply()
    assert site.runs()
    healthy = site.cluster.get("pods", "site-0", HOME)["metadata"]["uid"]
    with harm.around(), site.under(NO_IMAGE) as process:
        site.apply("--force-conflicts")
        process.wait(2 * SOON_S)
    assert "Inconclusive: another actor, such as a GitOps controller, reverted the fault in site" in site.log
    assert site.runs()
    assert site.cluster.get("pods", "site-0", HOME)["metadata"]["uid"] == healthy
