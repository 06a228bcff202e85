"""The directives with which a server starts, where its command and its ConfigMaps tell them all."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping

from holdfast.discovery.sources import Sources

_SERVER = re.compile(r"(.*/)?(redis|valkey|keydb)-server")
_DEEPEST = 4  # files that include each other
_UNITS = {"": 1, "b": 1, "k": 10**3, "kb": 2**10, "m": 10**6, "mb": 2**20, "g": 10**9, "gb": 2**30}

Reader = Callable[[str], str | None]  # path -> text, or None where it cannot be seen


def directives(sources: Sources) -> Mapping[str, str] | None:
    """The last value of each; None where a script, or a file that cannot be seen, has a say."""
    words = [*sources.container.get("command", []), *sources.container.get("args", [])]
    if not words or not _SERVER.fullmatch(words[0]):
        return None
    settings = sources.settings
    if "command" not in sources.container:  # the entrypoint of Valkey's image appends them
        words.append(settings.get("VALKEY_EXTRA_FLAGS", ""))
    given = re.sub(r"\$\((\w+)\)", lambda one: settings.get(one[1]) or one[0], " ".join(words[1:]))
    file, *options = re.split(r"(?:^|\s)--(?=\w)", given)
    return in_lines([*([f"include {file}"] if file.strip() else []), *options], sources.text_of)


def in_lines(lines: Iterable[str], read: Reader) -> Mapping[str, str] | None:
    """Those of a configuration, with what it includes."""
    try:
        return dict(_pairs(lines, read, _DEEPEST))
    except FileNotFoundError:
        return None


def size_of(value: str) -> int | None:
    """In bytes, such as 12mb; None for what is no size."""
    found = re.fullmatch(r"(\d+)([kmg]?b?)", value.lower())
    return int(found[1]) * _UNITS[found[2]] if found else None


def _pairs(lines: Iterable[str], read: Reader, depth: int) -> Iterator[tuple[str, str]]:
    for name, *rest in filter(None, (line.split(None, 1) for line in lines)):
        name, value = name.lower().replace("slaves", "replicas"), "".join(rest).strip().strip("\"'")
        if name != "include":
            yield name, value.lower()
        elif depth and (text := read(value)) is not None:
            yield from _pairs(text.splitlines(), read, depth - 1)
        else:
            raise FileNotFoundError(value)
