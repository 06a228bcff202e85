"""A fault: writes to a former primary after the failover, so that its timeline diverges."""

from __future__ import annotations

from dataclasses import dataclass, field

from hamcrest import equal_to

from holdfast.plugin.faults import (
    EXEC_IN_PODS,
    Cluster,
    ContainerRef,
    ExecFault,
    FaultFailed,
    FaultSpec,
    NothingToRevert,
    effects,
    wait_for_evidence,
)

_COMMAND_TIMEOUT_S = 10.0  # the server responds on its Unix socket in milliseconds
_CLIENT = "rows-of-its-own"
# Commit locally, because the replica that the server would wait for now follows the new primary.
_LOCAL_COMMIT = "PGOPTIONS=-c synchronous_commit=local"
_INSERT = f"""
INSERT INTO :table (ledger_id, client, seq, payload, checksum)
SELECT :'ledger', '{_CLIENT}', number, 'a way of its own', '' FROM generate_series(1, :number) AS number;
"""  # noqa: S608 (a constant of this file)
_COUNT = "SELECT count(*) FROM :table WHERE ledger_id = :'ledger';\n"
_IN_RECOVERY = "SELECT pg_is_in_recovery();\n"


@dataclass(slots=True)
class DatabaseDiverged(ExecFault, NothingToRevert):
    """A fault that commits rows only on a former primary, through its Unix socket. pg_rewind removes them."""

    spec = FaultSpec(
        kind="database-diverged",
        mechanism="exec (rows in holdfast's table)",
        effects=effects.MAY_CRASH_CONTAINER,
        permissions=(EXEC_IN_PODS,),
    )

    place: ContainerRef
    database: str
    table: str
    ledger: str
    rows: int
    why: str = field(default="pg_rewind removes the rows", init=False)

    @property
    def target(self) -> str:
        return f"{self.rows} rows in {self.place}"

    def precheck(self, cluster: Cluster) -> str:
        """Raise FaultFailed if the member is already a replica. Otherwise return a description of its state."""
        if self._run_psql(cluster, _IN_RECOVERY) != "f":
            raise FaultFailed(f"{self.place} is already a replica, so no diverging rows can be written to it")
        return "still acts as the primary"

    def inject(self, cluster: Cluster) -> None:
        self._run_psql(cluster, _INSERT)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the member has the inserted rows, and return a message that says so."""
        reason = f"{self.place} must have the diverging rows"
        wait_for_evidence(lambda _: self._run_psql(cluster, _COUNT), equal_to(str(self.rows)), within, reason)
        return f"{self.place} has {self.rows} diverging rows"

    def _run_psql(self, cluster: Cluster, statement: str) -> str:
        """Run a statement with psql in the member's container, and return the output. Raise FaultFailed on error."""
        options = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
        variables = [f"--set=ledger={self.ledger}", f"--set=number={self.rows}", f"--set=table={self.table}"]
        connection = ["--host=/run/postgresql", "--username=postgres", f"--dbname={self.database}"]
        result = cluster.exec(
            self.place.namespace,
            self.place.pod,
            ["env", _LOCAL_COMMIT, "psql", *options, *variables, *connection, "--file=-"],
            container=self.place.container,
            stdin=statement.encode(),
            within=_COMMAND_TIMEOUT_S,
        )
        if result.code:
            raise FaultFailed(f"{self.place}: {result.stderr.strip()}")
        return result.stdout.strip()
