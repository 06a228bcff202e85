"""Runs the cloud as local processes: etcd, a gateway, two schedulers, two agents and the GitHub stub.

Each agent has a fake container engine. There is no DNS server, so the gateway uses its fallback address.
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
from ref_testing import LOOPBACK_IP, PYTHON, free_port, image_environment, until

HOME = Path(__file__).parents[1]
WEB, JOB = "localhost/persys-web:1", "localhost/persys-batch:1"
SERVERS = ("persys-agent-0", "persys-agent-1")
# Intervals that the tests wait for are shorter than in the manifests. Timeouts are longer, for busy machines.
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
    """Return the path of the etcd on the PATH, or else of the one that the embedded platform has built."""
    if installed := shutil.which("etcd"):
        return Path(installed)
    built = sorted(Path.home().glob(".cache/holdfast/programs/kube-*"))
    assert built, "etcd is missing: apt-get install etcd-server"
    return built[0]


def create_certificate(folder: Path, name: str, authority: Path | None = None) -> Path:
    """Create and return a subfolder with tls.crt, tls.key and ca.crt. Without `authority`, it is self-signed."""
    cert_dir = folder / name
    cert_dir.mkdir()
    signer: list[str | Path] = ["-addext", "keyUsage=critical,keyCertSign"]  # strict verifiers require it of a CA
    if authority:
        signer = ["-CA", authority / "tls.crt", "-CAkey", authority / "tls.key", "-addext", "basicConstraints=CA:FALSE"]
    key_options = ["-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-subj", f"/CN={name}"]
    files = [
        "-addext",
        f"subjectAltName=DNS:{name},IP:{LOOPBACK_IP}",
        "-keyout",
        cert_dir / "tls.key",
        "-out",
        cert_dir / "tls.crt",
    ]
    subprocess.run(["openssl", "req", *key_options, *files, *signer], check=True, capture_output=True)
    shutil.copy((authority or cert_dir) / "tls.crt", cert_dir / "ca.crt")
    return cert_dir


class Cloud:
    """The cloud's running processes, which are killed when `exit_stack` closes."""

    def __init__(self, folder: Path, exit_stack: ExitStack) -> None:
        self._folder, self._exit_stack, self._numbers = folder, exit_stack, itertools.count(1)
        self.authority = create_certificate(folder, "authority")
        database, github, central, secure, self.gateway_port = (free_port() for _ in range(5))
        peers = f"--listen-peer-urls=http://{LOOPBACK_IP}:{free_port()}"
        clients = [f"--{which}-client-urls=http://{LOOPBACK_IP}:{database}" for which in ("listen", "advertise")]
        unsynced = "--unsafe-no-fsync"  # a heartbeat has one second, which a busy disk must not use up
        self._spawn(["etcd", f"--data-dir={folder}/etcd", unsynced, peers, *clients], executable=etcd())
        documents = yaml.safe_load_all((HOME / "manifests" / "settings.yaml").read_text())
        image = image_environment(HOME / "requirements.txt")
        self._environment: dict[str, str] = {}
        for document in documents:
            self._environment |= document.get("data", {})
        self._environment |= _TIMES | image
        self._environment |= {
            "PYTHONPATH": f"{image['PYTHONPATH']}:{HOME / 'app'}",
            "LISTEN_ADDRESS": LOOPBACK_IP,
            "POD_IP": LOOPBACK_IP,
            "ETCD_ENDPOINTS": f"{LOOPBACK_IP}:{database}",
            "COREDNS_ADDR": f"{LOOPBACK_IP}:{free_port()}",
            "PROW_SCHEDULER_ADDR": f"{LOOPBACK_IP}:{secure}",
            "CENTRAL_URL": f"http://{LOOPBACK_IP}:{central}",
            "GITHUB_URL": f"http://{LOOPBACK_IP}:{github}",
            "COMPOSE_ROOT": str(HOME / "images"),
            "AGENT_SECRET": base64.b64encode(b"k" * 32).decode(),
            "JWT_KEY": "j" * 32,
            "GITHUB_CLIENT_SECRET": "of the application",
        }
        self.github = self._start_program("github", "github-stub", PORT=str(github))
        cert_dir = str(create_certificate(folder, "prow-scheduler", self.authority))
        self.schedulers = [
            self._start_program(
                "scheduler", "scheduler-a", CERTIFICATES=cert_dir, PORT=str(central), SECURE_PORT=str(secure)
            ),
            self._start_program("scheduler", "scheduler-b", CERTIFICATES=cert_dir, SECURE_PORT=str(free_port())),
        ]
        self.agents = {name: self._start_server(name) for name in SERVERS}
        cert_dir = str(create_certificate(folder, "api-gateway", self.authority))
        self.gateway = self._start_program(
            "gateway", "gateway", CERTIFICATES=cert_dir, SECURE_PORT=str(self.gateway_port)
        )
        for program in (self.github, *self.schedulers, *self.agents.values(), self.gateway):
            until(program.ready)
        self.customer = self.caller("customer-anna", self.gateway_port)

    def _spawn(self, command: list[Any], **options: Any) -> None:
        """Start a background process, and kill it at the end."""
        process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **options)
        self._exit_stack.callback(process.wait)
        self._exit_stack.callback(process.kill)

    def _start_program(self, module: str, name: str, **settings: str) -> Program:
        """Start one of the cloud's programs under the host name `name`, and kill it at the end."""
        environment = self._environment | {"HOSTNAME": name, "PORT": str(free_port())} | settings
        program = Program(f"persys_cloud.{module}", self._folder, environment)
        self._exit_stack.callback(program.kill)
        return program

    def _start_server(self, name: str) -> Program:
        """Start a fake container engine and its agent, and return the agent."""
        socket = self._folder / f"{name}.sock"
        self._spawn(
            [PYTHON, HOME / "tests" / "small_engine.py", socket, LOOPBACK_IP, self._folder / name],
            env=self._environment,
        )
        return self._start_program("agent", name, ENGINE_SOCKET=str(socket))

    def caller(self, name: str, port: int | str, *, trusted: bool = True) -> httpx.Client:
        """Return an HTTPS client with a new certificate for `name`, signed by the platform's CA if `trusted`."""
        folder = self._folder / str(next(self._numbers))
        folder.mkdir()
        cert_dir = create_certificate(folder, name, self.authority if trusted else None)
        context = ssl.create_default_context(cafile=self.authority / "tls.crt")
        context.load_cert_chain(cert_dir / "tls.crt", cert_dir / "tls.key")
        return httpx.Client(base_url=f"https://{LOOPBACK_IP}:{port}", verify=context, trust_env=False, timeout=60)

    def engine(self, server: str) -> httpx.Client:
        """Return a client for a server's container engine, which bypasses the platform."""
        return httpx.Client(
            base_url="http://engine", transport=httpx.HTTPTransport(uds=f"{self._folder}/{server}.sock")
        )

    def containers(self, name: str) -> list[tuple[str, str]]:
        """Return (server, state) for each container of a workload."""
        states = []
        for server in SERVERS:
            for container in self.engine(server).get("/containers/json").json():
                if container["Labels"]["workloadId"] == name:
                    states.append((server, container["State"]))
        return states

    def order_body(self, **fields: Any) -> dict[str, Any]:
        """Return the body of a new order for a web server, with `fields` overriding the defaults."""
        return {"id": f"w-{next(self._numbers)}", "name": "test", "type": "docker-container", "image": WEB} | fields

    def order(self, **fields: Any) -> str:
        """Order a workload through the gateway, and return its id."""
        return str(
            self.customer.post("/workloads/schedule", json=self.order_body(**fields))
            .raise_for_status()
            .json()["workloadId"]
        )

    def wait_for_record(self, name: str, **fields: Any) -> Any:
        """Wait until a workload's record has these field values, and return the record."""

        def matching_record() -> Any:
            record = self.customer.get(f"/workloads/{name}").json()
            return record if fields.items() <= record.items() else None

        return until(matching_record)

    def remove(self, *names: str) -> None:
        """Delete the workloads, and wait until they are gone."""
        until(lambda: all([self.customer.delete(f"/workloads/{name}").status_code == 404 for name in names]))  # noqa: C419
