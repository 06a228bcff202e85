"""What a profile says of a Redis and its Sentinels."""

from __future__ import annotations

from pydantic import Field

from holdfast.profiles.stores import CACHE, Server, StoreSection
from holdfast.profiles.values import SecretKeyOrEmpty


class SentinelSection(Server):
    """The Sentinels that watch a Redis and name its master."""

    speaks, by_pod = "resp", True

    port: int = Field(26379, ge=0, le=65535)
    """the port of every Sentinel"""
    master: str = "mymaster"
    """the name by which the Sentinels know the master"""
    quorum: int = Field(0, ge=0)
    """how many of them were agreed to be needed to call the master lost; 0: as many as they are set to"""
    password: SecretKeyOrEmpty = ""
    """<secret>/<key> of the password of the Sentinels; empty: they want none"""


class RedisSection(StoreSection):
    """A Redis."""

    noun, speaks, by_pod, spread = CACHE, "resp", True, False
    companion_keys = {"sentinel": "watcher"}

    port: int = Field(6379, ge=0, le=65535)
    """the port of every server"""
    password: SecretKeyOrEmpty = ""
    """<secret>/<key> of its password; empty: it wants none"""
    sentinel: SentinelSection | None = None
    """its Sentinels; without it nothing takes over, and nothing of it is promised"""

    @property
    def failover(self) -> SentinelSection | None:
        return self.sentinel
