"""The profile's sections for a Redis and its Sentinels."""

from __future__ import annotations

import re

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, EndpointsSection, Section, Server, section_from_boolean

CACHE = "cache"  # what features call a Redis

SENTINELS = "Sentinels"  # a keyword in `writes_to`; it is not a valid Service name, so it cannot clash with one


class SentinelSection(Server):
    """The Sentinels that monitor a Redis. If they run in the servers' pods, give the servers' workload here too."""

    speaks = "resp"
    by_pod = True

    port: int = Field(26379, ge=0, le=65535)
    """the port of every Sentinel"""
    master: str = "mymaster"
    """the name under which the Sentinels monitor the master. You can omit it if they monitor only one"""
    quorum: int = Field(0, ge=0)
    """the expected quorum: how many Sentinels must agree that the master is down. By default, any value is accepted"""
    password: Credential = ""
    """the Sentinels' password, as <secret>/<key> or env:<VARIABLE>, if they require one"""
    user: str = ""
    """the ACL user for the Sentinels, if it is not `default`"""
    tls: ClientTls | None = None
    """TLS settings for connections to the Sentinels"""

    _accept_boolean = field_validator("tls", mode="before")(section_from_boolean)


class ClusterSection(Section):
    """Settings for Redis Cluster. `cluster: true` is enough if every shard has a replica."""

    shards: int = Field(0, ge=0)
    """the number of masters. If it equals the number of servers, there are no replicas and no failover"""


class RedisSection(EndpointsSection):
    """A Redis or a Valkey. Without `sentinel`, `cluster` or `failover_by`, no failover is promised."""

    noun = CACHE
    speaks = "resp"
    by_pod = True
    spread = False
    companion_keys = {"sentinel": "sentinel"}
    asked = (SENTINELS,)
    outside_keys = ("password", "user", "key_prefix", "tls")

    port: int = Field(6379, ge=0, le=65535)
    """the port of every server"""
    password: Credential = ""
    """the password, as <secret>/<key> or as env:<VARIABLE> of the server's container, if one is required"""
    user: str = ""
    """the ACL user, if it is not `default`"""
    # Compiled, so that pydantic uses `re`. Its own engine is slow to compile a counted \w.
    key_prefix: str = Field("hf:", pattern=re.compile(r"^[\w:./-]{1,64}\z"))
    """the prefix of holdfast's test keys. The ACL user must have access to it"""
    tls: ClientTls | None = None
    """TLS settings for connections to the servers"""
    sentinel: SentinelSection | None = None
    """the Sentinels that monitor this Redis"""
    cluster: ClusterSection | None = None
    """Cluster mode, in which the servers handle failover themselves"""
    failover_by: str = ""
    """the name of an operator that promotes a replica, and points the Service for writes at it"""
    writes_to: str | list[str] = ""
    """the endpoints that applications write to. holdfast measures each one. Write a Service, also that of a proxy, as
    `<name>` or `<name>:<port>`, one pod as <pod>.<Service>, or `Sentinels` to look the master up there. By default,
    holdfast asks the Sentinels or the cluster for the master, or else uses the first `service`"""

    _accept_booleans = field_validator("tls", "cluster", mode="before")(section_from_boolean)

    @model_validator(mode="after")
    def _validate_failover_settings(self) -> RedisSection:
        """Reject an entry with several failover mechanisms, or with write endpoints that do not suit its mechanism."""
        if sum(map(bool, (self.sentinel, self.cluster, self.failover_by))) > 1:
            raise ValueError("set only one of sentinel, cluster, failover_by")
        if self.cluster and self.writes_to:
            raise ValueError("remove writes_to: in Cluster mode, clients ask the servers which of them owns a key")
        if not self.sentinel and self.parse_endpoint(SENTINELS) in self.write_endpoints:
            raise ValueError("writes_to includes Sentinels, so add a `sentinel` section that says where they run")
        if self.failover_by and not self.client_service:
            raise ValueError("with failover_by, set `service` to the Service that the operator points at the master")
        return self

    @property
    def unproven_recovery(self) -> str:
        """The failover mechanism, if it is not known to recover from the loss of all pods, or else an empty string.

        Sentinel has recovered in the example setups and in a published chart. Cluster mode has done so only with the
        help of a startup script.
        """
        if self.cluster:
            return "Redis Cluster, whose members must find each other at new addresses"
        return f"failover by {self.failover_by}" if self.failover_by else ""

    @property
    def failover(self) -> object:
        """A truthy value if failover is automatic: by Sentinel, by an operator, or in Cluster mode with replicas."""
        return self.sentinel or self.failover_by or (self.cluster and self.min_pods > max(self.cluster.shards, 1))

    @property
    def is_reached_by_pod_ip(self) -> bool:
        """Whether the write probes know only the current pod's address. In Cluster mode, they look the master up."""
        return self.has_pods and not (self.cluster or self.sentinel or self.client_service)

    @property
    def default_endpoint(self) -> str:
        """The write endpoint that applies if `writes_to` is not set. It is empty in Cluster mode."""
        if self.sentinel:
            return SENTINELS
        if self.cluster:
            return ""
        return super().default_endpoint

    @property
    def looks_up_master(self) -> bool:
        """Whether a write probe looks the master's address up from the Sentinels or the servers."""
        return not self.write_endpoints or self.parse_endpoint(SENTINELS) in self.write_endpoints

    @property
    def client_service(self) -> str:
        """The name of the first write endpoint that is a Service or pod, or an empty string if there is none."""
        return next((endpoint.name for endpoint in self.write_endpoints if endpoint.port), "")
