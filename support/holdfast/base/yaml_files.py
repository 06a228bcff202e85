"""Reads the YAML files that users write: any Unicode encoding, within limits, and values as they were typed.

YAML 1.1, which PyYAML speaks, reads `NO` as false, `01234` as 668 and `12:30` as 750. Here these are text, like dates;
what needs a number, a day or a switch converts the text itself.
"""

from __future__ import annotations

import base64
import json
import re
import stat
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

MEGABYTE = 1_000_000
MOST_VALUES = 100_000  # keys and values, an alias as all that it stands for: more cannot be refused within a second
MOST_LEVELS = 50  # a profile has six; libyaml's composer recurses without a bound

Place = tuple[str, ...]  # keys from the top of the file

_TAG = "tag:yaml.org,2002:"
_PLAIN = {
    "null": r"~|null|Null|NULL|",
    "bool": r"true|True|TRUE|false|False|FALSE",
    "int": r"-?(0|[1-9][0-9]{0,99})|0x[0-9a-fA-F]{1,16}",
    "float": r"-?(0|[1-9][0-9]{0,99})?\.[0-9]+([eE][-+][0-9]{1,2})?",
    "merge": r"<<",
}
_SCALARS: dict[str, Callable[[str], Any]] = {
    "null": lambda _: None,
    "bool": lambda text: yaml.SafeLoader.bool_values[text.lower()],
    "int": lambda text: int(text, 16 if text.startswith("0x") else 10),
    "float": float,
    "binary": lambda text: base64.b64decode(text).decode(),  # as Python's tools write bytes into a kubeconfig
    **dict.fromkeys(("str", "timestamp", "merge"), str),
}
_PAIR = re.compile(r"\\\\|(\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2})")  # or an escaped backslash
# What a line may have that cannot be seen, or that looks right, when the parser stops at it.
_HINTS = {
    r"^ *\t": "is indented with a tab: use spaces",
    r"[\u00a0\u202f]": "has a no-break space: use an ordinary one",
    r"^(<{7}|={7}|>{7})": "is left over from a merge conflict",
    r"[\[{,].*[^\"']\$\{": 'has a variable inside of brackets: put it in quotes, as "${NAME}"',
    r"[\[{,].*[^\"' ]\{id\}": 'has {id} inside of brackets: put the value in quotes, as "/notes/{id}"',
    r"^```": "is a code fence of Markdown: remove it",
    r"^[ -]*[\w-]+: +[^\"'\[{#]*:( |$)": "has a colon inside of a value: put the value in quotes",
}


class Unreadable(Exception):
    """Why a file cannot be read, as the end of a sentence. It quotes no value: a kubeconfig holds credentials."""


class TooManyValues(Unreadable):
    """The file has more keys and values than `MOST_VALUES`."""


# The C loader: the other one takes half a second for a catalogue, and refuses tabs that kubectl takes.
class _Loader(getattr(yaml, "CSafeLoader", yaml.SafeLoader)):  # type: ignore[misc]
    yaml_implicit_resolvers = {  # noqa: RUF012 (PyYAML's own attribute)
        None: [(_TAG + tag, re.compile(rf"(?:{form})\Z")) for tag, form in _PLAIN.items()]
    }


def as_it_is(value: Any, _text: str, _place: Place) -> Any:
    """Leaves a value without quotes as YAML reads it."""
    return value


@dataclass(slots=True)
class Document:
    """What stands in a file."""

    body: Any = None
    # Keys that stand twice, of which YAML takes the last without a word: (earlier line, line, key) -> its place.
    doubled: dict[tuple[int, int, str], Place] = field(default_factory=dict)
    second: int = 0  # the line at which another document begins that is not empty; 0: there is none

    def mistakes(self, whole: str) -> Iterator[str]:
        """One sentence for everything that is in the file but not in `body`; `whole`: what its top is called."""
        for (earlier, line, key), place in self.doubled.items():
            yield f"{'.'.join(place) or whole} has the key {key!r} twice, in lines {earlier} and {line}."
        if self.second:
            yield f"a second document begins in line {self.second}: remove the `---` before it, or make two files."


