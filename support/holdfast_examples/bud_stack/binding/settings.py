"""The bud-stack settings under a profile's key `own`."""

from __future__ import annotations

from pydantic import Field, model_validator

from holdfast.plugin.system import Account, Section

_REFERENCE_PATTERN = r"^([^/]+/[^/]+)?$"
_REQUIRED_KEYS = {"internal_routes": "service_token", "platform_tables": "schemas"}


class Sessions(Section):
    """The lifetimes of tokens and sessions, in seconds."""

    access: int
    """the lifetime of an access token"""
    session: int
    """the time until a user has to log in again"""
    remembered: int
    """the time until a user who chose "remember me" has to log in again"""


class Rate(Section):
    """A rate limit."""

    attempts: int = Field(ge=1)
    """the number of attempts that are allowed"""
    seconds: int = Field(ge=1)
    """for how long further attempts are rejected"""


class Protection(Section):
    """The platform's protection against brute-force attacks."""

    login: Rate
    """the limit on logins from one IP address"""
    sign_up: Rate
    """the limit on sign-ups from one IP address"""
    renewal: Rate
    """the limit on token refreshes from one IP address"""
    lock: Rate
    """the number of wrong passwords that locks an account, and for how long"""
    code_s: int
    """the lifetime of a password reset code, in seconds"""


class Dapr(Section):
    """The expected configuration of the Dapr sidecars."""

    workloads: list[str] = Field(min_length=1)
    """the profile's workloads whose pods have a sidecar"""
    port: int = 3501
    """the sidecar's public port, which serves health and metadata"""
    own_port: int = 3500
    """the sidecar's API port on localhost"""
    components: dict[str, str]
    """name -> type of the components that each sidecar must have loaded"""
    topics: list[str]
    """all topics that any of the sidecars subscribes to"""


class Own(Section):
    """The settings of one bud-stack installation."""

    operator: Account
    """an administrator: `user` is the email address, and `secret` holds the password"""
    service_token: str = Field("", pattern=_REFERENCE_PATTERN)
    """<secret>/<key> of the token with which the services authenticate to each other"""
    entrance_token: str = Field("", pattern=_REFERENCE_PATTERN)
    """<secret>/<key> of the ingress's token, which lets holdfast set X-Forwarded-For; empty if none is needed"""
    signing_key: str = Field("", pattern=_REFERENCE_PATTERN)
    """<secret>/<key> of the private key that signs tokens; empty if access tokens outlast any scenario anyway"""
    sessions: Sessions
    """the lifetimes in seconds of an `access` token, a `session`, and a `remembered` session"""
    protection: Protection
    """the rate limits against brute-force attacks, and the lifetime of a reset code"""
    schemas: dict[str, str] = {}  # noqa: RUF012 (pydantic copies defaults)
    """the version of the newest migration, by the name of each database"""
    clusters: bool = False
    """whether holdfast may create namespaces, and register them with the platform as clusters"""
    local_model: str | None = None
    """the name of a model in the catalogue that runs in a cluster, which holdfast simulates but never deploys"""
    empty_cache: bool = False
    """whether the cache may be emptied"""
    fault_account: Account | None = None
    """a database account that may lock the workflow and usage tables, and expire an API key"""
    dapr: Dapr | None = None
    """the Dapr sidecars: the `workloads` that have one, their `components` by name and type, `topics`, and `port`"""
    platform_tables: bool = True
    """whether the databases have the example's tables, such as account, workflow_event and schema_migrations"""
    example_models: bool = True
    """whether the catalogue has the example's models, bud/echo-* and ref/*, and shows them at /model-info/catalogue"""
    redis_streams: bool = True
    """whether emails and progress messages are in the example's Redis streams"""
    internal_routes: bool = True
    """whether the services call each other by the example's routes, with X-App-Api-Token"""
    refusal_codes: bool = True
    """whether error responses have the example's `error.code`"""

    @model_validator(mode="after")
    def _check_required_keys(self) -> Own:
        """Reject a profile that enables an option without the key that the option needs."""
        for option, key in _REQUIRED_KEYS.items():
            if getattr(self, option) and key not in self.model_fields_set:
                raise ValueError(f"`{option}` is true, which needs `{key}`: add it, or set `{option}: false`")
        return self
