"""A Redis outside the cluster. All is read from INFO, since providers refuse CONFIG, ROLE and ACL."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.hosts import with_port
from holdfast.base.waiting import Deadline
from holdfast.failover.access import access_denied, merge_denials
from holdfast.failover.external.store import ASK_S, Identity, NoAnswer, OutsideStore
from holdfast.observer.observer import RespError, ServerUnreachable
from holdfast.observer.plan import LONGEST_S, ProbePlan, StoreProbe
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import ConnectionLimit, ReportsConnectionLimits
from holdfast.scenario.traffic import DIRECT, Traffic, new_ledger
from holdfast.scenario.traffic.spec import WritersSpec
from holdfast.stores.redis import authentication, keys, memory, rules, writer
from holdfast.stores.redis.answering import Answering, facts_of
from holdfast.stores.redis.cluster import redis_of
from holdfast.stores.redis.connections import limits_from_info
from holdfast.stores.redis.section import RedisSection
from holdfast.verdicts.ledger import StoredRow

_PROMISE = "RD-113"
_MODES = {
    "cluster": ("is in Cluster mode", "Outside the cluster only a Redis with one primary is tested: remove the entry."),
    "sentinel": ("is a Sentinel", "Name an address that always leads to the primary (key `external`)."),
}


class OutsideRedis(OutsideStore, Answering, ReportsConnectionLimits):
    """One entry with `external`."""

    entry: RedisSection

    def tell(self, *commands: Sequence[str], within: float = ASK_S) -> list[Any]:
        """Commands on one new connection. Raises NoAnswer, and RespError for a refusal."""
        host = self.address.host
        try:
            return self.ask(host, *commands, port=self.address.port, within=within)
        except ServerUnreachable as error:
            if "CERTIFICATE_VERIFY_FAILED" in error.reason:
                remedy = "Name its CA (key `tls.authority`), and as `external.host` a name that its certificate has."
                raise access_denied(self.name, str(error), remedy) from error
            raise NoAnswer(error.reason) from error

    def _info(self, within: float = ASK_S) -> dict[str, str]:
        """Raises as `identify` does."""
        try:
            facts = facts_of(self.tell(["INFO"], within=within)[0])
        except RespError as error:
            refused = authentication.denial(self.name, str(self.address), error, self.entry.user)
            raise refused or NoAnswer(str(error)) from error
        mode = "cluster" if facts.get("cluster_enabled") == "1" else facts.get("redis_mode", facts.get("server_mode"))
        if mode in _MODES:
            raise access_denied(self.name, f"{self.address} {_MODES[mode][0]}", _MODES[mode][1])
        if "role" not in facts:
            remedy = "Name an address that leads to the server itself, not to a proxy (key `external`)."
            raise access_denied(self.name, f"{self.address} does not tell its role in INFO", remedy)
        return facts

    def identify(self, within: float) -> Identity:
        """Without a term: Redis renews its replication id also when a replica attaches."""
        facts = self._info(within)
        if facts.get("loading") == "1" and facts["role"] == "master":
            raise NoAnswer("it is loading its data")
        return Identity(facts.get("run_id", "the server"), facts["role"] == "master")

    def _of_primary(self, *needed: str) -> Mapping[str, str]:
        """Its INFO. Raises Unknown when it is no primary, or hides one of these fields."""
        self.identity()  # which tells if holdfast is kept out
        if (facts := self._info())["role"] != "master":
            raise Unknown(f"{self.address} leads to no primary")
        if hidden := [name for name in needed if name not in facts]:
            raise Unknown(f"{self.address} does not tell {', '.join(hidden)} in INFO: look that up at its provider")
        return facts

    def try_out(self) -> list[str]:
        """Where test data is allowed, the account must be able to write it."""
        if not (wrong := super().try_out()) and not self.system.profile.allow.why_no_test_data(self.address.host):
            return self._refusals()
        return wrong

    def _refusals(self) -> list[str]:
        """Of the writers' commands. Nothing is written: there is no such key. Raises AccessDenied."""
        key, found, denials = self.entry.key_prefix + keys.unused_name(), [], []
        for command in (["MGET", key], ["SET", key, "", "XX"]):
            try:
                self.tell(command)
            except RespError as error:
                found.append(f"{self.address} refuses {command[0]}: {error}")
                denials.append(authentication.denial(self.name, str(self.address), error, self.entry.user))
        if any(denials):
            raise merge_denials([one for one in denials if one])
        return found

    def risks(self, deadline: Deadline) -> list[str]:
        """A replica or an append-only file will do: ElastiCache has no such file, and promotes a replica."""
        del deadline
        facts = self._of_primary()
        if any(key.removeprefix("slave").isdigit() and _is_in_sync(text) for key, text in facts.items()):
            return []
        if facts.get("aof_enabled") != "1":
            self._of_primary("connected_slaves", "aof_enabled")  # raises if the provider hides these fields
        return list(rules.detect_no_second_copy(str(self.address), facts, (_PROMISE,)))

    def memory(self) -> memory.Memory:
        """Raises Unknown where INFO hides it."""
        facts = self._of_primary("evicted_keys", "used_memory", "maxmemory", "maxmemory_policy")
        return memory.of_facts(str(self.address), facts)

    def connection_limits(self) -> Sequence[ConnectionLimit]:
        return limits_from_info(str(self.address), self._info())

    def room(self) -> Sequence[str]:
        """Also without consent to test data: a website's journeys write there, too."""
        if not self.system.profile.allow.why_no_test_data(self.address.host):
            self.identity()  # which tells if the writers would be kept out
        if "maxmemory" not in (facts := self._info()):
            attach_caveat(f"{self.address} does not tell its `maxmemory`, so the room for test data was not checked.")
        return memory.too_little_for_writers(memory.of_facts(str(self.address), facts))

    def start_writers(self) -> Traffic:
        """SET without WAIT, as programs do it, each on a new connection."""
        system, ledger, prefix = self.system, new_ledger(self.system), self.entry.key_prefix
        if problems := self.unsettled(Deadline(ASK_S)) or self._refusals():
            raise Unknown(f"{problems[0]}, so nothing was written")
        reserve = 0 if system.profile.allow.data_loss else memory.RESERVE
        place = {"host": with_port(self.address.host, self.address.port), "outside": True}
        settings = {**self.login, **place, "prefix": prefix, "reserve": reserve, "waits": False}
        probe = StoreProbe(writer.PROBE, DIRECT, system.capped(self.rate), ledger, settings)
        noted = keys.note(system, self.name, prefix)
        run = system.observer.start(ProbePlan([probe], LONGEST_S))
        spec = WritersSpec(max_rate=self.most, dense_during_fault=False)
        writers = writer.CacheWriters(run, ledger, DIRECT, members=self, specification=spec)
        remove = partial(self._remove, writers)
        run_prefix = f"{prefix}{system.run}-"
        system.clean_up("remove the keys of the writers", partial(keys.clean_up, remove, self.name, run_prefix, noted))
        return writers

    def _remove(self, traffic: Traffic) -> None:
        written = [keys.key_of(self.entry.key_prefix, traffic.ledger, one) for one in traffic.attempts(DIRECT)]
        keys.delete(self._tell_primary, written)

    def _tell_primary(self, *commands: Sequence[str], within: float = ASK_S) -> list[Any]:
        """On a connection that leads to a primary: a former one has what its successor may lack. Else Unknown."""
        role, *answers = self.tell(["INFO", "replication"], *commands, within=within)
        if facts_of(role).get("role") != "master":
            raise Unknown(f"{self.address} leads to no primary")
        return answers

    def read_back(self, traffic: Traffic) -> Iterable[StoredRow]:
        try:
            return keys.read(self._tell_primary, self.entry.key_prefix, traffic.ledger, traffic.attempts(DIRECT))
        except RespError as error:
            raise Unknown(f"{self.address} refuses to tell the keys: {error}") from error

    def remove_own_data(self) -> str:
        """A store to which nothing may be written is not searched."""
        if self.system.profile.allow.why_no_test_data(self.address.host):
            return ""
        self.identity()
        return keys.sweep(self.system, self._tell_primary, self.entry.key_prefix)


def _is_in_sync(replica: str) -> bool:
    """The second is Dragonfly's word."""
    return "state=online" in replica or "state=stable_sync" in replica


def memory_of(system: Installation) -> Sequence[memory.Memory]:
    """Of each server of the cache; outside the cluster, of the one that answers."""
    if isinstance(cache := system.cache, OutsideRedis):
        return [memory.unwritten(cache.memory())]
    return memory.read_memory(redis_of(system))
