"""A real API server with controllers but no kubelet, on loopback, so that its policies affect no other test."""

import secrets
import socket
import subprocess
from contextlib import ExitStack, contextmanager

import yaml
from hamcrest import equal_to

from holdfast.base.errors import Refusal
from holdfast.base.waiting import eventually
from holdfast.kube import ApiError, Cluster
from support.tests.patience import HUNG_S

USERS = ("admin", "team")  # "team" starts without RBAC permissions
_CONTROLLERS = "deployment,replicaset,daemonset,job,serviceaccount,endpointslice"


def _free_ports(number):
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(number)]


def until(condition, message):
    eventually(lambda _: bool(condition()), equal_to(True), 3 * HUNG_S, message, retrying=(ApiError, Refusal))


@contextmanager
def running(programs, folder):
    """Start the control plane and yield an admin client. Write a kubeconfig named after each user to `folder`."""
    api, etcd, peers = _free_ports(3)
    key, certificate = folder / "key", folder / "crt"
    command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-subj", "/CN=strict"]
    command += ["-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate]
    subprocess.run(command, check=True, capture_output=True)
    admin, team = tokens = [secrets.token_hex(16) for _ in USERS]
    (folder / "tokens").write_text(f"{admin},admin,admin,system:masters\n{team},team,team\n")
    for user, token in zip(USERS, tokens, strict=True):
        server = {"server": f"https://127.0.0.1:{api}", "certificate-authority": str(certificate)}
        body = {
            "current-context": "strict",
            "contexts": [{"name": "strict", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": server}],
            "users": [{"name": "u", "user": {"token": token}}],
        }
        (folder / user).write_text(yaml.safe_dump(body))

    with ExitStack() as stack:

        def start(program, *flags):
            log = stack.enter_context((folder / "log").open("a"))
            stack.callback(stack.enter_context(subprocess.Popen([program, *flags], stdout=log, stderr=log)).kill)

        store = f"http://127.0.0.1:{etcd}"
        urls = [f"--listen-client-urls={store}", f"--advertise-client-urls={store}"]
        start("etcd", f"--data-dir={folder / 'etcd'}", f"--listen-peer-urls=http://127.0.0.1:{peers}", *urls)
        start(
            programs / "kube-apiserver",
            *(f"--etcd-servers={store}", f"--secure-port={api}", "--endpoint-reconciler-type=none"),
            *("--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--service-cluster-ip-range=198.19.0.0/16"),
            *(f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}"),
            *(f"--token-auth-file={folder / 'tokens'}", "--authorization-mode=RBAC", "--allow-privileged"),
            *(f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}"),
            *("--service-account-issuer=https://strict.invalid", "--disable-admission-plugins=TaintNodesByCondition"),
        )
        until(lambda: Cluster.connect(folder / "admin", None).get("namespaces", "default"), "The API server must start")
        flags = ["--secure-port=0", "--leader-elect=false", f"--controllers={_CONTROLLERS}"]
        start(programs / "kube-controller-manager", f"--kubeconfig={folder / 'admin'}", *flags)
        yield Cluster.connect(folder / "admin", None)
