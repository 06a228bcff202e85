"""On a real Redis, the write probes never evict an application's keys or fill the memory, and they clean up."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.observer import leftovers
from holdfast.observer.plan import MAX_PROBE_RUN_S
from holdfast.stores.redis.durability import store_test_value
from holdfast.stores.redis.memory import evicts_no_keys, read_memory
from holdfast.stores.redis.resp_workload import parse_info
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, PASSWORD, STORES_NAMESPACE, write
from support.tests.stores.redis_lab import LocalRedis, namespace

pytestmark = pytest.mark.servers

ONLY = ADDRESSES[0]


def crowded(servers: LocalRedis, free: int, policy: str = "allkeys-lru") -> Any:
    """A scenario over one server that has 2,000 keys of a team, and so many bytes left."""
    servers.start_replicated("appendonly yes\nenable-debug-command yes", [ONLY])
    servers.execute(ONLY, "DEBUG", "POPULATE", "2000", "team", "500")
    leave(servers, free, policy)
    return servers.scenario_in(namespace([ONLY]))


def leave(servers: LocalRedis, free: int, policy: str = "allkeys-lru") -> None:
    used = int(parse_info(servers.execute(ONLY, "INFO", "memory"))["used_memory"])
    servers.execute(ONLY, "CONFIG", "SET", "maxmemory", str(used + free), "maxmemory-policy", policy)


def keys(servers: LocalRedis) -> tuple[int, int]:
    """The team's, and holdfast's."""
    return len(servers.execute(ONLY, "KEYS", "team:*")), len(servers.execute(ONLY, "KEYS", "hf:*"))


@pytest.mark.parametrize("policy", ["allkeys-lru", "volatile-ttl", "noeviction"])
def test_no_probe_starts_if_memory_is_low(servers: LocalRedis, policy: str) -> None:
    cache = crowded(servers, 300_000, policy).installation.cache
    with raises_explained(
        Refusal, headline=r"Nothing was written.*data_loss", change=r"\[redis-memory-low\]"
    ) as refused:
        cache.write()
    assert (refused.value.exit_code, keys(servers)) == (ExitCode.UNSAFE_TARGET, (2000, 0))
    assert "redis-memory-low" in [finding.rule.code for finding in cache.findings(Deadline(10))]


def test_no_test_value_is_written_if_memory_is_low(servers: LocalRedis) -> None:
    with pytest.raises(Refusal, match="redis-memory-low"):
        store_test_value(crowded(servers, 300_000))
    assert keys(servers) == (2000, 0)


def test_the_limit_of_the_container_counts_as_well(servers: LocalRedis) -> None:
    system = crowded(servers, 10**9).installation
    resident = parse_info(servers.execute(ONLY, "INFO", "memory"))["used_memory_rss"]
    (container,) = system.cluster.objects["pods", STORES_NAMESPACE, "redis-0"]["spec"]["containers"]
    container["resources"] = {"limits": {"memory": resident}}
    with pytest.raises(Refusal, match="MB of its container's memory limit"):
        system.cache.write()


def test_the_opt_in_allows_writes_despite_low_memory(servers: LocalRedis) -> None:
    system = crowded(servers, 300_000).installation
    allowed = system.profile.allow.model_copy(update={"data_loss": {"sessions": "a test"}})
    system.profile = system.profile.model_copy(update={"allow": allowed})
    assert write(system.cache.write())[0] == "ok"


def test_the_memory_check_writes_nothing_that_would_evict_a_key(servers: LocalRedis) -> None:
    cache = crowded(servers, 300_000).installation.cache
    assert "will soon be evicted" in "".join(evicts_no_keys().complaints(read_memory(cache)))
    assert "cmdstat_set" not in servers.execute(ONLY, "INFO", "commandstats")


def test_the_probe_stops_when_other_clients_have_used_up_the_memory(servers: LocalRedis) -> None:
    traffic = crowded(servers, 10**7).installation.cache.write()
    leave(servers, 900_000)
    outcomes = [write(traffic)[0] for _ in range(110)]
    assert (outcomes.count("ok"), outcomes[-1], keys(servers)) == (100, "unsent", (2000, 100))
    with raises_explained(Unknown, headline="holdfast stopped writing"):
        traffic.settle(0.0, 1.0)


@pytest.mark.parametrize("commands", ["+@all", "+@all -del -unlink"])
def test_the_keys_are_removed_with_the_scenario(servers: LocalRedis, tmp_path: Path, commands: str) -> None:
    crowded(servers, 10**7)
    servers.execute(ONLY, "ACL", "SETUSER", "suite", "on", f">{PASSWORD}", "~hf:*", *commands.split())
    world = servers.scenario_in(namespace([ONLY]), user="suite")
    traffic = world.installation.cache.write()
    assert ([write(traffic)[0] for _ in range(5)], keys(servers)) == (["ok"] * 5, (2000, 5))
    assert not any(result.error for result in world.clean_ups.run())
    servers.execute(ONLY, "DEBUG", "SLEEP", "0.01")  # longer than the millisecond that they are left to live
    assert keys(servers) == (2000, 0)


def test_leftover_test_keys_are_distinguished_from_application_keys_with_the_same_prefix(servers: LocalRedis) -> None:
    cache = crowded(servers, 10**7).installation.cache
    servers.execute(ONLY, "DEBUG", "POPULATE", "24999", "hf")
    servers.execute(ONLY, "SET", "hf:customer-100234:invoice:202501", "theirs")
    traffic = cache.write()
    assert [write(traffic)[0] for _ in range(3)] == ["ok"] * 3
    assert (cache.remove_own_data(), keys(servers)) == ("3 keys hf:*", (2000, 25000))


@pytest.mark.parametrize("writes", [lambda world: write(world.installation.cache.write()), store_test_value])
@pytest.mark.parametrize("ending", ["clean-up", "uninstall", "expiry"])
def test_the_keys_of_a_killed_run_are_reported_until_they_are_gone(
    servers: LocalRedis, writes: Any, ending: str
) -> None:
    world = crowded(servers, 10**7)
    config_maps = world.suite.cluster.config_maps
    writes(world)
    (notice,), (key,) = leftovers.notices(config_maps, STORES_NAMESPACE), servers.execute(ONLY, "KEYS", "hf:*")
    assert key.startswith(re.search(r"left by the killed run .* begins? with (\S+)\. They expire", notice)[1])
    config_maps.ahead += 3600
    assert leftovers.notices(config_maps, STORES_NAMESPACE) == [notice], "the traffic outlives the run"
    if ending == "clean-up":
        world.clean_ups.run()
    elif ending == "uninstall":
        world.suite.run = "uninstall"
        assert world.installation.cache.remove_own_data() == "1 keys hf:*"
    else:
        config_maps.ahead += MAX_PROBE_RUN_S + 1
    assert leftovers.notices(config_maps, STORES_NAMESPACE) == []
