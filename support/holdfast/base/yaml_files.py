"""Reads the YAML files that users write, with size limits and helpful error messages.

PyYAML implements YAML 1.1, which reads `NO` as false, `01234` as 668 and `12:30` as 750. This module keeps such values,
and dates, as text. A caller that needs a number, a date or a boolean converts the text itself.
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

from holdfast.base.text import NotUtf8, decode

MEGABYTE = 1_000_000
MAX_VALUES = 100_000  # keys and values, with aliases expanded; more would take over a second to reject
MAX_LEVELS = 50  # a profile has six; libyaml's composer recurses without a bound

YamlKeyPath = tuple[str, ...]  # the path of keys from the root of the document

_TAG = "tag:yaml.org,2002:"
_IMPLICIT_TYPES = {
    "null": r"~|null|Null|NULL|",
    "bool": r"true|True|TRUE|false|False|FALSE",
    "int": r"-?(0|[1-9][0-9]{0,99})|0x[0-9a-fA-F]{1,16}",
    "float": r"-?(0|[1-9][0-9]{0,99})?\.[0-9]+([eE][-+][0-9]{1,2})?",
    "merge": r"<<",
}
_SCALAR_PARSERS: dict[str, Callable[[str], Any]] = {
    "null": lambda _: None,
    "bool": lambda text: yaml.SafeLoader.bool_values[text.lower()],
    "int": lambda text: int(text, 16 if text.startswith("0x") else 10),
    "float": float,
    "binary": lambda text: base64.b64decode(text).decode(),  # as Python's tools write bytes into a kubeconfig
    **dict.fromkeys(("str", "timestamp", "merge"), str),
}
# It also matches an escaped backslash, so that the text after one is not mistaken for an escape.
_SURROGATE_PAIR = re.compile(r"\\\\|(\\u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2})")
# Hints for mistakes that are hard to see, by a pattern for the line at which the parser fails.
_HINTS = {
    r"^ *\t": "is indented with a tab: use spaces",
    r"[\u00a0\u202f]": "has a no-break space: use an ordinary one",
    r"^(<{7}|={7}|>{7})": "is left over from a merge conflict",
    r"[\[{,].*[^\"']\$\{": 'has a variable inside brackets: put it in quotes, as "${NAME}"',
    r"[\[{,].*[^\"' ]\{id\}": 'has {id} inside brackets: put the value in quotes, as "/notes/{id}"',
    r"^```": "is a Markdown code fence: remove it",
    r"^[ -]*[\w-]+: +[^\"'\[{#]*:( |$)": "has a colon inside a value: put the value in quotes",
}


class UnreadableYaml(Exception):
    """A YAML file cannot be read. The message is a clause, and quotes no value because that could be a secret."""


class TooManyValues(UnreadableYaml):
    """The file has more keys and values than `MAX_VALUES`."""


# The C loader: the Python one needs half a second per catalogue, and rejects tabs that kubectl accepts.
class _Loader(yaml.CSafeLoader):
    yaml_implicit_resolvers = {  # noqa: RUF012 (PyYAML's own attribute)
        None: [(_TAG + tag, re.compile(rf"(?:{pattern})\Z")) for tag, pattern in _IMPLICIT_TYPES.items()]
    }


def read_shipped(file: Path) -> Any:
    """Parse a YAML file that comes with holdfast, as `yaml.safe_load` does, but with the faster C parser."""
    return yaml.load(file.read_text(encoding="utf-8"), yaml.CSafeLoader)


def read_shipped_as_text(file: Path) -> Any:
    """Parse a YAML file that comes with holdfast, and keep every value as text. This is twice as fast as `read`."""
    return yaml.load(file.read_text(encoding="utf-8"), yaml.CBaseLoader)  # noqa: S506 (it builds only text)


def keep_parsed_value(value: Any, _text: str, _key_path: YamlKeyPath) -> Any:
    """Return an unquoted YAML value unchanged. This is the default conversion."""
    return value


@dataclass(slots=True)
class YamlDocument:
    """The parsed content of a YAML file, with its duplicate keys and the position of any second document."""

    body: Any = None
    # Duplicate keys, of which YAML silently keeps the last: (earlier line, line, key) -> the path of the mapping.
    duplicate_keys: dict[tuple[int, int, str], YamlKeyPath] = field(default_factory=dict)
    second_document_line: int = 0  # the line where a second non-empty document begins, or 0

    def mistakes(self, root_name: str) -> Iterator[str]:
        """Yield a message for each duplicate key and for a second document. They call the top level `root_name`."""
        for (earlier, line, key), key_path in self.duplicate_keys.items():
            yield f"{'.'.join(key_path) or root_name} has the key {key!r} twice, in lines {earlier} and {line}."
        if line := self.second_document_line:
            yield f"a second document begins in line {line}: remove the `---` before it, or make two files."


def read(
    file: Path, max_bytes: int = MEGABYTE, unquoted: Callable[[Any, str, YamlKeyPath], Any] = keep_parsed_value
) -> YamlDocument:
    """Parse the first YAML document in a file. Raises UnreadableYaml.

    `unquoted` converts each unquoted scalar. It receives the parsed value, the original text and the key path, and
    returns the value to use or raises ValueError.
    """
    data = read_first_bytes(file, max_bytes + 1)
    if len(data) > max_bytes:
        raise UnreadableYaml(f"it is larger than the limit of {max_bytes / MEGABYTE:g} MB")
    text = _join_surrogate_pairs(decode_text(data))
    try:
        _check_size_limits(text, max_bytes)
        roots = [node for node in yaml.compose_all(text, _Loader) if node.value != ""]
    except yaml.MarkedYAMLError as error:
        raise UnreadableYaml(_describe_syntax_error(error, text)) from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, max(0, text.find(chr(error.character)))) + 1
        problem = f"line {line} has the control character U+{error.character:04X}"
        raise UnreadableYaml(f"{problem}: remove it, and save the file as UTF-8") from error
    document = YamlDocument(second_document_line=_line_of(roots[1]) if roots[1:] else 0)
    document.body = _Builder(document, unquoted).value(roots[0], ()) if roots else None
    return document


def read_first_bytes(file: Path, max_bytes: int) -> bytes:
    """Read up to `max_bytes` from a file. Raises UnreadableYaml, also for a pipe, which can be read only once."""
    try:
        if stat.S_ISFIFO(file.stat().st_mode):
            raise UnreadableYaml("it is a pipe, which can be read only once: save it as a file")
        with file.open("rb") as stream:
            return stream.read(max_bytes)
    except OSError as error:
        raise UnreadableYaml(f"it cannot be read: {error.strerror}") from error


def decode_text(data: bytes) -> str:
    """Return the text of a user's file. Raises UnreadableYaml for an unsupported encoding."""
    try:
        return decode(data)
    except NotUtf8 as error:
        raise UnreadableYaml(str(error)) from error


