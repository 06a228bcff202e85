"""What a profile says of a Redis and its Sentinels."""

from __future__ import annotations

from pydantic import Field, field_validator, model_validator

from holdfast.profiles.section import Section
from holdfast.profiles.stores import CACHE, Server
from holdfast.profiles.tls import ClientTls, switched
from holdfast.profiles.values import Credential
from holdfast.profiles.ways import WaysSection

SENTINELS = "Sentinels"  # in `writes_to`: no Service can have this name


class SentinelSection(Server):
    """The Sentinels that watch a Redis and name its master. Beside each server, they have the servers' workload."""

    speaks, by_pod = "resp", True

    port: int = Field(26379, ge=0, le=65535)
    """the port of every Sentinel"""
    master: str = "mymaster"
    """the name by which the Sentinels know the master; left out, the only one that they watch will do, too"""
    quorum: int = Field(0, ge=0)
    """how many of them were agreed to be needed to call the master lost; 0: as many as they are set to"""
    password: Credential = ""
    """<secret>/<key> of the password of the Sentinels, or env:<VARIABLE>; empty: they want none"""
    user: str = ""
    """their ACL user; empty: `default`"""
    tls: ClientTls | None = None
    """TLS to the Sentinels"""

    _is_a_switch = field_validator("tls", mode="before")(switched)


class ClusterSection(Section):
    """Cluster mode; `true` will do where every shard has a replica."""

    shards: int = Field(0, ge=0)
    """the number of masters; as many as there are servers: none has a replica, and nothing fails over"""


class RedisSection(WaysSection):
    """A Redis or a Valkey. Without `sentinel`, `cluster` or `failover_by`, no failover is promised."""

    noun, speaks, by_pod, spread = CACHE, "resp", True, False
    companion_keys = {"sentinel": "watcher"}
    asked = (SENTINELS,)
    outside_keys = ("password", "user", "key_prefix", "tls")

    port: int = Field(6379, ge=0, le=65535)
    """the port of every server"""
    password: Credential = ""
    """<secret>/<key> of its password, or env:<VARIABLE> of the server's container; empty: it wants none"""
    user: str = ""
    """the ACL user; empty: `default`"""
    key_prefix: str = Field("hf:", pattern=r"^[\w:./-]{1,64}$")
    """the beginning of the suite's keys, which an ACL user must be allowed"""
    tls: ClientTls | None = None
    """TLS to the servers"""
    sentinel: SentinelSection | None = None
    """its Sentinels"""
    cluster: ClusterSection | None = None
    """Cluster mode, in which the servers fail themselves over"""
    failover_by: str = ""
    """the name of an operator that promotes a replica, and points the Service for writes at it"""
    writes_to: str | list[str] = ""
    """every way by which applications write, each of which is measured: a Service, also a proxy's, as `<name>` or
    `<name>:<port>`; <pod>.<Service>; `Sentinels`, for asking them. Empty: they ask the Sentinels or the cluster, or
    else take the first `service`"""

    _are_switches = field_validator("tls", "cluster", mode="before")(switched)

    @model_validator(mode="after")
    def _has_one_way(self) -> RedisSection:
        if sum(map(bool, (self.sentinel, self.cluster, self.failover_by))) > 1:
            raise ValueError("name only one of sentinel, cluster, failover_by")
        if self.cluster and self.writes_to:
            raise ValueError("in Cluster mode programs ask the servers where a key belongs: leave out writes_to")
        if not self.sentinel and self.way(SENTINELS) in self.ways:
            raise ValueError("writes_to names the Sentinels: say where they are (sentinel)")
        if self.failover_by and not self.way_in:
            raise ValueError("name the Service that its operator points at the master (service)")
        return self

    @property
    def unproven_recovery(self) -> str:
        """Sentinel has recovered in the set-ups and a published chart, Cluster mode only through a start script."""
        if self.cluster:
            return "Redis Cluster, whose members must find each other at new addresses"
        return f"failover by {self.failover_by}" if self.failover_by else ""

    @property
    def failover(self) -> object:
        return self.sentinel or self.failover_by or (self.cluster and self.least > max(self.cluster.shards, 1))

    @property
    def usual_way(self) -> str:
        return SENTINELS if self.sentinel else "" if self.cluster else super().usual_way

    @property
    def asks_for_master(self) -> bool:
        """Whether a writer learns the master's address from the Sentinels or the servers."""
        return not self.ways or self.way(SENTINELS) in self.ways

    @property
    def way_in(self) -> str:
        return next((way.name for way in self.ways if way.port), "")
