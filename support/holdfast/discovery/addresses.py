"""Reads the addresses of one technology's stores from a container's settings: URLs, DSNs, variables and files."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from urllib.parse import parse_qsl, unquote

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.sources import Sources

_HOST = r"[a-zA-Z0-9][a-zA-Z0-9.-]*+|\[[0-9a-fA-F:]++\]"
_HOST_PORT = re.compile(rf"({_HOST})(?::(\d{{1,5}}))?")
_URL = re.compile(r"(?<![\w+])([a-z]++)(?:\+\w++)?://([^\s\"'`<>]++)")
_HOST_PORT_IN_TEXT = re.compile(rf"(?<![\w.:$-])(?:{_HOST_PORT.pattern})(?![\w@(-])")
_PAIR = re.compile(r"(?<![\w-])(user id|ssl mode|\w++)[ \t]*=[ \t]*('[^']*+'|[^\s;,\"]*+)", re.IGNORECASE)
_FIELD = re.compile(r"""[ \t-]*+["']?([\w.]++)["']?[ \t]*+[:=][ \t]*+["']?([^\s"',]*+)["']?,?[ \t]*+""")
_VARIABLE = re.compile(r"\$[({](\w++)(?::-?([^})]*+))?[)}]")
_HOST_KEY = re.compile(r"(.*?)(HOST(NAME)?|ADDR(ESS)?|SERVER|ENDPOINT)")
_PLAIN_NAME = re.compile(r"\w[\w.@-]{0,62}")
_TLS = re.compile(r"require|verify.?(ca|full)|true|yes|1", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Address:
    """A store's address and account, as found in an application's settings. It never holds a password's value."""

    host: str
    port: int = 0  # 0 if the settings give none
    kind_is_known: bool = (
        True  # whether the settings identify the technology; otherwise only a Service of that name can
    )
    tls: bool = False
    user: str = ""
    user_from: str = ""  # <secret>/<key>
    password: str = ""  # <secret>/<key>
    database: str = ""
    variable: str = ""  # the environment variable that holds the address, if any


def addresses_in(sources: Sources, kind: str) -> Iterator[Address]:
    """Yield the possible store addresses in a container's settings, the most reliable first.

    `kind` is the technology's section in hints.yaml, such as "postgres".
    """
    plain = {name: value for name, value in sources.settings.items() if value and not _is_secret(name)}
    settings = {name: _expand_variables(value, plain) for name, value in plain.items()}
    files = [_expand_variables(text, plain) for text in (sources.command, *sources.each_file())]
    texts = list(settings.items())
    for text in files:
        texts.extend(("", line) for line in text.splitlines())
    for name, text in texts:
        addresses = (*_parse_urls(text, kind, sources), *_parse_dsn(text, kind, sources))
        yield from (replace(address, variable=name) for address in addresses)
    yield from _parse_variables(settings, kind, sources)
    for text in files:
        for block in _config_blocks(text):
            yield from _parse_variables(block, kind, None)
    for name, text in texts:
        if _is_secret(text) or "://" in text:
            continue
        for host, port in _HOST_PORT_IN_TEXT.findall(text):
            # A file that lists IP addresses is a proxy's, and they may be those of members in the cluster.
            if matches_store_kind(kind, host, int(port or 0)) and (name or host[-1].isalpha()):
                yield Address(host, int(port or 0), variable=name)


def matches_store_kind(kind: str, host: str, port: int) -> bool:
    """Return whether the port or a cloud provider's domain identifies the address as a store of this kind."""
    return port == hint(f"{kind}.port") or bool(
        pattern(f"{kind}.domains").search(host) and not is_other_store_port(kind, port)
    )


def is_other_store_port(kind: str, port: int) -> bool:
    """Return whether the port is the default port of a technology other than `kind`."""
    others = (store.get("ports", ()) for store in hint("other_stores").values())
    return port != hint(f"{kind}.port") and any(port in ports for ports in (hint("outside.other_ports"), *others))


def _is_secret(name: str) -> bool:
    """Return whether a setting's name suggests that its value is a password or token."""
    return bool(pattern("outside.secrets").search(name))


def _expand_variables(text: str, settings: Mapping[str, str]) -> str:
    """Substitute `$(NAME)` and `${NAME:-default}` in the text. References to passwords and Secrets stay unresolved."""

    def substitute(reference: re.Match[str]) -> str:
        name, default = reference[1], reference[2]
        if value := settings.get(name):
            return value
        if default and not _is_secret(name):
            return default
        return f"$({name})"

    return _VARIABLE.sub(substitute, text)


def _parse_urls(text: str, kind: str, sources: Sources) -> Iterator[Address]:
    """Yield the address of each URL in the text whose scheme belongs to this kind of store."""
    for scheme, rest in _URL.findall(text):
        if not pattern(f"{kind}.schemes").fullmatch(scheme):
            continue
        # A password may hold any character, and a parameter may hold an @.
        before, _, query = rest.partition("?") if re.match(r"[^?]*\?\w+=", rest) else (rest, "", "")
        account, _, location = before.rpartition("@")
        hosts, _, database = location.partition("/")
        user, _, password = account.partition(":")
        if not password and hint(f"{kind}.password_alone"):
            user = ""  # a single word before the @ is the password
        fields = {"host": hosts.partition(",")[0], "user": unquote(user), "password": password, "database": database}
        if pattern(f"{kind}.tls_schemes").fullmatch(scheme):
            fields["ssl"] = "true"
        yield from _address_from_fields(
            fields | {key.lower(): value for key, value in parse_qsl(query)}, sources, kind_is_known=True
        )


def _parse_dsn(text: str, kind: str, sources: Sources) -> Iterator[Address]:
    """Yield the address in a connection string such as `host=a port=1 dbname=b` or `Host=a;Port=1;Database=b`."""
    if "://" in text:
        return
    fields = {key.lower().replace(" ", ""): value.strip("'") for key, value in _PAIR.findall(text)}
    for address in _address_from_fields(fields, sources, kind_is_known=False):
        has_typical_keys = not fields.keys().isdisjoint(hint(f"{kind}.dsn_keys"))
        matches_syntax = has_typical_keys and not pattern(f"{kind}.foreign_dsn").match(text)
        identified = matches_store_kind(kind, address.host, address.port) or (
            matches_syntax and not is_other_store_port(kind, address.port)
        )
        yield replace(address, kind_is_known=identified)


def _parse_variables(settings: Mapping[str, str], kind: str, sources: Sources | None) -> Iterator[Address]:
    """Yield an address for each variable such as DB_HOST, completed by DB_PORT, DB_USER and the like."""
    secrets = sources.secrets if sources and any(map(_HOST_KEY.fullmatch, settings)) else {}
    for name, host in settings.items():
        if not (key := _HOST_KEY.fullmatch(name)) or pattern("outside.others").search(name):
            continue
        values = {variable: f"$({variable})" for variable in secrets} | dict(settings)
        related = {
            variable.removeprefix(key[1]).replace("_", "").lower(): values[variable]
            for variable in values
            if variable.startswith(key[1])
        }
        description = " ".join([name, *(related.get(variable, "") for variable in hint("outside.engines"))])
        for address in _address_from_fields(related | {"host": host.partition(",")[0]}, sources, kind_is_known=False):
            names_kind = bool(pattern(f"{kind}.words").search(description)) and not is_other_store_port(
                kind, address.port
            )
            yield replace(
                address, kind_is_known=names_kind or matches_store_kind(kind, address.host, address.port), variable=name
            )


def _config_blocks(text: str) -> Iterator[dict[str, str]]:
    """Yield each run of equally indented `key: value` or `key = value` lines of a configuration file as a dict.

    Keys are prefixed with the heading above them, so `host` below `db:` becomes DB_HOST. Secrets are left out, and some
    of the dicts are empty.
    """
    block: dict[str, str] = {}
    block_indent = -1
    pending_heading = heading = ""
    for line in text.splitlines():
        field, indent = _FIELD.fullmatch(line), len(line) - len(line.lstrip())
        if not (field and field[2]) or indent != block_indent:
            yield block
            block, block_indent, heading = {}, indent, re.sub(r"\W", "", pending_heading)
        if field and field[2] and not _is_secret(field[1]):
            block[f"{heading}_{field[1]}".replace(".", "_").upper()] = field[2]
        if field and field[2]:
            pending_heading = ""
        else:
            pending_heading, block_indent = line[:40], -1
    yield block


def _address_from_fields(
    fields: Mapping[str, str], sources: Sources | None, *, kind_is_known: bool
) -> Iterator[Address]:
    """Yield the address that parsed connection fields describe, or nothing if the host is not a literal name or IP."""

    def first_value(*keys: str) -> str:
        """Return the first non-empty value among these fields, or ""."""
        return next((fields[key] for key in keys if fields.get(key)), "")

    def secret_reference(text: str) -> str:
        """Return `<secret>/<key>` if the text refers to a variable from a Secret, and otherwise ""."""
        reference = _VARIABLE.fullmatch(text)
        return sources.secrets.get(reference[1], "") if sources and reference else ""

    def plain_name(text: str) -> str:
        """Return the text if it is a literal user or database name, and otherwise ""."""
        return text if _PLAIN_NAME.fullmatch(text) else ""

    if host_port := _HOST_PORT.fullmatch(first_value("host", "server")):
        port, user = host_port[2] or first_value("port"), first_value("user", "username", "userid")
        yield Address(
            host=host_port[1].strip("[]").rstrip(".").lower(),
            port=int(port) if re.fullmatch(r"[0-9]{1,5}", port) and int(port) < 2**16 else 0,
            kind_is_known=kind_is_known,
            tls=bool(_TLS.fullmatch(first_value("sslmode", "ssl", "tls", "usetls", "usessl"))),
            user=plain_name(user),
            user_from=secret_reference(user),
            password=secret_reference(first_value("password", "pass", "pwd", "auth")),
            database=plain_name(first_value("dbname", "database", "db", "name")),
        )
