"""Real MariaDB and MySQL servers on loopback addresses, each with the host name of a pod."""

from __future__ import annotations

import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pymysql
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
    free_port,
    wait_until,
)
from support.tests.stores.programs import from_conda, from_debian
from support.tests.stores.test_one_database import build_world

HOSTS = [address(number) for number in range(3)]
_BASE_OPTIONS = ["--innodb-buffer-pool-size=16M", "--skip-name-resolve", "--user=root"]


class PatientObserver(InProcessObserver):
    """An observer with long timeouts, so that a busy host does not look like an outage."""

    patience = HUNG_S

    def _ask(self, question: dict[str, Any], within: float, node: str | None) -> dict[str, Any]:
        question["hosts"] = [self._resolved(host) for host in question.get("hosts", ())]
        return super()._ask(question, max(within, self.patience), node)


class MysqlLab:
    """Real servers as the StatefulSet `orders`. Its Service selects the first pod until `cluster.serve` changes it."""

    def __init__(self, folder: Path, size: int, *, mysql: bool) -> None:
        self.folder, self.hosts, self.port, self._mysql = folder, HOSTS[:size], free_port(), mysql
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self._options: dict[int, Sequence[str]] = {}
        self._program = str(from_conda("mysql") / "mysqld" if mysql else from_debian("mariadbd"))
        init_options = ["--no-defaults", f"--datadir={folder}/0", *_BASE_OPTIONS]
        if mysql:
            command = [self._program, *init_options, "--initialize-insecure"]
        else:
            mariadb_options = [
                "--auth-root-authentication-method=normal",
                "--skip-test-db",
                "--innodb-log-file-size=8M",
            ]
            command = [str(from_debian("mariadb-install-db")), *init_options, *mariadb_options]
        subprocess.run(["unshare", "-r", *command], check=True, capture_output=True)
        for member in range(1, size):
            shutil.copytree(folder / "0", folder / str(member), ignore=shutil.ignore_patterns("auto.cnf"))
        self.cluster = FakeStoreCluster()
        self.cluster.add_statefulset("orders", self.hosts, {})
        for pod in self.cluster.list("pods", STORES_NAMESPACE):
            pod["spec"]["containers"][0]["volumeMounts"][0]["mountPath"] = str(folder)
            self.cluster.put("pods", pod, STORES_NAMESPACE)
        self.cluster.add_endpoints("orders", "orders-0", port=self.port)

    def start(self, member: int, *options: str) -> None:
        """Start a server and wait until it responds. Without options, reuse those of its last start."""
        self._options[member] = options or self._options.get(member, ())
        pod = self.cluster.get("pods", f"orders-{member}", STORES_NAMESPACE)
        pod["spec"]["containers"][0]["args"] = list(self._options[member])
        self.cluster.put("pods", pod, STORES_NAMESPACE)
        flavor_options = (
            ["--mysqlx=OFF"] if self._mysql else ["--innodb-log-file-size=8M", "--aria-pagecache-buffer-size=2M"]
        )
        identity = [f"--bind-address={self.hosts[member]}", f"--port={self.port}", f"--server-id={member + 1}"]
        files = [f"--{name}={self.folder}/{member}{suffix}" for name, suffix in _FILES.items()]
        set_hostname = ["unshare", "-ru", "sh", "-c", f'hostname orders-{member} && exec "$@"', "sh"]
        command = [
            *set_hostname,
            self._program,
            "--no-defaults",
            *files,
            *identity,
            *_BASE_OPTIONS,
            *flavor_options,
            *self._options[member],
        ]
        self.processes[member] = subprocess.Popen(command, stderr=subprocess.DEVNULL)
        wait_until(lambda: self.do("SELECT 1", member=member), f"orders-{member} answers")

    def kill(self, member: int) -> None:
        process = self.processes.pop(member)
        process.kill()
        process.wait()

    @contextmanager
    def frozen(self, member: int) -> Iterator[None]:
        """Pause a server with SIGSTOP for the duration of the block."""
        self.processes[member].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.processes[member].send_signal(signal.SIGCONT)

    def do(self, *statements: str, member: int = 0) -> Any:
        """Run SQL statements as root, and return the rows of the last one."""
        socket_path = f"{self.folder}/{member}.sock"
        with closing(pymysql.connect(unix_socket=socket_path, user="root", autocommit=True, ssl_disabled=True)) as root:
            cursor = root.cursor()
            for statement in statements:
                cursor.execute(statement)
            return cursor.fetchall()

    @contextmanager
    def set(self, member: int = 0, **values: object) -> Iterator[None]:
        """Set global variables for the duration of the block."""
        before = self.do(f"SELECT {', '.join(f'@@GLOBAL.{name}' for name in values)}", member=member)[0]
        self.do(*(f"SET GLOBAL {name} = {value!r}" for name, value in values.items()), member=member)
        try:
            yield
        finally:
            self.do(*(f"SET GLOBAL {name} = {old!r}" for name, old in zip(values, before, strict=True)), member=member)

    def account(self, user: str, *grants: str) -> None:
        """Create a user with these grants on the first server."""
        self.do(f"CREATE USER {user} IDENTIFIED BY '{PASSWORD}'", *(f"GRANT {grant} TO {user}" for grant in grants))

    def leftovers(self, member: int = 0) -> list[str]:
        """Return the names of the tables that start with "holdfast"."""
        tables = "SELECT TABLE_NAME FROM information_schema.TABLES WHERE TABLE_NAME LIKE 'holdfast%'"
        return [row[0] for row in self.do(tables, member=member)]

    def scenario(self, account: dict[str, str] | None = None, **entry: Any) -> World:
        """Return the world of a scenario about these servers. The arguments override keys of the profile entry."""
        in_cluster = {"statefulset": "orders", "replicas": len(self.hosts), "service": "orders", "port": self.port}
        defaults = {
            **({} if "external" in entry else in_cluster),
            "account": {"secret": "passwords/right", **(account or {})},
        }
        profile = {
            "promises": ["database"],
            "cluster": {"namespace": STORES_NAMESPACE},
            "mysql": {"orders": defaults | entry},
        }
        profile["allow"] = {
            "test_data": {entry["external"]["host"]: "It is a test's own."} if "external" in entry else {}
        }
        world = build_world(
            self.cluster, PatientObserver(self.cluster.services), written(self.folder, yaml.safe_dump(profile))
        )
        world.installation.subject = "orders"
        return world

    def store(self, account: dict[str, str] | None = None, **entry: Any) -> Any:
        """Return the MySQL store of a new scenario. The arguments override keys of the profile entry."""
        return self.scenario(account, **entry).installation.database


_FILES = {"datadir": "", "socket": ".sock", "log-error": ".log", "pid-file": ".pid"}
TEST_TABLE_GRANT = "CREATE, DROP, INSERT, SELECT ON holdfast.*"


@contextmanager
def servers(size: int, *, mysql: bool = False) -> Iterator[MysqlLab]:
    """Initialise the data directories of `size` servers without starting them. Afterwards, kill those that run."""
    with tempfile.TemporaryDirectory(prefix="mysql") as folder:  # short, for the sockets
        lab = MysqlLab(Path(folder), size, mysql=mysql)
        try:
            yield lab
        finally:
            for member in list(lab.processes):
                lab.kill(member)
