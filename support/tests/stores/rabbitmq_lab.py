"""Runs three real RabbitMQ nodes on loopback addresses, and builds holdfast's store for them."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx
import yaml

from holdfast.scenario.world import World
from support.tests.patience import HUNG_S
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    PASSWORD,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    address,
    certificate,
    free_port,
    wait_until,
)
from support.tests.stores.programs import from_conda
from support.tests.stores.test_one_database import build_world

ADDRESSES = [address(number) for number in range(3)]
_LOW_CPU_ERLANG_FLAGS = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -setcookie lab -start_epmd false"


class Brokers:
    """A RabbitMQ cluster with the team's user `admin`, and a user `holdfast` with only the documented permissions."""

    def __init__(self, folder: Path) -> None:
        self.folder, self._bin, self._pem = folder, from_conda("rabbitmq"), certificate(folder)
        self.port, self.tls_port, self.api, self.tls_api = (free_port() for _ in range(4))
        self._epmd, *self._peers = (free_port("127.0.0.1") for _ in range(4))
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, *numbers: int) -> None:
        """Start these nodes, and wait until they accept connections."""
        for number in numbers:
            home = self.folder / str(number)
            home.mkdir(exist_ok=True)
            (home / "plugins").write_text("[rabbitmq_management].")
            (home / "rabbitmq.conf").write_text("".join(f"{k} = {v}\n" for k, v in self._settings(number).items()))
            environment = {"NODENAME": f"mq{number}@localhost", "DIST_PORT": self._peers[number], "LOG_BASE": home}
            environment |= {"CONFIG_FILE": home / "rabbitmq.conf", "ENABLED_PLUGINS_FILE": home / "plugins"}
            environment |= {"MNESIA_BASE": home / "data", "SERVER_ADDITIONAL_ERL_ARGS": _LOW_CPU_ERLANG_FLAGS}
            variables = {f"RABBITMQ_{name}": str(value) for name, value in environment.items()}
            self._run(number, ["rabbitmq-server"], HOME=str(home), **variables)
        check = f"health/checks/port-listener/{self.tls_port}"  # the listeners start last
        for number in numbers:
            wait_until(lambda at=number: self.call("GET", check, at=at), f"node {number} serves")

    def start_epmd(self) -> None:
        """Start Erlang's port mapper, which would outlive the nodes if they started it themselves."""
        self._run(-1, ["epmd"])

    def create_user_and_queues(self) -> None:
        """Create holdfast's user, the quorum queue `orders` and the classic queue `mails`, both on the first node."""
        pattern = r"^holdfast\."
        wait_until(lambda: sum(node["running"] for node in self.call("GET", "nodes")) == 3, "they are one cluster")
        self.call("PUT", "users/holdfast", password=PASSWORD, tags="monitoring")
        self.call(
            "PUT", "permissions/%2F/holdfast", configure=pattern, write=rf"{pattern}|^amq\.default$", read=pattern
        )
        self.call("PUT", "queues/%2F/orders", durable=True, arguments={"x-queue-type": "quorum"})
        self.call("PUT", "queues/%2F/mails", durable=True)

    def signal(self, number: int, which: signal.Signals) -> None:
        """Send a signal to a node's whole process group. After SIGKILL, wait for it to exit."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.processes[number].pid, which)
        if which == signal.SIGKILL:
            self.processes.pop(number).wait()

    def call(self, method: str, path: str, at: int = 0, **body: object) -> Any:
        """Call the management API of node number `at` as the administrator, and return the JSON if there is any."""
        url, login = f"http://{ADDRESSES[at]}:{self.api}/api/{path}", ("admin", PASSWORD)
        response = httpx.request(method, url, json=body or None, auth=login, timeout=HUNG_S, trust_env=False)
        return response.raise_for_status().json() if response.content else response.raise_for_status()

    def names(self) -> set[str]:
        """Return the names of all queues."""
        return {queue["name"] for queue in self.call("GET", "queues?disable_stats=true")}

    def world(self, folder: Path, observer: Any = None, pods: int = 3, **keys: object) -> World:
        """Return the world of a scenario about this cluster. `keys` override those of the profile entry."""
        cluster, mounts = FakeStoreCluster(), [{"name": "data", "mountPath": str(self.folder)}]
        cluster.add_statefulset("mq", ADDRESSES[:pods], {})
        for pod in cluster.list("pods", STORES_NAMESPACE):
            cluster.objects["pods", STORES_NAMESPACE, pod["metadata"]["name"]]["spec"]["containers"][0][
                "volumeMounts"
            ] = mounts
        entry = {"statefulset": "mq", "replicas": pods, "service": "mq", "port": self.port, "queues": ["orders"]}
        entry |= {"management_port": self.api, "user": "holdfast", "password": "passwords/right", **keys}
        profile = {"promises": ["queue"], "cluster": {"namespace": STORES_NAMESPACE}, "rabbitmq": {"orders": entry}}
        return build_world(cluster, observer or InProcessObserver(), written(folder, yaml.safe_dump(profile)))

    def _run(self, number: int, command: list[str], **variables: str) -> None:
        """Start a process in its own process group, with these environment variables."""
        variables |= {"PATH": f"{self._bin}:{os.environ['PATH']}", "LANG": "C.UTF-8"}
        variables |= {"ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(self._epmd)}
        with (self.folder / f"{number}.log").open("ab") as log:
            self.processes[number] = subprocess.Popen(command, env=variables, stdout=log, stderr=log, process_group=0)

    def _settings(self, number: int) -> dict[str, object]:
        """Return the contents of a node's rabbitmq.conf."""
        ip, tls = ADDRESSES[number], ("ssl_options", "management.ssl")
        return {
            "listeners.tcp.1": f"{ip}:{self.port}",
            "listeners.ssl.1": f"{ip}:{self.tls_port}",
            **{f"management.{kind}.ip": ip for kind in ("tcp", "ssl")},
            "management.tcp.port": self.api,
            "management.ssl.port": self.tls_api,
            **{f"{prefix}.{file}": self._pem for prefix in tls for file in ("certfile", "keyfile", "cacertfile")},
            "distribution.listener.interface": "127.0.0.1",
            "default_user": "admin",
            "default_pass": PASSWORD,
            "collect_statistics_interval": 500,
            "cluster_formation.peer_discovery_backend": "classic_config",
            **{f"cluster_formation.classic_config.nodes.{at}": f"mq{at}@localhost" for at in range(3)},
        }


@contextlib.contextmanager
def running(folder: Path) -> Iterator[Brokers]:
    """Yield a running cluster of three nodes with its users and queues, and kill it afterwards."""
    brokers = Brokers(folder)
    try:
        brokers.start_epmd()
        brokers.start(0, 1, 2)
        brokers.create_user_and_queues()
        yield brokers
    finally:
        for number in [*brokers.processes]:
            brokers.signal(number, signal.SIGKILL)
