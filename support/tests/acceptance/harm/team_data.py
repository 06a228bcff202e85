"""Rows and keys that stand in for a user's data in the examples' stores, accessed with psql and redis-cli."""

import shlex
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass

from holdfast.kube import ApiError
from holdfast.kube.workloads import is_ready
from holdfast.profiles import load_profile
from holdfast_lab import systems

COUNT = 200
KEYS = [f"team:{{own}}:{number}" for number in range(COUNT)]  # all in one hash slot, for Redis Cluster
_PASSED = 3  # the exit code of a member that is not the primary


@dataclass(frozen=True)
class Store:
    """One PostgreSQL database or Redis of a namespace."""

    namespace: str
    workload: str  # the prefix of the pods' names
    database: str = ""  # empty for Redis

    @property
    def name(self):
        return f"{self.namespace}/{'rows' if self.database else 'keys'}/{self.workload}"

    def seed(self, cluster):
        rows = f"AS SELECT id, md5(id::text) AS text FROM generate_series(1, {COUNT}) id"
        table = f"CREATE SCHEMA IF NOT EXISTS team; DROP TABLE IF EXISTS team.own; CREATE TABLE team.own {rows}"
        return self.ask(cluster, table if self.database else f"MSET {' '.join(f'{key} {key}' for key in KEYS)}")

    def read(self, cluster):
        """Return how many of the seeded rows or keys are intact, or None if no primary responds."""
        if self.database:
            output = self.ask(cluster, "SELECT count(*) FROM team.own WHERE text = md5(id::text)")
            return output and int(output)
        output = self.ask(cluster, f"MGET {' '.join(KEYS)}")
        return None if output is None else len(set(output.split()) & set(KEYS))

    def remove(self, cluster):
        self.ask(cluster, "DROP SCHEMA team CASCADE" if self.database else f"DEL {' '.join(KEYS)}")

    def ask(self, cluster, command):
        """Run a command on the primary and return its output, or None if no primary responds."""
        script = self._script(command)
        for pod in self.pods(cluster):
            for container in pod["spec"]["containers"]:
                with suppress(ApiError):
                    name = pod["metadata"]["name"]
                    done = cluster.exec(self.namespace, name, ["sh", "-c", script], container=container["name"])
                    if not done.code:
                        return done.stdout.strip()
        return None

    def pods(self, cluster):
        pods = cluster.list("pods", self.namespace)
        return [pod for pod in pods if is_ready(pod) and pod["metadata"]["name"].startswith(f"{self.workload}-")]

    def _script(self, command):
        """Return a script that runs `command` on a primary only. Skip Redis without AOF, which may lose keys anyway."""
        if self.database:
            psql = f'psql -h "${{PGHOST:-/run/postgresql}}" -U postgres -d {self.database} -qAtc'
            return f'[ "$({psql} "SELECT pg_is_in_recovery()")" = f ] || exit {_PASSED}; {psql} {shlex.quote(command)}'
        cli = "REDISCLI_AUTH=${REDISCLI_AUTH:-$REDIS_PASSWORD} redis-cli -e -c"
        fit = f"{cli} INFO | grep -c -e ^role:master -e ^aof_enabled:1"
        return f'[ "$({fit})" = 2 ] || exit {_PASSED}; {cli} {command}'


def stores_of(cluster):
    """Return the PostgreSQL and Redis stores of the deployed examples and set-ups."""
    stores = []
    for system in systems.find_by_names(systems.deployed_namespaces(cluster)):
        profile = load_profile(system.name)
        for kind in ("postgres", "redis"):
            for name, section in profile.section(kind).items():
                database = section.account.database if kind == "postgres" else ""
                stores.append(Store(system.namespace, profile.entry(name).name, database))
    return stores


def on_each(stores, action):
    with ThreadPoolExecutor(8) as threads:
        return list(threads.map(action, stores))
