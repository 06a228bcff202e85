"""A Redis outside the cluster. Its state is read only from INFO, because providers block CONFIG, ROLE and ACL."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Any

from holdfast.plugin.store import (
    DIRECT,
    MAX_PROBE_RUN_S,
    ClientTls,
    Complaint,
    ConnectionLimit,
    Deadline,
    Identity,
    Installation,
    NoAnswer,
    OutsideStore,
    ProbePlan,
    ReportsConnectionLimits,
    RespError,
    ServerUnreachable,
    StoredRow,
    StoreProbe,
    Traffic,
    Unknown,
    WritersSpec,
    access_denied,
    attach_caveat,
    new_ledger,
    with_port,
)
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.connections import limits_from_info
from holdfast.stores.redis.resp_workload import RespWorkload, parse_info
from holdfast.stores.redis.section import RedisSection
lazy from holdfast.stores.redis import authentication, keys, memory, rules, writer

_QUERY_TIMEOUT_S = 5.0  # for one query on a new connection, including DNS and TLS
_DURABILITY_PROMISE = "RD-113"
# A server's mode -> the symptom and the remedy.
_UNSUPPORTED_MODES = {
    "cluster": (
        "is in Cluster mode",
        "holdfast can test an external Redis only if it has a single primary. Remove this entry from the profile.",
    ),
    "sentinel": ("is a Sentinel", "Set `external` in the profile to an address that always routes to the primary."),
}


class ExternalRedis(OutsideStore, RespWorkload, ReportsConnectionLimits):
    """A Redis outside the cluster, such as a managed service, which the profile describes with `external`."""

    entry: RedisSection

    def send_to_endpoint(self, *commands: Sequence[str], within: float = _QUERY_TIMEOUT_S) -> list[Any]:
        """Send commands over a new connection, and return their replies.

        Raise NoAnswer if the server is unreachable, RespError for an error reply, and AccessDenied if its certificate
        cannot be verified.
        """
        host = self.address.host
        try:
            return self.send_commands(host, *commands, port=self.address.port, within=within)
        except ServerUnreachable as error:
            if "CERTIFICATE_VERIFY_FAILED" in error.reason:
                raise access_denied(self.name, str(error), ClientTls.UNTRUSTED_REMEDY) from error
            raise NoAnswer(error.reason) from error

    def _read_info(self, within: float = _QUERY_TIMEOUT_S) -> dict[str, str]:
        """Run INFO and return its fields.

        Raise NoAnswer if that fails, and AccessDenied if the login is rejected or the server is of an unsupported type.
        """
        try:
            info = parse_info(self.send_to_endpoint(["INFO"], within=within)[0])
        except RespError as error:
            denial = authentication.to_access_error(self.name, str(self.address), error, self.entry.user)
            raise denial or NoAnswer(str(error)) from error
        mode = "cluster" if info.get("cluster_enabled") == "1" else info.get("redis_mode", info.get("server_mode"))
        if mode in _UNSUPPORTED_MODES:
            symptom, remedy = _UNSUPPORTED_MODES[mode]
            raise access_denied(self.name, f"{self.address} {symptom}", remedy)
        if "role" not in info:
            remedy = "Set `external` in the profile to the address of the server itself, not of a proxy."
            raise access_denied(self.name, f"{self.address} does not report its role in INFO", remedy)
        return info

    def identify(self, within: float) -> Identity:
        """Return the `run_id` of the server at the address, and whether it is a primary.

        The replication id cannot serve as an election term, because Redis also changes it when a replica attaches.
        """
        info = self._read_info(within)
        if info.get("loading") == "1" and info["role"] == "master":
            raise NoAnswer("the server is still loading its data")
        uptime_s = float(info["uptime_in_seconds"]) if "uptime_in_seconds" in info else None
        return Identity(info.get("run_id", "the server"), info["role"] == "master", uptime_s=uptime_s)

    def _read_primary_info(self, *required_fields: str) -> Mapping[str, str]:
        """Return the primary's INFO fields. Raise Unknown if the server is not a primary, or omits a required field."""
        self.identity()  # raises if holdfast is denied access
        info = self._read_info()
        if info["role"] != "master":
            raise Unknown(f"{self.address} does not route to a primary")
        if missing := ", ".join(name for name in required_fields if name not in info):
            raise Unknown(f"{self.address} does not report {missing} in INFO: check this with your provider")
        return info

    def try_out(self) -> list[str]:
        """Log in and return any problems. If the profile allows test data, also check the permission to write it."""
        problems = super().try_out()
        if problems or self.system.profile.allow.why_no_test_data(self.address.host):
            return problems
        return self._check_probe_commands()

    def _check_probe_commands(self) -> list[str]:
        """Try MGET and SET, and describe each rejection. Raise AccessDenied if a permission is missing.

        Nothing is written, because SET XX has no effect on a key that does not exist.
        """
        key = self.entry.key_prefix + keys.unused_name()
        problems: list[str] = []
        errors: list[RespError] = []
        for command in (["MGET", key], ["SET", key, "", "XX"]):
            try:
                self.send_to_endpoint(command)
            except RespError as error:
                problems.append(f"{self.address} rejects {command[0]}: {error}")
                errors.append(error)
        authentication.raise_all_denials(self.name, str(self.address), errors, self.entry.user)
        return problems

    def risks(self, deadline: Deadline) -> Sequence[Complaint]:
        """Return a finding if the server has neither a replica in sync nor a working append-only file.

        Either is enough. ElastiCache, for example, has no append-only file and promotes a replica instead.
        """
        del deadline
        info = self._read_primary_info()
        if any(key.removeprefix("slave").isdigit() and _is_in_sync(text) for key, text in info.items()):
            return []
        if info.get("aof_enabled") != "1":
            self._read_primary_info("connected_slaves", "aof_enabled")  # raises if the provider hides these fields
        return list(rules.detect_no_second_copy(str(self.address), info, (_DURABILITY_PROMISE,)))

    def memory(self) -> memory.RedisMemory:
        """Return the primary's memory statistics. Raise Unknown if INFO omits them."""
        info = self._read_primary_info("evicted_keys", "used_memory", "maxmemory", "maxmemory_policy")
        return memory.memory_from_info(str(self.address), info)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        """Return the server's `maxclients` limit with its current usage, if INFO reports it."""
        return limits_from_info(str(self.address), self._read_info())

    def space_shortages(self) -> Sequence[Complaint]:
        """Return a finding if the server has too little free memory for test data.

        This is checked even without the opt-in for test data, because a website's journeys also cause writes.
        """
        if not self.system.profile.allow.why_no_test_data(self.address.host):
            self.identity()  # raises if the write probes would be denied access
        info = self._read_info()
        if "maxmemory" not in info:
            attach_caveat(
                f"{self.address} does not report `maxmemory`: check that it has memory to spare for test data."
            )
        return memory.check_maxmemory(memory.memory_from_info(str(self.address), info))

    def start_writers(self) -> Traffic:
        """Start the write probe, and register the removal of its keys.

        Each write is a SET on a new connection. Like most applications, the probe does not WAIT for a replica.
        """
        system = self.system
        ledger = new_ledger(system)
        prefix = self.entry.key_prefix
        if problems := self.unsettled(Deadline(_QUERY_TIMEOUT_S)) or self._check_probe_commands():
            raise Unknown(f"{problems[0]}, so nothing was written")
        reserve = 0 if system.profile.may_lose_data(self.name) else memory.RESERVE_BYTES
        target = {"host": with_port(self.address.host, self.address.port), "outside": True}
        settings = {**self.login, **target, "prefix": prefix, "reserve": reserve, "waits": False}
        settings |= keys.lifetime_settings()
        probe = StoreProbe(writer.PROBE, DIRECT, system.cap_rate(self.rate), ledger, settings)
        leftover_record = keys.record_leftover_keys(system, self.name, prefix)
        run = system.observer.start(ProbePlan([probe], MAX_PROBE_RUN_S))
        spec = WritersSpec(max_rate=self.max_rate, dense_during_fault=False)
        writers = writer.CacheWriters(run, ledger, DIRECT, members=self, specification=spec)
        remove = partial(self._delete_test_keys, writers)
        run_prefix = f"{prefix}{system.run}-"
        system.clean_up(
            "remove the keys of the writers", partial(keys.clean_up, remove, self.name, run_prefix, leftover_record)
        )
        return writers

    def _delete_test_keys(self, traffic: Traffic) -> None:
        """Delete the key of every write that this traffic attempted."""
        written = keys.written_keys(self.entry.key_prefix, traffic, DIRECT)
        keys.delete(self._send_to_primary, written)

    def _send_to_primary(self, *commands: Sequence[str], within: float = _QUERY_TIMEOUT_S) -> list[Any]:
        """Send commands and return their replies. Raise Unknown if the server that replied is not a primary.

        A former primary's replies would mislead, because it may have keys that its successor lacks.
        """
        replication_info, *replies = self.send_to_endpoint(["INFO", "replication"], *commands, within=within)
        if parse_info(replication_info).get("role") != "master":
            raise Unknown(f"{self.address} does not route to a primary")
        return replies

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        """Read the scenario's test writes back from the primary. Raise Unknown if it rejects the read."""
        try:
            return keys.read(self._send_to_primary, self.entry.key_prefix, traffic.ledger, traffic.attempts(DIRECT))
        except RespError as error:
            raise Unknown(f"{self.address} rejected the request to read the test keys back: {error}") from error

    def remove_own_data(self) -> str:
        """Delete the test keys that earlier runs left behind. Return a description of them, or "" if none.

        The store is not searched unless the profile allows test data in it.
        """
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        self.identity()
        return keys.remove_leftover_keys(self.system, self._send_to_primary, self.entry.key_prefix)


def _is_in_sync(replica: str) -> bool:
    """Return whether a replica's line in INFO shows that it is in sync. Dragonfly calls that state "stable_sync"."""
    return "state=online" in replica or "state=stable_sync" in replica


def read_cache_memory(system: Installation) -> Sequence[memory.RedisMemory]:
    """Return the memory statistics of each cache server, or only of the primary if the cache is external."""
    if isinstance(cache := system.cache, ExternalRedis):
        return [memory.infer_write_error(cache.memory())]
    return memory.read_memory(redis_of(system))
