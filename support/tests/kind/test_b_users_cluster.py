"""A kind cluster that holdfast did not create, tested by the steps of the set-up page."""

from __future__ import annotations

import json
import re

import pytest

from support.tests.docker_host import layout
from support.tests.docker_host.images.public import PYTHON_IMAGE
from support.tests.docker_host.kind.node_image import NODE_IMAGE
from support.tests.manual.pages import DOCS, blocks_of, commands_of

pytestmark = pytest.mark.acceptance

GUIDE = DOCS / "set-up.md"
# The user administers the cluster, and keeps the default image.
SECTIONS = (
    "## Choose the cluster",
    "## Generate the profile",
    "### A cluster that you already have",
    "## Allow faults",
    "## Check the profile",
    "## Run the tests",
)
CLUSTER = {
    "kind": "Cluster",
    "apiVersion": "kind.x-k8s.io/v1alpha4",
    "networking": {"podSubnet": layout.POD_SUBNET, "serviceSubnet": layout.SERVICE_SUBNET},
    "nodes": [{"role": "control-plane"}, {"role": "worker"}, {"role": "worker"}],
}
SITE = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: site}
spec:
  replicas: 2
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: site
          image: localhost/site:1
          command: [python3, -m, http.server, "8080", --directory, /usr/share]
          ports: [{containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
          securityContext: {readOnlyRootFilesystem: true}
---
apiVersion: v1
kind: Service
metadata: {name: site}
spec: {selector: {app: site}, ports: [{port: 80, targetPort: 8080}]}
"""
# The user's own kind and kubectl. The earlier tests have compiled kind.
TOOLS = "export PATH=~/tools:$PATH; cd ~/shop"
CREATE = f"""
mkdir ~/tools ~/shop && cp ~/.cache/holdfast/programs/kind-* ~/tools/kind
{TOOLS}
kind create cluster --name dev --image {NODE_IMAGE} --config - <<< '{json.dumps(CLUSTER)}'
docker cp --follow-link dev-control-plane:/bin/kubectl ~/tools/kubectl
docker tag {PYTHON_IMAGE} localhost/site:1 && kind load docker-image localhost/site:1 --name dev
kubectl wait --for=condition=Ready nodes --all --timeout=300s
kubectl create namespace shop && kubectl -n shop apply -f - <<< '{SITE}'
kubectl -n shop rollout status deployment/site --timeout=300s
"""


def guide_steps() -> str:
    """Return the commands of each section's first block. The test host has the image that they would pull."""
    lines, blocks = GUIDE.read_text().splitlines(), blocks_of(GUIDE)
    commands = []
    for heading in SECTIONS:
        first_block = next(block for block in blocks if block.line > lines.index(heading))
        commands += [command.text for command in commands_of(first_block)]
    assert f"docker pull {PYTHON_IMAGE}" in commands
    return "\n".join(command for command in commands if not command.startswith("docker pull"))


@pytest.fixture(scope="module")
def _users_cluster(laptop):
    try:
        laptop.succeed(CREATE)
        yield
    finally:
        laptop.succeed(f"{TOOLS}; kind delete cluster --name dev")


@pytest.mark.usefixtures("_users_cluster")
def test_the_steps_of_the_guide_end_with_a_green_smoke_test(laptop):
    output = laptop.succeed(f"{TOOLS}\n{guide_steps()}")
    assert re.search(r"^(All \d+ scenarios|1 scenario) passed", output, re.MULTILINE), output
    limits = "kubectl -n kube-system get daemonset kindnet -o jsonpath={..resources.limits}"
    assert laptop.succeed(f"{TOOLS}; {limits}") == ""


@pytest.mark.usefixtures("_users_cluster")
def test_a_killed_pod_gets_a_verdict(laptop):
    output = laptop.succeed(f"{TOOLS}; holdfast test --tags @WB-103", HOLDFAST_PLATFORM="")
    assert re.search(r"^(All \d+ scenarios|1 scenario) passed", output, re.MULTILINE), output


@pytest.mark.usefixtures("_users_cluster")
def test_purging_removes_holdfasts_images_and_nothing_of_the_users(laptop):
    laptop.succeed(f"{TOOLS}; holdfast down --purge", HOLDFAST_PLATFORM="")
    images = laptop.succeed("docker images --format {{.Repository}}").split()
    assert "localhost/site" in images
    assert [name for name in images if name.startswith("localhost/holdfast/")] == []
    laptop.succeed(f"{TOOLS}; kubectl -n shop rollout status deployment/site --timeout=60s")
