"""The models of orders and commands, which the scheduler validates and the agent executes."""

import re
import shlex
from collections.abc import Mapping
from typing import Annotated, Final, Literal

import yaml
from pydantic import AfterValidator, BaseModel, ConfigDict, Field, ValidationError
from pydantic.alias_generators import to_camel

HOST_PORTS = range(20000, 30000)  # lower ports belong to the server's own programs, and higher ones are ephemeral
CONTAINER: Final = "docker-container"
COMPOSE, REPOSITORY = "docker-compose", "git-compose"
_MAX_VARIABLES_BYTES = 32 * 1024
_HIGHEST_PORT = 65535


def _validate_port_mapping(text: str) -> str:
    """Return a "host:container" port mapping unchanged, or raise ValueError if it is malformed or out of range."""
    host, _, inner = text.partition(":")
    if not (host.isdecimal() and inner.isdecimal() and int(host) in HOST_PORTS and 0 < int(inner) <= _HIGHEST_PORT):
        raise ValueError(
            f"a port of the server from {HOST_PORTS[0]} to {HOST_PORTS[-1]} is needed, a colon, and its own"
        )
    return text


def _validate_volume(text: str) -> str:
    """Return a "name:/path" volume unchanged, or raise ValueError. Host paths are not allowed."""
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,31}:(/[\w.-]+)+", text, re.ASCII):
        raise ValueError("a name is needed, a colon, and a folder; those of the server cannot be ordered")
    return text


def _validate_command(text: str) -> str:
    """Return a command line unchanged, or raise ValueError if a quotation mark is not closed."""
    shlex.split(text)
    return text


def _validate_variables_size(variables: dict[str, str]) -> dict[str, str]:
    """Return the environment variables unchanged, or raise ValueError if their total size is too large."""
    if sum(len(name) + len(value.encode()) for name, value in variables.items()) > _MAX_VARIABLES_BYTES:
        raise ValueError(f"they may have {_MAX_VARIABLES_BYTES} bytes at most")
    return variables


# The length limits are those of DNS names, labels and file names, or else generous.
Id = Annotated[str, Field(pattern=r"^[a-z0-9]([a-z0-9-]{0,46}[a-z0-9])?$")]
Image = Annotated[str, Field(pattern=r"^[a-z0-9][a-zA-Z0-9._/:@-]{0,254}$")]
Branch = Annotated[str, Field(pattern=r"^[A-Za-z0-9._/][A-Za-z0-9._/-]{0,99}$")]
Address = Annotated[str, Field(pattern=r"^https?://[!-~]{1,500}$")]
Port = Annotated[str, AfterValidator(_validate_port_mapping)]
Volume = Annotated[str, AfterValidator(_validate_volume)]
Variables = Annotated[
    dict[Annotated[str, Field(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$")], str],
    Field(max_length=100),
    AfterValidator(_validate_variables_size),
]


class CamelCaseModel(BaseModel):
    """The base of the API's models: field names are in camel case, and unknown fields are rejected."""

    model_config = ConfigDict(alias_generator=to_camel, populate_by_name=True, serialize_by_alias=True, extra="forbid")


class Resources(BaseModel):
    """CPU cores and megabytes of memory. They are reserved on the server, and limit a single-container workload."""

    model_config = ConfigDict(extra="forbid")
    cpu_usage: float = Field(default=0.05, ge=0.01, le=1024)  # the kernel gives no smaller share; no server has more
    memory_usage: int = Field(default=32, ge=16, le=2**24)  # with less no container starts; no server has more


class Order(CamelCaseModel):
    """A customer's request to run a workload."""

    id: Id
    name: str = Field(pattern=r"^[^\x00-\x1f\x7f]{1,63}$")
    type: Literal["docker-container", "docker-compose", "git-compose"]
    image: Image | None = None
    command: Annotated[str, AfterValidator(_validate_command)] = ""  # split into words, but never run by a shell
    compose: str | None = Field(default=None, max_length=64 * 1024)
    local_path: str | None = Field(default=None, pattern=r"^(\./)?[\w-]+(/[\w-]+)*$")
    git_repo: Address | None = None
    git_branch: Branch = "main"
    env_vars: Variables = {}
    resources: Resources = Resources()
    labels: dict[str, str] = {}
    ports: list[Port] = []
    volumes: list[Volume] = []
    restart_policy: Literal["always", "no"] = "always"

    def field_errors(self) -> dict[str, str]:
        """Check the fields that depend on the workload's type, and return an error message for each invalid field."""
        if self.type == CONTAINER:
            return {} if self.image else {"image": "A single container needs one"}
        if self.type == REPOSITORY:
            return {} if self.git_repo else {"gitRepo": "This kind of workload needs one"}
        if bool(self.compose) == bool(self.local_path):
            return {"compose": "Either its text or its folder is needed"}
        try:
            if self.compose:
                parse_compose_services(self.compose, self.env_vars)
        except ValueError as error:
            return {"compose": str(error)}
        return {}

    @property
    def host_ports(self) -> set[str]:
        """The host ports that the workload publishes."""
        return {port.partition(":")[0] for port in self.ports}


class Program(CamelCaseModel):
    """The specification of one container: a Compose service, or a single-container workload."""

    image: Image
    command: list[str] = []
    environment: Variables = {}
    ports: list[Port] = []
    volumes: list[Volume] = []
    labels: dict[str, str] = {}  # ignored: the agent sets its own
    network_mode: Literal["bridge"] = "bridge"


class _ComposeFile(CamelCaseModel):
    """The subset of the Compose format that the platform supports."""

    version: str = ""
    name: str = ""  # ignored: containers are named after the workload
    services: dict[Annotated[str, Field(pattern=r"^[a-z0-9-]{1,30}$")], Program] = Field(min_length=1, max_length=20)
    volumes: dict[str, None] = {}


def parse_compose_services(text: str, variables: Mapping[str, str]) -> dict[str, Program]:
    """Parse a Compose file, replace each ${NAME} with the order's variable, and return the services by name.

    Raise ValueError if it is invalid, or uses a setting that a single container cannot have, such as `privileged`.
    """

    def substitute(node: object) -> object:
        """Return a copy of a parsed YAML value with the variables filled in."""
        if isinstance(node, dict):
            return {key: substitute(value) for key, value in node.items()}
        if isinstance(node, list):  # a port whose variable has no value is not published
            return [item for item in map(substitute, node) if not re.fullmatch(r":\d+", str(item))]
        if isinstance(node, str):
            return re.sub(r"\$\{(\w+)\}", lambda match: variables.get(match[1], ""), node)
        return node

    try:
        if any(isinstance(event, yaml.AliasEvent) for event in yaml.parse(text)):  # nested aliases can exhaust memory
            raise ValueError("Aliases are not allowed in it")
        return _ComposeFile.model_validate(substitute(yaml.safe_load(text))).services
    except (yaml.YAMLError, RecursionError):
        raise ValueError("It cannot be read") from None
    except ValidationError as error:
        first = error.errors()[0]
        location = " ".join(map(str, first["loc"]))
        raise ValueError(f"{first['msg']}: {location}") from None


class Command(CamelCaseModel):
    """A scheduler's command to an agent to run a workload. The request's path determines which fields are used."""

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
