"""The suite's own table: one for each scenario, made before its fault and dropped after the recovery.

Galera stops all commits for the moment of any DDL, and a replica stops for good at a row whose table it lacks. So the
table is made only in a store that is whole, and all DDL is replicated. Each row has a key of its own that no server
generates, so that it collides with none after a failover.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from holdfast.plugin.ownership import COMMENT, NO_PROOF, NotOwned
from holdfast.plugin.store import (
    LONGEST_S,
    Leftover,
    StoredRow,
    StoreProbe,
    Unknown,
    attach_caveat,
    new_ledger,
    row_of_note,
    unsafe_target,
)
from holdfast.stores.mysql.client import ASK_S, Client, Failed, Json
from holdfast.stores.mysql.member import Member

_OWN = "holdfast"  # the only database that is ever made or dropped
_WHAT = "tables of holdfast"
# MySQL has no comment on a database, so the table carries the mark of both.
_COMMENT_WITH_DATABASE = f"{COMMENT}, in a database that holdfast created"
_MARKS = (COMMENT, _COMMENT_WITH_DATABASE)
_MAKE = """CREATE TABLE IF NOT EXISTS `{}` (
  client VARCHAR(40) NOT NULL, seq BIGINT NOT NULL, note VARCHAR(255) NOT NULL, PRIMARY KEY (client, seq)
) ENGINE = InnoDB DEFAULT CHARSET = ascii COMMENT = '{}'"""
_LISTING = """SELECT TABLE_NAME AS name, TABLE_COMMENT AS comment, TIMESTAMPDIFF(SECOND, CREATE_TIME, NOW()) AS age
  FROM information_schema.TABLES WHERE TABLE_SCHEMA = '{}'"""
_IN_USE_S = LONGEST_S + 300  # for so long a scenario may write to its table, and then read it
_ABSENT = (1049, 1146)  # no such database, no such table


class OwnTable:
    """Of one ledger."""

    def __init__(self, client: Client, members: Sequence[Member]) -> None:
        """Writes nothing. Raises AccessDenied or Refusal if it could not be made on these members without harm."""
        self._client, self.ledger, self._marks = client, new_ledger(client.store.system), 0
        self.name = "holdfast_" + re.sub("[^a-z0-9]", "_", self.ledger.lower())[-50:]
        self._galera, self._use = members[0].in_galera, f"USE `{client.database}`"
        self._with_database = not any(one.has_database for one in members)
        self._blind = any(one.may_replicate for one in members)
        for member in members:
            client.demand_right_to_write(member)
            if not member.has_database and client.database != _OWN:
                seen = f"{member.name} has no database {client.database}, so holdfast can make no table in it."
                raise unsafe_target(seen, "Nothing was written. Correct `account.database` in the profile.")
            if member.in_galera and member["wsrep_osu_method"] != "TOI":
                seen = f"{member.name} has wsrep_OSU_method = {member['wsrep_osu_method']}: the others would get rows"
                raise unsafe_target(f"{seen} without their table, and stop.", "Nothing was written. Set it to TOI.")

    def make(self, host: str, places: Callable[[], Sequence[str]]) -> None:
        """`places`: where it is to be dropped when the scenario ends. Raises Failed and NotOwned."""
        store = self._client.store
        for row in self._client.rows(host, f"{_LISTING.format(self._client.database)} AND TABLE_NAME = '{self.name}'"):
            if row["comment"] not in _MARKS:
                raise NotOwned(f"The table {self._client.database}.{self.name}", "Run the scenario again.")
        if self._blind:
            attach_caveat(
                f'The store "{store.name}" takes writes, and counts as a primary. Whether it is a replica all the '
                "same, its account may not see: that needs SLAVE MONITOR (MariaDB) or REPLICATION CLIENT."
            )
        note = Leftover(f'the store "{store.name}"', _WHAT, self.name, "`holdfast uninstall` removes them.")
        store.system.left_data.removed_by("drop the table of the writers", lambda: self._drop(places()), note)
        # Also where the database is there: a replica that is not in the profile may lack it.
        database = [f"CREATE DATABASE IF NOT EXISTS {_OWN}"] if self._client.database == _OWN else []
        table = _MAKE.format(self.name, _COMMENT_WITH_DATABASE if self._with_database else COMMENT)
        self._client.rows(host, "SET SESSION lock_wait_timeout = 5", *database, self._use, table, writes=True)

    def _drop(self, hosts: Sequence[str]) -> None:
        for host in hosts:
            self._client.ask("drop", host, 5 * ASK_S, **self._own)

    @property
    def _own(self) -> Json:
        return {"tables": [self.name], "marks": _MARKS, "with_database": self._with_database, "galera": self._galera}

    def left(self, host: str, port: int) -> Json:
        """The question by which the observer drops it when holdfast has died."""
        told = self._client.told(host, port=port, **self._own)
        return {**told, "kind": f"{__package__}.queries:drop", "within": 5 * ASK_S}

    def writer(self, name: str, rate: float, host: str, port: int, *, keeps: bool = False) -> StoreProbe:
        """A connection that is not kept goes where its Service leads now."""
        settings = self._client.told(host, port=port, table=self.name, keeps=keeps)
        return StoreProbe(f"{__package__}.probe", name, rate, self.ledger, settings)

    def mark(self, host: str) -> bool:
        """Writes a row of no client, if the table is there. A replica that has it has all that its primary had."""
        self._marks += 1
        insertion = f"INSERT INTO `{self.name}` (client, seq, note) VALUES ('', {self._marks}, '')"
        return self._ask(host, insertion, writes=True) is not None

    def has_mark(self, host: str) -> bool:
        return bool(self._ask(host, f"SELECT 1 FROM `{self.name}` WHERE client = '' AND seq = {self._marks}"))

    def rows(self, host: str, *, of_primary: bool = False) -> list[StoredRow]:
        """A server without the table has lost them all. Raises Failed."""
        query = f"SELECT client, seq, note FROM `{self.name}` WHERE client > '' ORDER BY client, seq"
        found = self._ask(host, query, writes=of_primary) or ()
        return [row_of_note(self.ledger, row["client"], row["seq"], row["note"]) for row in found]

    def _ask(self, host: str, statement: str, *, writes: bool = False) -> list[Json] | None:
        try:
            return self._client.rows(host, self._use, statement, writes=writes, galera=self._galera)
        except Failed as failed:
            if failed.code not in _ABSENT:
                raise
        return None


def remove_all(client: Client, host: str) -> str:
    """Drops the tables of all runs, and the database if holdfast created it and it is empty. Says what that was."""
    database = client.database
    found = client.rows(host, _LISTING.format(database))
    own = [row for row in found if row["comment"] in _MARKS and re.fullmatch(r"holdfast_\w+", row["name"])]
    if not client.entry.has_pods and (young := [row["name"] for row in own if (row["age"] or 0) < _IN_USE_S]):
        why = f"a run in another cluster may use it until it is {_IN_USE_S / 60:g} minutes old"
        raise Unknown(f"{database}.{young[0]} is spared: {why}")
    empty = database == _OWN and len(own) == len(found) and bool(client.rows(host, f"SHOW DATABASES LIKE '{_OWN}'"))
    with_database = empty and any(row["comment"] == _COMMENT_WITH_DATABASE for row in own)
    tables = [row["name"] for row in own]
    removed = [f"the table {database}.{name}" for name in tables]
    if tables:
        answer = client.ask("drop", host, 5 * ASK_S, tables=tables, marks=_MARKS, with_database=with_database)
        if answer.get("database_dropped"):
            removed.append(f"the database {_OWN}")
    if empty and not with_database:
        client.store.system.left_data.spare(f"the database {_OWN}", f"{NO_PROOF}. Drop it if it is not yours")
    client.store.system.left_data.swept(_WHAT, 0.0)
    return ", ".join(removed)
