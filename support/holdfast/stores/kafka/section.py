"""What a profile says of a Kafka and its controllers."""

from __future__ import annotations

import re
from typing import Any, Literal

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, Server, StoreSection, switched

_TOPIC = re.compile(r"(?!\.\.?$)[\w.-]{1,249}", re.ASCII)


class ControllersSection(Server):
    """KRaft controllers that are no brokers. They are asked only through the brokers."""

    speaks, by_pod, spread, keeps_data = "tcp", True, False, True


class KafkaSection(StoreSection):
    """The brokers of a Kafka in KRaft mode, which may be its controllers, too."""

    recovers_from_outage = True
    noun, by_pod, spread = "queue", True, False
    speaks, all_promises = "tcp", True
    companion_keys = {"controllers": "controller"}

    port: int = Field(9092, ge=1, le=65535)
    """the port of the applications' listener, which advertises the pods' names or addresses"""
    topics: list[str] = []
    """the team's topics, whose weakest settings the suite's own topic copies; empty: all that the account may see"""
    acks: Literal["all", "1", "0"] = "all"
    """the `acks` of the team's producers, which no broker can tell"""
    user: str = ""
    """the SASL user; empty: the listener has no SASL"""
    password: Credential = ""
    """<secret>/<key> of its password, or env:<VARIABLE> of the broker's container"""
    mechanism: Literal["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] = "PLAIN"
    """the SASL mechanism"""
    tls: ClientTls | None = None
    """TLS to the brokers"""
    prefix: str = Field("", pattern=r"^[A-Za-z0-9._-]{0,100}$")
    """what stands before `holdfast-` in the names of the suite's topic and group, where ACLs allow only a prefix"""
    controllers: ControllersSection | None = None
    """the controllers that are no brokers"""

    _is_a_switch = field_validator("tls", mode="before")(switched)

    @field_validator("acks", mode="before")
    @classmethod
    def _as_producers_write_it(cls, given: Any) -> Any:
        return "all" if str(given) == "-1" else str(given)

    @field_validator("topics")
    @classmethod
    def _are_topics(cls, named: list[str]) -> list[str]:
        if wrong := [name for name in named if not _TOPIC.fullmatch(name)]:
            raise ValueError(f"{wrong[0][:80]!r} is no topic's name, which has letters, digits, ., _ and - only")
        return list(dict.fromkeys(named))

    @model_validator(mode="after")
    def _can_sign_in(self) -> KafkaSection:
        if bool(self.user) != bool(self.password):
            raise ValueError("for SASL name both user and password; without it, neither")
        return self

    @property
    def way_in(self) -> str:
        return next(iter(self.services), "")