def _join_surrogate_pairs(text: str) -> str:
    """Unescape the emojis in a JSON document. JSON writes each as a surrogate pair, which libyaml refuses."""
    if text.lstrip().startswith("{"):
        return _SURROGATE_PAIR.sub(lambda match: json.loads(f'"{match[1]}"') if match[1] else match[0], text)
    return text


@dataclass(slots=True)
class _OpenCollection:
    """A YAML mapping or sequence whose end the parser has not reached yet."""

    anchor: str
    values_before: int
    characters_before: int
    deepest_level: int


def _check_size_limits(text: str, max_characters: int) -> None:
    """Raise UnreadableYaml if the YAML has an invalid alias, or is too large or too deep with its aliases expanded.

    This reads only the parser's events, and never builds the expanded document.
    """
    values = characters = 0
    anchors: dict[str, tuple[int, int, int] | None] = {}  # values, characters and levels; None until the node ends
    stack: list[_OpenCollection] = []
    for event in yaml.parse(text, _Loader):
        level = len(stack)
        if isinstance(event, yaml.ScalarEvent):
            values += 1
            characters += len(event.value)
            if event.anchor:
                anchors[event.anchor] = (1, len(event.value), 0)
        elif isinstance(event, yaml.AliasEvent):
            if not (size := anchors.get(event.anchor or "")):
                problem = "is inside its own anchor" if event.anchor in anchors else "has no anchor before it"
                raise UnreadableYaml(
                    f"the alias in line {_line_of(event)} {problem}; text that begins with * needs quotes"
                )
            alias_values, alias_characters, alias_levels = size
            values += alias_values
            characters += alias_characters
            level += alias_levels
        elif isinstance(event, yaml.CollectionStartEvent):
            stack.append(_OpenCollection(event.anchor or "", values, characters, level))
            anchors[event.anchor or ""] = None
            values += 1
            level += 1
        elif isinstance(event, yaml.CollectionEndEvent):
            closed = stack.pop()
            level = closed.deepest_level
            depth = level - len(stack)
            anchors[closed.anchor] = (values - closed.values_before, characters - closed.characters_before, depth)
        elif isinstance(event, yaml.DocumentStartEvent):
            values += 1
        if stack and level > stack[-1].deepest_level:
            stack[-1].deepest_level = level
        if level > MAX_LEVELS:
            raise UnreadableYaml(f"line {_line_of(event)} is nested deeper than the limit of {MAX_LEVELS} levels")
        if values > MAX_VALUES or characters > max_characters:
            limit = f"{MAX_VALUES:,} keys and values" if values > MAX_VALUES else f"{max_characters / MEGABYTE:g} MB"
            error_class = TooManyValues if values > MAX_VALUES else UnreadableYaml
            raise error_class(f"at line {_line_of(event)} it exceeds the limit of {limit}, with aliases expanded")


