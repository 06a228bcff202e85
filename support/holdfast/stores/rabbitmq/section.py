"""What a profile says of a RabbitMQ."""

from __future__ import annotations

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, SecretKeyOrEmpty, WaysSection, switched


class RabbitMqSection(WaysSection):
    """A RabbitMQ with its management plugin. Messages go to a queue of holdfast's own that is set like the team's."""

    recovers_from_outage = True
    noun, speaks, all_promises = "queue", "tcp", True

    port: int = Field(5672, ge=1, le=65535)
    """the AMQP port of every server"""
    management_port: int = Field(15672, ge=1, le=65535)
    """the port of the management API in every pod"""
    management_path: str = Field("", pattern=r"^(/[\w.~-]+)*$")
    """its `management.path_prefix`, such as /rabbitmq"""
    user: str = ""
    """a user with the tag `monitoring` that may configure, write and read `^holdfast\\.`, and write `amq.default`"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, in the place of `user`"""
    password: Credential
    """<secret>/<key> of its password, or env:<VARIABLE> of the server's container"""
    vhost: str = Field("/", min_length=1)
    """the virtual host of the queues"""
    queues: list[str] = []
    """the team's queues, whose settings are judged and copied; empty: all in `vhost` that outlive their clients"""
    persistent: bool | None = None
    """whether applications mark their messages as persistent (delivery mode 2); needed for classic queues"""
    tls: ClientTls | None = None
    """TLS to `port`"""
    management_tls: ClientTls | None = None
    """TLS to `management_port`"""

    _are_switches = field_validator("tls", "management_tls", mode="before")(switched)

    @model_validator(mode="after")
    def _can_sign_in(self) -> RabbitMqSection:
        if bool(self.user) == bool(self.user_from):
            raise ValueError("name one of user, user_from")
        if not self.ways:
            raise ValueError("name the Service through which applications connect (service)")
        if not all(self.queues):
            raise ValueError("each entry of queues must be the name of a queue")
        if self.management_tls and self.management_tls.authority:
            raise ValueError("leave out management_tls.authority: pods are reached by their addresses")
        return self

    @property
    def way_in(self) -> str:
        return self.ways[0].name
