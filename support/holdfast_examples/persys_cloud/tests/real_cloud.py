"""The cloud as real processes: etcd, a gateway, two schedulers, two agents and the stand-in for GitHub.

Each agent has a stand-in for its engine, and there is no DNS server: the gateway uses its configured address.
"""

from __future__ import annotations

import base64
import itertools
import shutil
import ssl
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import httpx
import yaml
from ref_processes import Program
from ref_testing import HERE, PYTHON, free_port, surroundings, until

HOME = Path(__file__).parents[1]
WEB, JOB = "localhost/persys-web:1", "localhost/persys-batch:1"
SERVERS = ("persys-agent-0", "persys-agent-1")
# Shorter than delivered where tests wait for it, longer where the tests' machine may be too busy for it.
_TIMES = {
    "MONITOR_INTERVAL_S": "0.2",
    "RECONCILE_INTERVAL_S": "0.2",
    "RETRY_BASE_S": "0.1",
    "STORE_TIMEOUT_S": "20",
    "AGENT_TIMEOUT_S": "20",
    "PROW_DEADLINE_S": "50",
    "DRAIN_S": "0",
}


def etcd() -> Path:
    """Debian's, or the one that the embedded platform has built."""
    found = [*filter(None, [shutil.which("etcd")]), *sorted(Path.home().glob(".cache/holdfast/programs/kube-*"))]
    assert found, "etcd is missing: apt-get install etcd-server"
    return Path(found[0])


def certify(folder: Path, name: str, authority: Path | None = None) -> Path:
    """A folder with tls.crt and tls.key for a name, and the authority's ca.crt; without one it is its own."""
    (own := folder / name).mkdir()
    signer = ["-CA", authority / "tls.crt", "-CAkey", authority / "tls.key"] if authority else []
    made = ["-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}"]
    files = ["-addext", f"subjectAltName=DNS:{name},IP:{HERE}", "-keyout", own / "tls.key", "-out", own / "tls.crt"]
    subprocess.run(["openssl", "req", *made, *files, *signer], check=True, capture_output=True)
    shutil.copy((authority or own) / "tls.crt", own / "ca.crt")
    return own


class Cloud:
    """All its programs; they end with `ending`."""

    def __init__(self, folder: Path, ending: ExitStack) -> None:
        self._folder, self._ending, self._numbers = folder, ending, itertools.count(1)
        self.authority = certify(folder, "authority")
        database, github, central, secure, self.door = (free_port() for _ in range(5))
        peers = f"--listen-peer-urls=http://{HERE}:{free_port()}"
        clients = [f"--{which}-client-urls=http://{HERE}:{database}" for which in ("listen", "advertise")]
        unsynced = "--unsafe-no-fsync"  # a heartbeat has one second, which a busy disk must not use up
        self._run(["etcd", f"--data-dir={folder}/etcd", unsynced, peers, *clients], executable=etcd())
        documents = yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
        image = surroundings(HOME / "requirements.txt")
        self._told = {name: value for one in documents for name, value in one.get("data", {}).items()} | _TIMES | image
        self._told |= {
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "LISTEN_ADDRESS": HERE,
            "POD_IP": HERE,
            "ETCD_ENDPOINTS": f"{HERE}:{database}",
            "COREDNS_ADDR": f"{HERE}:{free_port()}",
            "PROW_SCHEDULER_ADDR": f"{HERE}:{secure}",
            "CENTRAL_URL": f"http://{HERE}:{central}",
            "GITHUB_URL": f"http://{HERE}:{github}",
            "COMPOSE_ROOT": str(HOME / "images"),
            "AGENT_SECRET": base64.b64encode(b"k" * 32).decode(),  # bytes, as the next
            "JWT_KEY": "j" * 32,
            "GITHUB_CLIENT_SECRET": "of the application",
        }
        self.github = self._start("github", "github-stub", PORT=str(github))
        own = str(certify(folder, "prow-scheduler", self.authority))
        self.schedulers = [
            self._start("scheduler", "scheduler-a", CERTIFICATES=own, PORT=str(central), SECURE_PORT=str(secure)),
            self._start("scheduler", "scheduler-b", CERTIFICATES=own, SECURE_PORT=str(free_port())),
        ]
        self.agents = {name: self._server(name) for name in SERVERS}
        own = str(certify(folder, "api-gateway", self.authority))
        self.gateway = self._start("gateway", "gateway", CERTIFICATES=own, SECURE_PORT=str(self.door))
        for program in (self.github, *self.schedulers, *self.agents.values(), self.gateway):
            until(program.ready)
        self.customer = self.caller("customer-anna", self.door)

    def _run(self, command: list[Any], **options: Any) -> None:
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **options)
        self._ending.callback(process.wait)
        self._ending.callback(process.kill)

    def _start(self, module: str, name: str, **settings: str) -> Program:
        told = self._told | {"HOSTNAME": name, "PORT": str(free_port())} | settings
        program = Program(f"persys_cloud.{module}", self._folder, told)
        self._ending.callback(program.kill)
        return program

    def _server(self, name: str) -> Program:
        socket = self._folder / f"{name}.sock"
        self._run([PYTHON, HOME / "tests" / "small_engine.py", socket, HERE, self._folder / name], env=self._told)
        return self._start("agent", name, ENGINE_SOCKET=str(socket))

    def caller(self, name: str, port: int | str, *, known: bool = True) -> httpx.Client:
        """Somebody with a new certificate, of the platform's authority or not, at a port with TLS."""
        (folder := self._folder / str(next(self._numbers))).mkdir()
        own = certify(folder, name, self.authority if known else None)
        context = ssl.create_default_context(cafile=self.authority / "tls.crt")
        context.load_cert_chain(own / "tls.crt", own / "tls.key")
        return httpx.Client(base_url=f"https://{HERE}:{port}", verify=context, trust_env=False, timeout=60)

    def engine(self, server: str) -> httpx.Client:
        """Past the platform."""
        return httpx.Client(
            base_url="http://engine", transport=httpx.HTTPTransport(uds=f"{self._folder}/{server}.sock")
        )

    def containers(self, name: str) -> list[tuple[str, str]]:
        """Server and state of each container of a workload."""
        listed = {server: self.engine(server).get("/containers/json").json() for server in SERVERS}
        return [
            (server, one["State"]) for server in listed for one in listed[server] if one["Labels"]["workloadId"] == name
        ]

    def new(self, **fields: Any) -> dict[str, Any]:
        """An order of a web server, or of what the fields say."""
        return {"id": f"w-{next(self._numbers)}", "name": "test", "type": "docker-container", "image": WEB} | fields

    def order(self, **fields: Any) -> str:
        """The id of such an order, which was accepted."""
        return str(
            self.customer.post("/workloads/schedule", json=self.new(**fields)).raise_for_status().json()["workloadId"]
        )

    def comes_to_be(self, name: str, **fields: Any) -> Any:
        """A workload, as soon as it has these values."""
        return until(
            lambda: fields.items() <= (told := self.customer.get(f"/workloads/{name}").json()).items() and told
        )

    def remove(self, *names: str) -> None:
        """Returns when they are gone."""
        until(lambda: all([self.customer.delete(f"/workloads/{name}").status_code == 404 for name in names]))  # noqa: C419