def _describe_syntax_error(error: yaml.MarkedYAMLError, text: str) -> str:
    """Return a message for a YAML syntax error, with a specific hint if it is a common mistake."""
    lines, mark = text.splitlines(), error.problem_mark
    if mark is None:
        return f"it is not YAML: {error.problem}"
    for number in (mark.line, (error.context_mark or mark).line):
        line = "".join(lines[number : number + 1])[:500]  # enough for a hint, and the patterns stay quick
        for pattern, hint in _HINTS.items():
            if re.search(pattern, line):
                return f"line {number + 1} {hint}"
    # YAML reads "key:value" as text that continues on the next line, so the parser only fails there.
    before = [(number, line) for number, line in enumerate(lines[: mark.line], 1) if line.strip()[:1] not in ("", "#")]
    if before and re.search("mapping values|expected ':'", error.problem or ""):
        number, line = before[-1]
        if match := re.match(r"[ -]*[\w-]+:([^ \t/])", line[:500]):
            suffix = ", not a no-break space" if match[1].isspace() else ""
            return f"line {number} needs an ordinary space after its colon{suffix}"
    context = f"{error.context} from line {error.context_mark.line + 1}, " if error.context_mark else ""
    return f"it is not YAML in line {mark.line + 1}, column {mark.column + 1}: {context}{error.problem}"


def _line_of(node: Any) -> int:
    """Return the line number, counted from 1, at which a YAML node or event starts."""
    return int(node.start_mark.line) + 1


@dataclass(frozen=True, slots=True)
class _Builder:
    """Converts YAML nodes to JSON-compatible Python values, with all keys as strings."""

    document: YamlDocument
    unquoted: Callable[[Any, str, YamlKeyPath], Any]

    def value(self, node: yaml.Node, key_path: YamlKeyPath) -> Any:
        """Convert a YAML node and its children to Python values. Raises UnreadableYaml for an unsupported tag."""
        tag = node.tag.removeprefix(_TAG)
        if isinstance(node, yaml.MappingNode) and tag == "map":
            return self._build_mapping(node, key_path)
        if isinstance(node, yaml.SequenceNode) and tag == "seq":
            return [self.value(item, key_path) for item in node.value]
        try:
            value = _SCALAR_PARSERS[tag](node.value + "")
        except (KeyError, ValueError, TypeError) as error:
            problem = "has a tag that cannot be read; text that begins with ! needs quotes"
            raise UnreadableYaml(f"line {_line_of(node)} {problem}") from error
        return value if tag == "binary" else self._convert_unquoted(value, node, key_path)

    def _convert_unquoted(self, value: Any, node: Any, key_path: YamlKeyPath) -> Any:
        """Apply the caller's `unquoted` conversion to a scalar, unless it is quoted."""
        try:
            return value if node.style else self.unquoted(value, node.value, key_path)
        except ValueError as error:
            raise UnreadableYaml(f"line {_line_of(node)} {error}") from error

    def _build_mapping(self, node: yaml.MappingNode, key_path: YamlKeyPath) -> dict[str, Any]:
        """Convert a mapping node to a dict, applying `<<` merges and recording duplicate keys."""
        merged: dict[str, Any] = {}
        explicit: dict[str, Any] = {}
        lines: dict[str, int] = {}
        for key, value in node.value:
            if not isinstance(key, yaml.ScalarNode):
                raise UnreadableYaml(f"line {_line_of(key)} has brackets where a key belongs; such text needs quotes")
            if key.tag == f"{_TAG}merge":
                merged |= self._resolve_merge(value, key_path)
                continue
            name = key.value
            self._convert_unquoted(name, key, key_path)  # only to raise an error for an invalid key
            if name in lines:
                self.document.duplicate_keys.setdefault((lines[name], _line_of(key), name), key_path)
            explicit[name], lines[name] = self.value(value, (*key_path, name)), _line_of(key)
        return merged | explicit

    def _resolve_merge(self, node: yaml.Node, key_path: YamlKeyPath) -> dict[str, Any]:
        """Return the entries that a `<<` merge key adds. If several mappings have a key, the first one wins."""
        value = self.value(node, key_path)
        mappings = value if isinstance(value, list) else [value]
        if not all(isinstance(mapping, dict) for mapping in mappings):
            raise UnreadableYaml(f"line {_line_of(node)} needs a mapping, or a list of mappings, for the merge key <<")
        merged: dict[str, Any] = {}
        for mapping in reversed(mappings):
            merged.update(mapping)
        return merged
