"""What a profile says of a Redis and its Sentinels."""

from __future__ import annotations

from pydantic import Field, field_validator, model_validator

from holdfast.profiles.section import Section
from holdfast.profiles.stores import CACHE, Server, StoreSection
from holdfast.profiles.tls import ClientTls, switched
from holdfast.profiles.values import Credential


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


class RedisSection(StoreSection):
    """A Redis or a Valkey. Without `sentinel`, `cluster` or `failover_by`, no failover is promised."""

    noun, speaks, by_pod, spread = CACHE, "resp", True, False
    companion_keys = {"sentinel": "watcher"}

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
    writes_to: str = Field("", pattern=r"^([a-z0-9][a-z0-9.-]*(:\d{1,5})?)?$")
    """the Service, also a proxy's, or <pod>.<Service>, by which programs reach the master; empty: they ask the
    Sentinels or the cluster, or else take the first `service`"""

    _are_switches = field_validator("tls", "cluster", mode="before")(switched)

    @model_validator(mode="after")
    def _has_one_way(self) -> RedisSection:
        if sum(map(bool, (self.sentinel, self.cluster, self.failover_by))) > 1:
            raise ValueError("name only one of sentinel, cluster, failover_by")
        if self.cluster and self.writes_to:
            raise ValueError("in Cluster mode programs ask the servers where a key belongs: leave out writes_to")
        if self.failover_by and not self.way_in:
            raise ValueError("name the Service that its operator points at the master (service)")
        return self

    @property
    def failover(self) -> object:
        return self.sentinel or self.failover_by or (self.cluster and self.least > max(self.cluster.shards, 1))

    @property
    def way_in(self) -> str:
        if self.writes_to or self.sentinel or self.cluster:
            return self.writes_to.partition(":")[0]
        return next(iter(self.services), "")

    @property
    def way_port(self) -> int:
        ports = self.services.get(self.way_in, frozenset({self.port}))
        return int(self.writes_to.partition(":")[2] or (self.port if self.port in ports else min(ports)))
