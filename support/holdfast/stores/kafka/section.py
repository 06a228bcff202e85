"""The profile keys for a Kafka cluster and its controllers."""

from __future__ import annotations

import re
from typing import Any, Literal

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, Server, StoreSection, section_from_boolean

_TOPIC_NAME = re.compile(r"(?!\.\.?$)[\w.-]{1,249}", re.ASCII)


class ControllersSection(Server):
    """Dedicated KRaft controllers. holdfast queries them only through the brokers."""

    speaks = "tcp"
    by_pod = True
    spread = False
    keeps_data = True


class KafkaSection(StoreSection):
    """The brokers of a Kafka cluster in KRaft mode. They may also be its controllers."""

    recovers_from_outage = True
    noun = "queue"
    by_pod = True
    spread = False
    speaks = "tcp"
    all_promises = True
    companion_keys = {"controllers": "controller"}

    port: int = Field(9092, ge=1, le=65535)
    """the port of the listener that applications use. That listener must advertise the pods' names or addresses"""
    topics: list[str] = []
    """your topics. holdfast's test topic copies their weakest settings. The default is all topics that the account can
    see"""
    acks: Literal["all", "1", "0"] = "all"
    """the `acks` setting of your producers, which cannot be read from a broker"""
    user: str = ""
    """the SASL user, if the listener uses SASL"""
    password: Credential = ""
    """<secret>/<key> of that user's password, or env:<VARIABLE> of the broker's container"""
    mechanism: Literal["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] = "PLAIN"
    """the SASL mechanism"""
    tls: ClientTls | None = None
    """the TLS settings for connections to the brokers"""
    prefix: str = Field("", pattern=r"^[A-Za-z0-9._-]{0,100}$")
    """a prefix before `holdfast-` in the names of the test topic and consumer group, if ACLs require one"""
    controllers: ControllersSection | None = None
    """dedicated controllers, which are not brokers"""

    _parse_tls_switch = field_validator("tls", mode="before")(section_from_boolean)

    @field_validator("acks", mode="before")
    @classmethod
    def _normalize_acks(cls, value: Any) -> Any:
        """Accept `acks` as a number too, and -1 as a synonym of "all"."""
        return "all" if str(value) == "-1" else str(value)

    @field_validator("topics")
    @classmethod
    def _validate_topic_names(cls, names: list[str]) -> list[str]:
        """Reject invalid topic names, and remove duplicates."""
        if invalid := [name for name in names if not _TOPIC_NAME.fullmatch(name)]:
            raise ValueError(f"{invalid[0][:80]!r} is not a valid topic name: use only letters, digits, ., _ and -")
        return list(dict.fromkeys(names))

    @model_validator(mode="after")
    def _require_user_and_password_together(self) -> KafkaSection:
        if bool(self.user) != bool(self.password):
            raise ValueError("set both `user` and `password` for SASL, or neither")
        return self

    @property
    def client_service(self) -> str:
        """The name of the bootstrap Service, or an empty string if the profile has none."""
        return next(iter(self.services), "")
