"""What only the promises of the platform for models need of a profile (key `own`)."""

from __future__ import annotations

from pydantic import Field, model_validator

from holdfast.plugin.system import Account, Section

_PLACE = r"^([^/]+/[^/]+)?$"
_KEYS = {"internal_routes": "service_token", "platform_tables": "schemas"}


class Sessions(Section):
    """How long they last, in seconds."""

    access: int
    """until access has to be renewed"""
    session: int
    """until people have to log in again"""
    remembered: int
    """the same for those who asked to be remembered"""


class Rate(Section):
    """So many attempts in so many seconds."""

    attempts: int = Field(ge=1)
    """how many pass"""
    seconds: int = Field(ge=1)
    """for how long further ones are refused"""


class Protection(Section):
    """What slows down whoever guesses."""

    login: Rate
    """log-ins from one address"""
    sign_up: Rate
    """sign-ups from one address"""
    renewal: Rate
    """renewals from one address"""
    lock: Rate
    """wrong passwords after which an account is locked"""
    code_s: int
    """seconds for which a mailed code is valid"""


class Dapr(Section):
    """The sidecars."""

    workloads: list[str] = Field(min_length=1)
    """the entries whose instances have one"""
    port: int = 3501
    """where each tells how it is"""
    own_port: int = 3500
    """where its own program asks it"""
    components: dict[str, str]
    """name -> type of everything that each must have loaded"""
    topics: list[str]
    """what they subscribe to, all of them together"""


class Own(Section):
    """How one installation of the platform for models differs from another."""

    operator: Account
    """an administrator: `user` is the address, `secret` has the password"""
    service_token: str = Field("", pattern=_PLACE)
    """<secret>/<key> of the credential by which the services know each other"""
    entrance_token: str = Field("", pattern=_PLACE)
    """<secret>/<key> of what lets the suite name a sender address, as an entrance does; empty: nothing is needed"""
    signing_key: str = Field("", pattern=_PLACE)
    """<secret>/<key> of the private key that signs sessions; empty: access lasts longer than any scenario anyway"""
    sessions: Sessions
    """seconds that `access`, a `session` and a `remembered` one last"""
    protection: Protection
    """`attempts` and `seconds` of `login`, `sign_up`, `renewal` and `lock`; seconds of a mailed code, `code_s`"""
    schemas: dict[str, str] = {}  # noqa: RUF012 (pydantic copies defaults)
    """each database -> the version of its newest migration"""
    clusters: bool = False
    """whether the suite may make namespaces, and give them to the platform as clusters"""
    empty_cache: bool = False
    """whether the cache may be emptied"""
    fault_account: Account | None = None
    """an account of the database that may hold a lock on workflows and usage, and let a key expire"""
    dapr: Dapr | None = None
    """the sidecars of Dapr: `workloads` that have one, their `components` by name and type, `topics`, and `port`"""
    platform_tables: bool = True
    """whether the databases have the example's tables, such as account, workflow_event and schema_migrations"""
    example_models: bool = True
    """whether the catalogue has the example's models, bud/echo-* and ref/*, and shows them at /model-info/catalogue"""
    redis_streams: bool = True
    """whether mails and messages of progress lie in the example's streams in the cache"""
    internal_routes: bool = True
    """whether the services call each other by the example's routes, with X-App-Api-Token"""
    refusal_codes: bool = True
    """whether refusals have the example's `error.code`"""

    @model_validator(mode="after")
    def _open_doors_have_their_keys(self) -> Own:
        for door, key in _KEYS.items():
            if getattr(self, door) and key not in self.model_fields_set:
                raise ValueError(f"`{door}` is true, which needs `{key}`: add it, or set `{door}: false`")
        return self