def read(file: Path, most_bytes: int = MEGABYTE, unquoted: Callable[[Any, str, Place], Any] = as_it_is) -> Document:
    """The first document of a file. Raises Unreadable.

    `unquoted` gets each value without quotes, its text and its place; it returns the value, or raises ValueError.
    """
    data = head_of(file, most_bytes + 1)
    if len(data) > most_bytes:
        raise Unreadable(f"it is larger than the limit of {most_bytes / MEGABYTE:g} MB")
    text = _decoded(data)
    try:
        _demand_bounds(text, most_bytes)
        tops = [node for node in yaml.compose_all(text, _Loader) if node.value != ""]
    except yaml.MarkedYAMLError as error:
        raise Unreadable(_explained(error, text)) from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, max(0, text.find(chr(error.character)))) + 1
        raise Unreadable(f"line {line} has the control character U+{error.character:04X}: remove it") from error
    document = Document(second=_line(tops[1]) if tops[1:] else 0)
    document.body = _Builder(document, unquoted).value(tops[0], ()) if tops else None
    return document


def head_of(file: Path, most_bytes: int) -> bytes:
    """The first bytes of a file. Raises Unreadable, also for a pipe, which would be empty for its second reader."""
    try:
        if stat.S_ISFIFO(file.stat().st_mode):
            raise Unreadable("it is a pipe, which can be read only once: save it as a file")
        with file.open("rb") as stream:
            return stream.read(most_bytes)
    except OSError as error:
        raise Unreadable(f"it cannot be read: {error.strerror}") from error


def _decoded(data: bytes) -> str:
    encoding = json.detect_encoding(data)  # YAML and JSON tell UTF-8, -16 and -32 apart in the same way
    try:
        text = data.decode(encoding)
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise Unreadable(f"line {line} is in an unknown encoding: save the file as UTF-8") from error
    if text.lstrip().startswith("{"):  # JSON escapes an emoji as a surrogate pair, which libyaml refuses
        return _PAIR.sub(lambda found: json.loads(f'"{found[1]}"') if found[1] else found[0], text)
    return text


def _demand_bounds(text: str, most_letters: int) -> None:
    """Measures the file as if every alias were written out, before anything is built of it."""
    values = letters = 0
    anchors: dict[str, tuple[int, int, int] | None] = {}  # values, letters, levels; None while it is open
    opened: list[list[Any]] = []  # anchor, values and letters before it, deepest level in it
    for event in yaml.parse(text, _Loader):
        level = len(opened)
        if isinstance(event, yaml.ScalarEvent):
            values, letters = values + 1, letters + len(event.value)
            if event.anchor:
                anchors[event.anchor] = (1, len(event.value), 0)
        elif isinstance(event, yaml.AliasEvent):
            if not (size := anchors.get(event.anchor or "")):
                why = "stands inside of its own anchor" if event.anchor in anchors else "has no anchor before it"
                raise Unreadable(f"the alias in line {_line(event)} {why}; text that begins with * needs quotes")
            values, letters, level = values + size[0], letters + size[1], level + size[2]
        elif isinstance(event, yaml.CollectionStartEvent):
            opened.append([event.anchor, values, letters, level])
            anchors[event.anchor or ""] = None
            values, level = values + 1, level + 1
        elif isinstance(event, yaml.CollectionEndEvent):
            anchor, values_before, letters_before, level = opened.pop()
            anchors[anchor or ""] = (values - values_before, letters - letters_before, level - len(opened))
        elif isinstance(event, yaml.DocumentStartEvent):
            values += 1
        if opened and level > opened[-1][3]:
            opened[-1][3] = level
        if level > MOST_LEVELS:
            raise Unreadable(f"line {_line(event)} is nested deeper than the limit of {MOST_LEVELS} levels")
        if values > MOST_VALUES or letters > most_letters:
            limit = f"{MOST_VALUES:,} keys and values" if values > MOST_VALUES else f"{most_letters / MEGABYTE:g} MB"
            refusal = TooManyValues if values > MOST_VALUES else Unreadable
            raise refusal(f"at line {_line(event)} it passes the limit of {limit}, with aliases written out")


