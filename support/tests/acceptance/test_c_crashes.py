"""Real crashes in a `restricted` namespace: of process 1, of an image without a shell, with ptrace denied."""

from __future__ import annotations

import pytest
from hamcrest import equal_to

from holdfast.base.waiting import eventually
from holdfast.faults.crashes import PodsKilled, ProcessesKilled
from holdfast.faults.processes import ContainerRef
from holdfast.faults.scripts import Processes
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import RESTRICTED
from holdfast.profiles.observer import OWN_IMAGE
from holdfast.stores.redis.cluster import SERVER_PROCESSES as REDIS_SERVER
from support.tests.acceptance.accounts import administrator

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]

LAB = "holdfast-crashes"
PAUSE = "localhost/holdfast/pause:3.10.2"  # one static program that sleeps
# It notes each warning on a volume. PR_SET_DUMPABLE keeps tracers out, as Yama does.
IDLE_SERVER = """
import ctypes, signal, socket
ctypes.CDLL(None).prctl(4, 0)
signal.signal(signal.SIGTERM, lambda *_: open("/data/warned", "w"))
server = socket.create_server(("", 8080))
while True: server.accept()[0].close()
"""
PROBED = {"ports": [{"containerPort": 8080}], "startupProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1}}
PROBED["startupProbe"]["failureThreshold"] = 60
SERVER = {"image": OWN_IMAGE, "command": ["python3", "-c", IDLE_SERVER], **PROBED}
SERVER["lifecycle"] = {"preStop": {"exec": {"command": ["touch", "/data/warned"]}}}
REDIS = {"image": "localhost/holdfast/redis:1", "command": ["redis-server", "--dir", "/data", "--save", "900 1"]}
PODS = {
    "no-shell": {"containers": [{"image": PAUSE}]},
    "shared": {"containers": [{"image": PAUSE}, {"image": PAUSE}], "shareProcessNamespace": True},
    "no-ptrace": {"containers": [SERVER]},
    "redis": {"containers": [REDIS]},
    "sidecar": {"containers": [SERVER, {"image": PAUSE}]},
}


@pytest.fixture(scope="module")
def cluster():
    admin, labels = administrator(), {"pod-security.kubernetes.io/enforce": "restricted"}
    admin.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": LAB, "labels": labels}})
    admin.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}}, LAB)
    mounted = {"securityContext": RESTRICTED, "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    context = {"runAsNonRoot": True, "runAsUser": 999, "seccompProfile": {"type": "RuntimeDefault"}}
    for name, spec in PODS.items():
        containers = [
            {"name": f"c{number}", **container, **mounted} for number, container in enumerate(spec["containers"])
        ]
        rest = {"securityContext": context, "volumes": [{"name": "data", "emptyDir": {}}]}
        whole = spec | rest | {"containers": containers, "terminationGracePeriodSeconds": 1}
        admin.create("pods", {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": whole}, LAB)
    try:
        eventually(lambda _: all(map(is_ready, admin.list("pods", LAB))), equal_to(True), 90, "The pods must run")
        yield admin
    finally:
        admin.delete("namespaces", LAB)


def inject_and_prove(cluster, fault):
    fault.precheck(cluster)
    fault.arm(cluster, OWN_IMAGE)
    fault.inject(cluster)
    proof = fault.verify_injected(cluster, 60)
    fault.verify_reverted(cluster, 60)
    return proof


def crash(cluster, name, which=Processes.APPLICATION):
    proof = inject_and_prove(cluster, ProcessesKilled(ContainerRef(LAB, name, "c0"), [which]))

    def statuses():
        return cluster.get("pods", name, LAB)["status"]["containerStatuses"]

    eventually(lambda _: statuses()[0]["restartCount"], equal_to(1), 60, "The container must be restarted")
    first, *others = statuses()
    assert first["lastState"]["terminated"]["exitCode"] == 137
    assert [status["restartCount"] for status in others] == [0] * len(others)
    return proof


@pytest.mark.parametrize("name", ["no-shell", "shared"])
def test_an_idle_program_without_a_shell_crashes(cluster, name):
    assert "an ephemeral container" in crash(cluster, name)


def test_an_idle_server_crashes_without_ptrace_sigterm_or_prestop(cluster):
    assert "RLIMIT_CPU" in crash(cluster, "no-ptrace")
    assert cluster.exec(LAB, "no-ptrace", ["ls", "/data"]).stdout == ""


def test_a_redis_with_snapshots_only_loses_what_it_has_confirmed(cluster):
    def ask(*words):
        return cluster.exec(LAB, "redis", ["redis-cli", *words]).stdout.strip()

    eventually(lambda _: ask("SET", "key", "value"), equal_to("OK"), 30, "Redis must answer")
    crash(cluster, "redis", REDIS_SERVER)
    eventually(lambda _: ask("EXISTS", "key"), equal_to("0"), 30, "After a shutdown the key would be there")


def test_a_pod_is_killed_with_all_its_containers_before_it_is_deleted(cluster):
    proof = inject_and_prove(cluster, PodsKilled(LAB, ["sidecar"]))
    assert "RLIMIT_CPU" in proof
    assert "PTRACE_O_EXITKILL" in proof
