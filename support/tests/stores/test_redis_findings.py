"""If a real Redis differs from its manifests, the riskier setting counts, and every caller gets the same findings."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Broken, Refusal
from holdfast.base.waiting import Deadline
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.node_agent.effects import PodsCutOff, bidirectional_rules
from holdfast.findings.finding import Stops
from holdfast.kube.errors import Forbidden
from holdfast.kube.execution import ExecResult
from holdfast.scenario.guards import safety
from holdfast.stores.common import health_checks
from holdfast.stores.redis import rules
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.stores.lab import ADDRESSES, STORES_NAMESPACE, FakeStoreCluster, wait_until
from support.tests.stores.redis_lab import AUTH_CONFIG, LocalRedis, namespace

pytestmark = pytest.mark.servers

ONLY = ADDRESSES[0]
DIRECT = {"command": ["redis-server", "/conf/redis.conf"]}
OVERRIDING = 'exec redis-server /conf/r.conf --appendonly no --save ""'
SCRIPT = {"command": ["sh", "-c", "exec redis-server /conf/redis.conf"]}


def declare(cluster: FakeStoreCluster, container: dict[str, Any], files: dict[str, str] | None) -> None:
    """Gives the template a command and a mounted ConfigMap; without files, a Secret."""
    spec = cluster.objects["statefulsets", STORES_NAMESPACE, "redis"]["spec"]["template"]["spec"]
    spec["containers"] = [{"name": "redis", **container, "volumeMounts": [{"name": "conf", "mountPath": "/conf"}]}]
    source = {"secret": {"secretName": "conf"}} if files is None else {"configMap": {"name": "conf"}}
    spec["volumes"] = [{"name": "conf", **source}]
    cluster.put("configmaps", {"metadata": {"name": "conf"}, "data": files or {}}, STORES_NAMESPACE)


def alone(servers: LocalRedis, container: dict[str, Any], files: dict[str, str] | None, *, later: bool) -> Any:
    """A server that appends: from its start, or `later`, by CONFIG SET."""
    servers.start_replicated("" if later else "appendonly yes", [ONLY])
    if later:
        servers.execute(ONLY, "CONFIG", "SET", "appendonly", "yes")
        wait_until(lambda: "aof_last_rewrite_time_sec:-1" not in servers.execute(ONLY, "INFO"), "the file is written")
    cluster = namespace([ONLY])
    declare(cluster, container, files)
    cluster.answer = lambda _, command: ExecResult(Path(command[1]).read_text() if command[0] == "cat" else "", "", 0)
    return servers.scenario_in(cluster)


def codes(world: Any, only: Stops | None = Stops.PRIMARY) -> list[str]:
    return [finding.rule.code for finding in world.installation.cache.findings(Deadline(10), only)]


@pytest.mark.parametrize(
    ("container", "files", "later"),
    [
        (DIRECT, {"redis.conf": "save 900 1\nsave 300 10"}, True),  # as an operator writes it
        (DIRECT, {"redis.conf": "port 6379"}, False),  # the line was taken out since the start
        (DIRECT, {"redis.conf": "appendonly yes\ninclude /conf/more", "more": "APPENDONLY no"}, False),
        ({"command": ["redis-server", "/conf/redis.conf", "--appendonly no"]}, {"redis.conf": "appendonly yes"}, True),
        ({"command": ["sh", "-c", "redis-server /conf/r.conf --appendonly no"]}, {"r.conf": "appendonly yes"}, True),
        ({"command": ["sh", "-c", f'{OVERRIDING} - < <(echo "user $USER")']}, {"r.conf": "appendonly yes"}, True),
        ({"command": ["sh", "-c", f'{OVERRIDING} --requirepass "$WORD"']}, {"r.conf": "appendonly yes"}, True),
        (SCRIPT, {"redis.conf": "appendonly no"}, False),
        (SCRIPT, {"redis.conf": "save 900 1"}, True),
        (SCRIPT, {"redis.conf": "save 900 1", "hook.sh": "redis-cli config set appendonly yes"}, True),
        (DIRECT, None, True),  # the file is read in the container
    ],
)
def test_a_server_that_would_restart_without_aof_fails_the_check_and_is_not_crashed(
    servers: LocalRedis, container: dict[str, Any], files: dict[str, str] | None, later: bool
) -> None:
    world = alone(servers, container, files, later=later)
    assert codes(world) == ["redis-aof-off-at-start"]
    with raises_explained(Broken, finding="redis-aof-off-at-start", change=r"\[redis-aof-off-at-start\]"):
        health_checks.require_safe_settings(world, world.installation.cache)
    with pytest.raises(Refusal, match="starts without it"):
        health_checks.reject_data_loss_risk(world, world.installation.cache)


@pytest.mark.parametrize(
    ("container", "files", "later"),
    [
        (DIRECT, {"redis.conf": "appendonly yes", "unused.conf": "appendonly no"}, True),
        (DIRECT, {"redis.conf": "appendonly no\ninclude /secret/more.conf"}, False),
        (SCRIPT, {"redis.conf": "save 900 1"}, False),  # it has started with the file, so something unseen says so
        (SCRIPT, {"master.conf": "appendonly yes", "replica.conf": "appendonly no"}, False),
        ({"command": ["redis-server", "--appendonly", "$(AOF)"], "env": [{"name": "AOF", "value": "yes"}]}, {}, True),
        ({"args": ["valkey-server"], "env": [{"name": "VALKEY_EXTRA_FLAGS", "value": "--appendonly yes"}]}, {}, False),
        ({"command": ["sh", "-c", "redis-server --appendonly no $MORE"]}, {"r.conf": "appendonly yes"}, False),
        (DIRECT, None, False),
        (SCRIPT, {"master.conf": "appendonly yes", "redis.conf": "appendonly no"}, True),
        ({"command": ["sh", "-c", "redis-server /conf/r.conf --appendonly $AOF"]}, {"r.conf": "appendonly no"}, True),
    ],
)
def test_a_guess_from_the_manifests_does_not_fail_the_check(
    servers: LocalRedis, container: dict[str, Any], files: dict[str, str] | None, later: bool
) -> None:
    assert codes(alone(servers, container, files, later=later)) == []


@pytest.mark.parametrize(("image", "found"), [("mirror.example/library/redis:7", 1), ("team/cache:1", 0)])
def test_the_stock_image_without_arguments_starts_without_aof(servers: LocalRedis, image: str, found: int) -> None:
    world = alone(servers, {"image": image}, {}, later=True)
    cache, ask = world.installation.cache, world.installation.cache.send_to_server
    cache.send_to_server = lambda *arguments: [
        re.sub("config_file:.*", "config_file:", reply) if isinstance(reply, str) else reply
        for reply in ask(*arguments)
    ]
    assert codes(world) == ["redis-aof-off-at-start"] * found


def test_a_secret_that_is_mounted_over_the_file_hides_the_config_map(servers: LocalRedis) -> None:
    world = alone(servers, DIRECT, {"redis.conf": "port 6379"}, later=False)
    spec = world.installation.cluster.objects["statefulsets", STORES_NAMESPACE, "redis"]["spec"]["template"]["spec"]
    spec["volumes"] += [{"name": "own", "secret": {"secretName": "own"}}, {"name": "x", "projected": {"sources": None}}]
    own = {"name": "own", "mountPath": "/conf/redis.conf", "subPath": "redis.conf"}
    spec["containers"][0]["volumeMounts"] += [own, {"name": "x", "mountPath": "/x"}]
    assert codes(world) == []


def test_live_settings_are_used_if_config_maps_cannot_be_listed(servers: LocalRedis) -> None:
    world = alone(servers, DIRECT, {"redis.conf": "port 6379"}, later=True)
    cluster, allowed = world.installation.cluster, world.installation.cluster.list

    def listing(kind: str, *more: Any, **named: Any) -> Any:
        if kind in ("configmaps", "poddisruptionbudgets"):
            raise Forbidden(403, "Forbidden", kind)
        return allowed(kind, *more, **named)

    cluster.list = listing
    assert codes(world) == ["redis-aof-off-at-start"]


def test_a_restart_that_would_evict_keys_counts_as_data_loss(servers: LocalRedis) -> None:
    file = "appendonly yes\nmaxmemory 500kb\nmaxmemory-policy allkeys-lru"
    assert codes(alone(servers, DIRECT, {"redis.conf": file}, later=False)) == ["redis-evicts-at-start"]


def test_a_host_path_volume_does_not_survive_the_deletion_of_every_pod(servers: LocalRedis) -> None:
    world = alone(servers, DIRECT, {"redis.conf": "appendonly yes"}, later=False)
    assert codes(world, Stops.OUTAGE) == []
    spec = world.installation.cluster.objects["pods", STORES_NAMESPACE, "redis-0"]["spec"]
    spec["volumes"] = [{"name": "data", "hostPath": {"path": "/srv/redis"}}]
    assert (codes(world), codes(world, Stops.OUTAGE)) == ([], ["data-not-on-volume"])


def test_a_pvc_that_is_mounted_elsewhere_does_not_protect_the_aof(servers: LocalRedis) -> None:
    world = alone(servers, DIRECT, {"redis.conf": "appendonly yes"}, later=False)
    (container,) = world.installation.cluster.objects["pods", STORES_NAMESPACE, "redis-0"]["spec"]["containers"]
    container["volumeMounts"][0]["mountPath"] = "/elsewhere"
    assert codes(world) == ["redis-aof-not-on-volume"]


def watched(servers: LocalRedis, settings: str, *tags: str) -> Any:
    servers.start_replicated(settings)
    servers.start_sentinels()
    world = servers.scenario()
    world.tags = frozenset(tags)
    wait_until(lambda: world.installation.cache.primary_name() == "redis-0", "the Sentinels name the master")
    return world


def cut(pod: str, *clients: str) -> PodsCutOff:
    return PodsCutOff(
        fake(),
        STORES_NAMESPACE,
        [pod],
        60,
        "cut off",
        [*bidirectional_rules(0, addresses=list(clients)), *bidirectional_rules(1)],
    )


def harmless(world: Any, fault: Any) -> None:
    safety.require_safe_fault(world, fault, [], "nothing was stopped")


@pytest.mark.parametrize(
    "settings",
    [
        "",
        "min-replicas-to-write 1\nmin-replicas-max-lag 0",
        "min-replicas-to-write 1\nmin-replicas-max-lag 600",
        'rename-command CONFIG ""',
    ],
)
def test_a_master_that_needs_no_replica_breaks_the_promise_before_any_partition(
    servers: LocalRedis, settings: str
) -> None:
    world = watched(servers, f"appendonly yes\n{settings}", "RD-110")
    with raises_explained(Broken, headline="would be lost.*nothing.*stopped", observation="without any replica"):
        harmless(world, cut("redis-0", "10.0.0.9"))
    for other in (PodsKilled(STORES_NAMESPACE, ["redis-0"]), cut("redis-1", "10.0.0.9"), cut("redis-0")):
        harmless(world, other)
    health_checks.require_safe_settings(world, world.installation.cache)  # the smoke test stays green


@pytest.mark.parametrize("more", ["", 'rename-command CONFIG ""'])
def test_a_master_that_needs_a_replica_may_be_cut_off(servers: LocalRedis, more: str) -> None:
    world = watched(servers, f"appendonly yes\nmin-replicas-to-write 1\n{more}", "RD-110")
    assert codes(world, Stops.PARTITION) == []


def test_min_replicas_to_write_does_not_count_if_a_restart_would_reset_it(servers: LocalRedis) -> None:
    world = watched(servers, "appendonly yes\nmin-replicas-to-write 1", "RD-110")
    declare(world.installation.cluster, DIRECT, {"redis.conf": "appendonly yes"})
    assert codes(world, Stops.PARTITION) == ["redis-writes-without-replica"]


def test_a_fault_that_is_aimed_at_something_else_spares_a_primary_at_risk(servers: LocalRedis) -> None:
    world = watched(servers, "", "WB-113")
    drain = fake(
        kind="node-drained", namespace=STORES_NAMESPACE, pods=["redis-0"], node_name="one", seconds=60, target="one"
    )
    with raises_explained(Refusal, headline=r"data_loss", change="redis-no-aof"):
        harmless(world, drain)
    drain.pods = ["redis-1"]
    harmless(world, drain)
    system = world.installation
    system.profile = system.profile.model_copy(update={"allow": fake(data_loss={system.cache.name: "a test"})})
    harmless(world, cut("redis-0", "10.0.0.9"))


def test_the_fix_for_a_missing_append_only_file_keeps_the_keys(servers: LocalRedis) -> None:
    command, awaited, setting = re.findall(r"`([^`]+)`", rules.NO_AOF.fix)
    servers.start_replicated("save 900 1", [ONLY])
    servers.execute(ONLY, "SET", "team", "kept")
    servers.execute(ONLY, *command.split())
    wait_until(lambda: awaited in servers.execute(ONLY, "INFO"), "the file is written")
    servers.kill(0)
    (home,) = servers.folder.glob(f"{ONLY}-*")
    servers.folder = home  # the next server gets a folder of its own, and is pointed at the first one's data
    servers.start(ONLY, servers.port, f"{AUTH_CONFIG}{setting}\nlogfile {home}/{home.name}/log\ndir {home}")
    assert servers.execute(ONLY, "GET", "team") == "kept"