def _explained(error: yaml.MarkedYAMLError, text: str) -> str:
    lines, mark = text.splitlines(), error.problem_mark
    if mark is None:
        return f"it is not YAML: {error.problem}"
    for number in (mark.line, (error.context_mark or mark).line):
        line = "".join(lines[number : number + 1])[:500]  # enough for a hint, and the patterns stay quick
        if hint := next((hint for form, hint in _HINTS.items() if re.search(form, line)), ""):
            return f"line {number + 1} {hint}"
    # Without its space a key is text that goes on in the next lines, where the parser stops.
    before = [(number, line) for number, line in enumerate(lines[: mark.line], 1) if line.strip()[:1] not in ("", "#")]
    for number, line in before[-1:] if re.search("mapping values|expected ':'", error.problem or "") else ():
        if glued := re.match(r"[ -]*[\w-]+:([^ \t/])", line[:500]):
            instead = ", not a no-break space" if glued[1].isspace() else ""
            return f"line {number} needs an ordinary space after its colon{instead}"
    begun = f"{error.context} from line {error.context_mark.line + 1}, " if error.context_mark else ""
    return f"it is not YAML in line {mark.line + 1}, column {mark.column + 1}: {begun}{error.problem}"


def _line(part: Any) -> int:
    return int(part.start_mark.line) + 1


@dataclass(frozen=True, slots=True)
class _Builder:
    """Makes what JSON could hold of the parser's nodes; every key is text."""

    document: Document
    unquoted: Callable[[Any, str, Place], Any]

    def value(self, node: yaml.Node, place: Place) -> Any:
        tag = node.tag.removeprefix(_TAG)
        if isinstance(node, yaml.MappingNode) and tag == "map":
            return self._mapping(node, place)
        if isinstance(node, yaml.SequenceNode) and tag == "seq":
            return [self.value(item, place) for item in node.value]
        try:
            value = _SCALARS[tag](node.value + "")
        except (KeyError, ValueError, TypeError) as error:
            why = "has a tag that cannot be read; text that begins with ! needs quotes"
            raise Unreadable(f"line {_line(node)} {why}") from error
        return value if tag == "binary" else self._typed(value, node, place)

    def _typed(self, value: Any, node: Any, place: Place) -> Any:
        try:
            return value if node.style else self.unquoted(value, node.value, place)
        except ValueError as error:
            raise Unreadable(f"line {_line(node)} {error}") from error

    def _mapping(self, node: yaml.MappingNode, place: Place) -> dict[str, Any]:
        merged: dict[str, Any] = {}
        own: dict[str, Any] = {}
        lines: dict[str, int] = {}
        for key, value in node.value:
            if not isinstance(key, yaml.ScalarNode):
                raise Unreadable(f"line {_line(key)} has brackets where a key belongs; such text needs quotes")
            if key.tag == f"{_TAG}merge":
                merged |= self._merged(value, place)
                continue
            name = key.value
            self._typed(name, key, place)  # for its refusal alone
            if name in lines:
                self.document.doubled.setdefault((lines[name], _line(key), name), place)
            own[name], lines[name] = self.value(value, (*place, name)), _line(key)
        return merged | own

    def _merged(self, node: yaml.Node, place: Place) -> dict[str, Any]:
        """What `<<` brings; of several, the first that has a key counts."""
        brought = self.value(node, place)
        several = brought if isinstance(brought, list) else [brought]
        if not all(isinstance(one, dict) for one in several):
            raise Unreadable(f"line {_line(node)} has no keys that << could merge")
        return {key: value for one in reversed(several) for key, value in one.items()}
