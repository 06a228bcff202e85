"""A fault: writes to a former primary after the failover, so that its timeline diverges."""

from __future__ import annotations

from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.faults.base import NothingToRevert
from holdfast.faults.processes import ExecFault, Place
from holdfast.faults.proof import FaultFailed, seen
from holdfast.kube.client import Cluster

_COMMAND_S = 10.0  # seconds; the server answers over its own socket in milliseconds
_CLIENT = "rows-of-its-own"
# Commits locally: the replica that it would wait for follows the new primary now.
_LOCAL = "PGOPTIONS=-c synchronous_commit=local"
_INSERT = f"""
INSERT INTO :table (ledger_id, client, seq, payload, checksum)
SELECT :'ledger', '{_CLIENT}', number, 'a way of its own', '' FROM generate_series(1, :number) AS number;
"""  # noqa: S608 (a constant of this file)
_COUNT = "SELECT count(*) FROM :table WHERE ledger_id = :'ledger';\n"
_FOLLOWS = "SELECT pg_is_in_recovery();\n"


@dataclass(slots=True)
class DatabaseDiverged(ExecFault, NothingToRevert):
    """Rows committed locally on a member over its Unix socket; rewinding that member removes them."""

    place: Place
    database: str
    table: str
    ledger: str
    rows: int
    kind: str = field(default="database-diverged", init=False)
    why: str = field(default="the rows go when the member is rewound", init=False)

    @property
    def target(self) -> str:
        return f"{self.rows} rows in {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        if self._ask(cluster, _FOLLOWS) != "f":
            raise FaultFailed(f"{self.place} follows already: it cannot diverge")
        return "takes itself for the leader"

    def inject(self, cluster: Cluster) -> None:
        self._ask(cluster, _INSERT)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        reason = f"{self.place} must have rows of its own"
        seen(lambda _: self._ask(cluster, _COUNT), equal_to(str(self.rows)), within, reason)
        return f"{self.place} has {self.rows} rows of its own"

    def _ask(self, cluster: Cluster, statement: str) -> str:
        options = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
        names = [f"--set=ledger={self.ledger}", f"--set=number={self.rows}", f"--set=table={self.table}"]
        way = ["--host=/run/postgresql", "--username=postgres", f"--dbname={self.database}"]
        answer = cluster.exec(
            self.place.namespace,
            self.place.pod,
            ["env", _LOCAL, "psql", *options, *names, *way, "--file=-"],
            container=self.place.container,
            stdin=statement.encode(),
            within=_COMMAND_S,
        )
        if answer.code:
            raise FaultFailed(f"{self.place}: {answer.stderr.strip()}")
        return answer.stdout.strip()
