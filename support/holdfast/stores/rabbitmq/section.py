"""The profile keys for a RabbitMQ server or cluster."""

from __future__ import annotations

from pydantic import Field, field_validator, model_validator

from holdfast.plugin.store import ClientTls, Credential, EndpointsSection, SecretKeyOrEmpty, section_from_boolean


class RabbitMqSection(EndpointsSection):
    """A RabbitMQ with its management plugin. holdfast publishes to a test queue that copies your queues' settings."""

    recovers_from_outage = True
    noun = "queue"
    speaks = "tcp"
    all_promises = True

    port: int = Field(5672, ge=1, le=65535)
    """the AMQP port of every server"""
    management_port: int = Field(15672, ge=1, le=65535)
    """the port of the management API in every pod"""
    management_path: str = Field("", pattern=r"^(/[\w.~-]+)*$")
    """the server's `management.path_prefix`, such as /rabbitmq"""
    user: str = ""
    """a user with the tag `monitoring` that may configure, write and read `^holdfast\\.`, and write `amq.default`"""
    user_from: SecretKeyOrEmpty = ""
    """<secret>/<key> of the user name, instead of `user`"""
    password: Credential
    """<secret>/<key> of the user's password, or env:<VARIABLE> of the server's container"""
    vhost: str = Field("/", min_length=1)
    """the virtual host of the queues"""
    queues: list[str] = []
    """your queues. holdfast checks their settings, and copies them to its test queue. The default is all queues in
    `vhost`, except exclusive and auto-delete ones"""
    persistent: bool | None = None
    """whether applications mark their messages as persistent (delivery mode 2). Set it if you have classic queues"""
    tls: ClientTls | None = None
    """the TLS settings for connections to `port`"""
    management_tls: ClientTls | None = None
    """the TLS settings for connections to `management_port`"""

    _parse_tls_switches = field_validator("tls", "management_tls", mode="before")(section_from_boolean)

    @classmethod
    def rejected_keys(cls) -> set[str]:
        """Add the CA of the management API, which holdfast reaches by IP address."""
        return super().rejected_keys() | {"management_tls.authority"}

    @model_validator(mode="after")
    def _validate_keys(self) -> RabbitMqSection:
        """Require a user and a Service, and reject empty queue names and a CA for the management API."""
        if bool(self.user) == bool(self.user_from):
            raise ValueError("set exactly one of `user` and `user_from`")
        if not self.write_endpoints:
            raise ValueError("set `service` to the Service through which applications connect")
        if not all(self.queues):
            raise ValueError("each entry of queues must be the name of a queue")
        if self.management_tls and self.management_tls.authority:
            raise ValueError("remove `management_tls.authority`: pods are reached by IP, which no certificate names")
        return self

    @property
    def client_service(self) -> str:
        """The name of the first endpoint through which applications connect."""
        return self.write_endpoints[0].name
