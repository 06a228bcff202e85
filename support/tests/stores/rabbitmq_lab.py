"""Three real RabbitMQ nodes on loopback addresses, and holdfast's store over them."""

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
from support.tests.stores.lab import PASSWORD, SPACE, Namespace, NearObserver, address, certificate, free_port, until
from support.tests.stores.programs import from_conda
from support.tests.stores.test_one_database import over

ADDRESSES = [address(number) for number in range(3)]
_QUIET = "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -setcookie lab -start_epmd false"


class Brokers:
    """The user `admin` is the team's, and `holdfast` has only the rights that the manual names."""

    def __init__(self, folder: Path) -> None:
        self.folder, self._bin, self._pem = folder, from_conda("rabbitmq"), certificate(folder)
        self.port, self.tls_port, self.api, self.tls_api = (free_port() for _ in range(4))
        self._epmd, *self._peers = (free_port("127.0.0.1") for _ in range(4))
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def start(self, *numbers: int) -> None:
        """Returns when they serve."""
        for number in numbers:
            home = self.folder / str(number)
            home.mkdir(exist_ok=True)
            (home / "plugins").write_text("[rabbitmq_management].")
            (home / "rabbitmq.conf").write_text("".join(f"{k} = {v}\n" for k, v in self._settings(number).items()))
            own = {"NODENAME": f"mq{number}@localhost", "DIST_PORT": self._peers[number], "LOG_BASE": home}
            own |= {"CONFIG_FILE": home / "rabbitmq.conf", "ENABLED_PLUGINS_FILE": home / "plugins"}
            own |= {"MNESIA_BASE": home / "data", "SERVER_ADDITIONAL_ERL_ARGS": _QUIET}
            variables = {f"RABBITMQ_{name}": str(value) for name, value in own.items()}
            self._run(number, ["rabbitmq-server"], HOME=str(home), **variables)
        check = f"health/checks/port-listener/{self.tls_port}"  # the listeners start last
        for number in numbers:
            until(lambda at=number: self.call("GET", check, at=at), f"node {number} serves")

    def start_epmd(self) -> None:
        """The nodes' port mapper, which would outlive them if they started it."""
        self._run(-1, ["epmd"])

    def furnish(self) -> None:
        """The user, the team's quorum queue `orders` and its classic queue `mails`, both led by the first node."""
        own = r"^holdfast\."
        until(lambda: sum(one["running"] for one in self.call("GET", "nodes")) == 3, "they are one cluster")
        self.call("PUT", "users/holdfast", password=PASSWORD, tags="monitoring")
        self.call("PUT", "permissions/%2F/holdfast", configure=own, write=rf"{own}|^amq\.default$", read=own)
        self.call("PUT", "queues/%2F/orders", durable=True, arguments={"x-queue-type": "quorum"})
        self.call("PUT", "queues/%2F/mails", durable=True)

    def signal(self, number: int, which: signal.Signals) -> None:
        """To the whole process group of a node."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.processes[number].pid, which)
        if which == signal.SIGKILL:
            self.processes.pop(number).wait()

    def call(self, method: str, path: str, at: int = 0, **body: object) -> Any:
        """The management API, as the team."""
        url, login = f"http://{ADDRESSES[at]}:{self.api}/api/{path}", ("admin", PASSWORD)
        answer = httpx.request(method, url, json=body or None, auth=login, timeout=HUNG_S, trust_env=False)
        return answer.raise_for_status().json() if answer.content else answer.raise_for_status()

    def names(self) -> set[str]:
        """Of all queues."""
        return {one["name"] for one in self.call("GET", "queues?disable_stats=true")}

    def world(self, folder: Path, observer: Any = None, pods: int = 3, **keys: object) -> World:
        """A scenario whose profile has these keys beside the usual ones."""
        cluster, mounts = Namespace(), [{"name": "data", "mountPath": str(self.folder)}]
        cluster.run("mq", ADDRESSES[:pods], {})
        for pod in cluster.list("pods", SPACE):
            cluster.objects["pods", SPACE, pod["metadata"]["name"]]["spec"]["containers"][0]["volumeMounts"] = mounts
        entry = {"statefulset": "mq", "replicas": pods, "service": "mq", "port": self.port, "queues": ["orders"]}
        entry |= {"management_port": self.api, "user": "holdfast", "password": "passwords/right", **keys}
        profile = {"promises": ["queue"], "cluster": {"namespace": SPACE}, "rabbitmq": {"orders": entry}}
        return over(cluster, observer or NearObserver(), written(folder, yaml.safe_dump(profile)))

    def _run(self, number: int, command: list[str], **variables: str) -> None:
        variables |= {"PATH": f"{self._bin}:{os.environ['PATH']}", "LANG": "C.UTF-8"}
        variables |= {"ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(self._epmd)}
        with (self.folder / f"{number}.log").open("ab") as log:
            self.processes[number] = subprocess.Popen(command, env=variables, stdout=log, stderr=log, process_group=0)

    def _settings(self, number: int) -> dict[str, object]:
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
    """A furnished cluster."""
    brokers = Brokers(folder)
    try:
        brokers.start_epmd()
        brokers.start(0, 1, 2)
        brokers.furnish()
        yield brokers
    finally:
        for number in [*brokers.processes]:
            brokers.signal(number, signal.SIGKILL)
