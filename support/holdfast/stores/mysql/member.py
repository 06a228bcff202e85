"""What one MySQL or MariaDB server reports about itself and about holdfast's account."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

_GRANT = re.compile(r"(GRANT|REVOKE) (.+) ON [`\"]?(.+?)[`\"]?\.\*( FROM .*)?")
_WILDCARDS = {"%": ".*", "_": "."}
_ALL = "ALL PRIVILEGES"


@dataclass(frozen=True, slots=True)
class MysqlMember:
    """A snapshot of one server's state. `channels` and `group` are None if the account may not read them."""

    name: str
    values: Mapping[str, str]  # global variables, status and the account's limits, by lowercase name
    grants: Sequence[str]
    has_database: bool
    channels: Sequence[Mapping[str, Any]] | None  # replication channels, one for each source
    group: Sequence[Mapping[str, Any]] | None  # the members of Group Replication, as this one sees them

    def __getitem__(self, name: str) -> str:
        """Return a server variable or status value, or an empty string if the server has none of this name."""
        return self.values.get(name, "")

    @property
    def server(self) -> str:
        """The server's "<hostname>:<port>", by which the writer records who confirmed a write."""
        return f"{self['hostname']}:{self['port']}"

    @property
    def in_galera(self) -> bool:
        """Whether the server is a member of a Galera cluster."""
        return self["wsrep_provider"] not in ("", "none") and self["wsrep_on"] != "OFF"

    @property
    def in_group(self) -> bool:
        """Whether the server is configured for Group Replication."""
        return bool(self["group_replication_group_name"])

    @property
    def writable(self) -> bool:
        """Whether both `read_only` and `innodb_read_only` are off."""
        return self["read_only"] == "OFF" and self["innodb_read_only"] != "ON"

    @property
    def replicates(self) -> bool:
        """Whether a replication thread is running. MariaDB reports this even to an account without privileges."""
        running = (channel["io"] != "No" or channel["sql"] != "No" for channel in self.channels or ())
        return any(running) or self["slaves_running"] not in ("", "0")

    @property
    def may_replicate(self) -> bool:
        """Whether the server could be a replica although the account cannot see its replication status.

        A MariaDB with an empty `gtid_slave_pos` has never been a replica.
        """
        return self.channels is None and self.values.get("gtid_slave_pos") != ""

    @property
    def group_state(self) -> str:
        """The member's Group Replication state, such as "ONLINE", or "without a majority" if it has no quorum."""
        states = [peer["state"] for peer in self.group or ()]
        state = next((str(peer["state"]) for peer in self.group or () if peer["own"]), "OFFLINE")
        return "without a majority" if state == "ONLINE" and 2 * states.count("UNREACHABLE") >= len(states) else state

    def galera_option(self, name: str) -> str:
        """Return one option of `wsrep_provider_options` in lowercase, or an empty string if it is not set."""
        match = re.search(rf"(?:^|;)\s*{re.escape(name)} = ([^;]*)", self["wsrep_provider_options"])
        return match[1].lower() if match else ""

    def semi_sync_setting(self, suffix: str) -> tuple[str, str]:
        """Return the name and value of `rpl_semi_sync_master_<suffix>`, or of its new name since MySQL 8.0.26."""
        old_name = f"rpl_semi_sync_master_{suffix}"
        new_name = f"rpl_semi_sync_source_{suffix}".replace("slave", "replica")
        default_name = old_name if "MariaDB" in self["version"] else new_name
        name = next((candidate for candidate in (old_name, new_name) if candidate in self.values), default_name)
        return name, self[name]

    def privileges(self, database: str = "") -> set[str]:
        """Return the account's global privileges and those on `database`, including those of its active roles."""
        by_verb: dict[str, set[str]] = {"GRANT": set(), "REVOKE": set()}
        for grant in self.grants:
            match = _GRANT.fullmatch(grant)
            if not match:
                continue
            verb, privileges, like_pattern, _ = match.groups()
            regex = re.sub(r"\\?.", lambda token: _WILDCARDS.get(token[0], re.escape(token[0][-1])), like_pattern)
            if like_pattern == "*" or (database and re.fullmatch(regex, database)):
                by_verb[verb] |= {privilege.strip() for privilege in privileges.split(",")}
        return by_verb["GRANT"] - by_verb["REVOKE"]

    def missing_privileges(self, database: str, needed: Sequence[str]) -> list[str]:
        """Return the `needed` privileges that the account does not have on `database`."""
        held = self.privileges(database)
        return [] if _ALL in held else [privilege for privilege in needed if privilege not in held]

    @property
    def read_only_bypass_privileges(self) -> list[str]:
        """The account's privileges that let it write even when `read_only` is on."""
        return sorted(self.privileges() & {_ALL, "SUPER", "READ_ONLY ADMIN", "CONNECTION_ADMIN"})
