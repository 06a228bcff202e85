"""What customers may order, as the scheduler checks it and the agent carries it out."""

import re
from collections.abc import Mapping
from typing import Annotated, Final, Literal

import yaml
from pydantic import AfterValidator, BaseModel, ConfigDict, Field, ValidationError
from pydantic.alias_generators import to_camel

HOST_PORTS = range(20000, 30000)  # below are those of the server's own programs, above those of its connections
CONTAINER: Final = "docker-container"
COMPOSE, REPOSITORY = "docker-compose", "git-compose"
_VARIABLES_BYTES = 32 * 1024
_HIGHEST_PORT = 65535


def _published(text: str) -> str:
    host, _, inner = text.partition(":")
    if not (host.isdecimal() and inner.isdecimal() and int(host) in HOST_PORTS and 0 < int(inner) <= _HIGHEST_PORT):
        raise ValueError(
            f"a port of the server from {HOST_PORTS[0]} to {HOST_PORTS[-1]} is needed, a colon, and its own"
        )
    return text


def _named(text: str) -> str:
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,31}:(/[\w.-]+)+", text, re.ASCII):
        raise ValueError("a name is needed, a colon, and a folder; those of the server cannot be ordered")
    return text


def _short(variables: dict[str, str]) -> dict[str, str]:
    if sum(len(name) + len(value.encode()) for name, value in variables.items()) > _VARIABLES_BYTES:
        raise ValueError(f"they may have {_VARIABLES_BYTES} bytes at most")
    return variables


# Lengths are those that names in DNS, labels and files have, or that nobody needs more of.
Id = Annotated[str, Field(pattern=r"^[a-z0-9]([a-z0-9-]{0,46}[a-z0-9])?$")]
Image = Annotated[str, Field(pattern=r"^[a-z0-9][a-zA-Z0-9._/:@-]{0,254}$")]
Branch = Annotated[str, Field(pattern=r"^[A-Za-z0-9._/][A-Za-z0-9._/-]{0,99}$")]
Address = Annotated[str, Field(pattern=r"^https?://[!-~]{1,500}$")]
Port = Annotated[str, AfterValidator(_published)]
Volume = Annotated[str, AfterValidator(_named)]
Variables = Annotated[
    dict[Annotated[str, Field(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$")], str], Field(max_length=100), AfterValidator(_short)
]


class Shape(BaseModel):
    """Fields are written in camel case, and unknown ones are refused."""

    model_config = ConfigDict(alias_generator=to_camel, populate_by_name=True, serialize_by_alias=True, extra="forbid")


class Resources(BaseModel):
    """Cores and megabytes: set aside on the server, and the limits of a single container."""

    model_config = ConfigDict(extra="forbid")
    cpu_usage: float = Field(default=0.05, ge=0.01, le=1024)  # the kernel gives no smaller share; no server has more
    memory_usage: int = Field(default=32, ge=16, le=2**24)  # with less no container starts; no server has more


class Order(Shape):
    """One workload as it is ordered."""

    id: Id
    name: str = Field(pattern=r"^[^\x00-\x1f\x7f]{1,63}$")
    type: Literal["docker-container", "docker-compose", "git-compose"]
    image: Image | None = None
    command: list[str] = []
    compose: str | None = Field(default=None, max_length=64 * 1024)
    compose_dir: str | None = Field(default=None, pattern=r"^(\./)?[\w-]+(/[\w-]+)*$")
    git_repo: Address | None = None
    branch: Branch = "main"
    env_vars: Variables = {}
    resources: Resources = Resources()
    labels: dict[str, str] = {}
    ports: list[Port] = []
    volumes: list[Volume] = []
    restart_policy: Literal["always", "no"] = "always"

    def mistakes(self) -> dict[str, str]:
        """Field -> why it does not fit the others."""
        if self.type == CONTAINER:
            return {} if self.image else {"image": "A single container needs one"}
        if self.type == REPOSITORY:
            return {} if self.git_repo else {"gitRepo": "This kind of workload needs one"}
        if bool(self.compose) == bool(self.compose_dir):
            return {"compose": "Either its text or its folder is needed"}
        try:
            if self.compose:
                services_of(self.compose, self.env_vars)
        except ValueError as error:
            return {"compose": str(error)}
        return {}

    @property
    def host_ports(self) -> set[str]:
        """The ports of the server that it takes."""
        return {port.partition(":")[0] for port in self.ports}


class Program(Shape):
    """One container: a service of a compose file, or a whole workload."""

    image: Image
    command: list[str] = []
    environment: Variables = {}
    ports: list[Port] = []
    volumes: list[Volume] = []


class _ComposeFile(Shape):
    version: str = ""
    services: dict[Annotated[str, Field(pattern=r"^[a-z0-9-]{1,30}$")], Program] = Field(min_length=1, max_length=20)
    volumes: dict[str, None] = {}


def services_of(text: str, variables: Mapping[str, str]) -> dict[str, Program]:
    """The services of a compose file, with the order's variables in the place of ${NAME}.

    Raises ValueError for whatever a single container could not have either, such as `privileged`.
    """

    def filled(part: object) -> object:
        if isinstance(part, dict):
            return {name: filled(one) for name, one in part.items()}
        if isinstance(part, list):  # a port whose variable has no value is not published
            return [one for one in map(filled, part) if not re.fullmatch(r":\d+", str(one))]
        return re.sub(r"\$\{(\w+)\}", lambda name: variables.get(name[1], ""), part) if isinstance(part, str) else part

    try:
        if any(isinstance(one, yaml.AliasEvent) for one in yaml.parse(text)):  # a few of them fill any memory
            raise ValueError("Aliases are not allowed in it")
        return _ComposeFile.model_validate(filled(yaml.safe_load(text))).services
    except (yaml.YAMLError, RecursionError):
        raise ValueError("It cannot be read") from None
    except ValidationError as error:
        first = error.errors()[0]
        raise ValueError(f"{first['msg']}: {' '.join(map(str, first['loc']))}") from None


class Command(Shape):
    """What a scheduler tells an agent to run; the address at which it arrives says which of the fields count."""

    workload_id: Id
    spec_hash: str = ""
    image: Image | None = None
    command: list[str] = []
    env: Variables = {}
    ports: list[Port] = []
    volumes: list[Volume] = []
    resources: Resources = Resources()
    compose: str | None = None
    compose_dir: str | None = None
    repo_url: Address | None = None
    branch: Branch = "main"
