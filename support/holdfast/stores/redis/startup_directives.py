"""Parses a Redis server's startup directives, if its command and ConfigMaps contain all of them."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping

from holdfast.plugin.discovery import Sources

_SERVER_PROGRAM = re.compile(r"(.*/)?(redis|valkey|keydb)-server")
_MAX_INCLUDE_DEPTH = 4
_UNITS = {"": 1, "b": 1, "k": 10**3, "kb": 2**10, "m": 10**6, "mb": 2**20, "g": 10**9, "gb": 2**30}

ConfigFileReader = Callable[[str], str | None]  # returns the text of the file at a path, or None if it cannot be read


def directives(sources: Sources) -> Mapping[str, str] | None:
    """Return the effective value of each directive in the server's arguments and configuration files.

    Return None if a script starts the server, or if one of the files cannot be read.
    """
    command = [*sources.container.get("command", []), *sources.container.get("args", [])]
    if not command or not _SERVER_PROGRAM.fullmatch(command[0]):
        return None
    settings = sources.settings
    if "command" not in sources.container:  # the entrypoint of Valkey's image appends these flags
        command.append(settings.get("VALKEY_EXTRA_FLAGS", ""))
    arguments = re.sub(r"\$\((\w+)\)", lambda match: settings.get(match[1]) or match[0], " ".join(command[1:]))
    config_file, *lines = re.split(r"(?:^|\s)--(?=\w)", arguments)
    if config_file.strip():
        lines.insert(0, f"include {config_file}")
    return parse_config_lines(lines, sources.text_of)


def parse_config_lines(lines: Iterable[str], read: ConfigFileReader) -> Mapping[str, str] | None:
    """Parse redis.conf lines into the last value of each directive. Return None if an included file cannot be read."""
    try:
        return dict(_iter_directives(lines, read, _MAX_INCLUDE_DEPTH))
    except FileNotFoundError:
        return None


def parse_size(value: str) -> int | None:
    """Convert a Redis size such as "12mb" to bytes. Return None if the text is not a size."""
    match = re.fullmatch(r"(\d+)([kmg]?b?)", value.lower())
    return int(match[1]) * _UNITS[match[2]] if match else None


def _iter_directives(lines: Iterable[str], read: ConfigFileReader, depth: int) -> Iterator[tuple[str, str]]:
    """Yield the name and value of each directive, and follow `include` up to `depth` levels.

    Raise FileNotFoundError if an included file cannot be read or is nested too deeply.
    """
    for line in lines:
        if not line.strip():
            continue
        name, *rest = line.split(None, 1)
        name = name.lower().replace("slaves", "replicas")
        value = "".join(rest).strip().strip("\"'")
        if name != "include":
            yield name, value.lower()
        elif depth and (text := read(value)) is not None:
            yield from _iter_directives(text.splitlines(), read, depth - 1)
        else:
            raise FileNotFoundError(value)
