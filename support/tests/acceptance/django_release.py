"""The website of the set-up `django` as a Helm release in a namespace of its own, with an independent client loop."""

import contextlib
import json
import subprocess
import time
from pathlib import Path

from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.yaml_files import read_shipped
from holdfast.profiles.observer import OWN_IMAGE
from holdfast.programs import conda
from holdfast_lab import delivery, kubectl, secret_values, systems
from holdfast_lab.embedded import images
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance import client_loop
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import SYSTEMS, within

NAMESPACE = "holdfast-watch"  # as in the kustomization
FOLDER = SYSTEMS / "django_chart"
SETUP = systems.ExampleSystem("django", systems.SETUPS)
TIMEOUT_S = 300


class DjangoRelease:
    """Installs and upgrades the chart. Version N of the application brings the migration with the number N."""

    def __init__(self):
        self.cluster, self._platform = administrator(), EmbeddedProvider()
        self._helm = conda.Environment("helm", ["kubernetes-helm>=4,<5"], cache_dir())
        self._helm.install(ProgressReporter())

    def install(self):
        steps = ProgressReporter()
        self._platform.cluster().load(images.archives(delivery.images([SETUP], steps), self._platform.folders, steps))
        manifests = self._kubectl("kustomize", "--load-restrictor=LoadRestrictionsNone", str(FOLDER))
        self._kubectl("apply", "-f", "-", stdin=manifests)
        for name, values in secret_values.generate_missing(SETUP.secrets, {}, NAMESPACE).items():
            secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": values}
            self.cluster.apply(secret, NAMESPACE)
        self._kubectl("rollout", "status", "statefulset")
        self.ensure_version(1)

    def remove(self):
        self._kubectl("delete", "namespace", NAMESPACE, "--ignore-not-found")

    def helm_command(self, *arguments):
        kubeconfig = f"--kubeconfig={self._platform.kubeconfig}"
        return [str(self._helm.bin / "helm"), *arguments, kubeconfig, f"--namespace={NAMESPACE}"]

    def upgrade_command(self, version):
        return self.helm_command("upgrade", "--install", "django", str(FOLDER / "chart"), f"--set=version={version}")

    def status(self):
        """Return what Helm has recorded about the last revision, such as its `status` and `description`."""
        return json.loads(subprocess.check_output(self.helm_command("status", "django", "--output=json")))["info"]

    def pod_versions(self):
        """Return the application's version in each pod of the website, including those that are shutting down."""
        versions = []
        for pod in self.cluster.list("pods", NAMESPACE, "app=django"):
            variables = {variable["name"]: variable.get("value") for variable in pod["spec"]["containers"][0]["env"]}
            versions.append(int(variables["APP_VERSION"]))
        return versions

    def ensure_version(self, version):
        if version not in self.pod_versions():
            subprocess.run([*self.upgrade_command(version), "--wait"], check=True)
        assert within(TIMEOUT_S, lambda: self.pod_versions() == [version, version])

    def page_urls(self):
        psql = ["psql", "--host=/run/postgresql", "--username=postgres", "django", "-Atc"]
        return self._kubectl("exec", "orders-db-0", "--", *psql, "SELECT url FROM django_flatpage").split()

    def profile(self):
        """Return the set-up's profile for this namespace, without the workers."""
        profile = read_shipped(SETUP.folder / "profile.yaml")
        del profile["workloads"]["worker"], profile["web"]["admin"]["background"], profile["allow"]
        return profile | {"cluster": {"namespace": NAMESPACE}, "observer": {"image": OWN_IMAGE}}

    @contextlib.contextmanager
    def independent_loop(self):
        """Run the client loop during the block. Yields a list, which holds the loop's requests after the block."""
        self.cluster.apply(_loop_pod(), NAMESPACE)
        try:
            self._kubectl("wait", "--for=condition=Ready", "pod/loop", f"--timeout={TIMEOUT_S}s")
            assert within(TIMEOUT_S, lambda: any(not request["error"] for request in self._loop_requests()))
            started, requests = time.time(), []  # the nodes share the host's clock
            yield requests
            requests.extend(request for request in self._loop_requests() if request["start"] >= started)
            assert requests, "The loop has stopped."
        finally:
            self._kubectl("delete", "pod/loop")

    def _loop_requests(self):
        return [json.loads(line) for line in self.cluster.logs(NAMESPACE, "loop").splitlines()]

    def _kubectl(self, *arguments, stdin=None):
        return kubectl.run(self._platform, [f"--namespace={NAMESPACE}", *arguments], stdin=stdin, within=TIMEOUT_S)


def _loop_pod():
    source = Path(client_loop.__file__).read_text()
    container = {
        "name": "loop",
        "image": OWN_IMAGE,
        "command": ["python3", "-c", source, "http://django:8000/pages/welcome/", "Welcome"],
        "resources": {"requests": {"cpu": "100m"}},
    }
    spec = {"containers": [container], "terminationGracePeriodSeconds": 0}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "loop"}, "spec": spec}
