"""Reads an OpenAPI document, and follows its references: within it, and to files in its folder."""

from __future__ import annotations

import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote

from holdfast.base import yaml_files
from holdfast.base.yaml_files import MEGABYTE, UnreadableYaml
from holdfast.journeys.drafting.draft import Object, UnsupportedRequest, dict_or_empty, drafting_error, str_or_empty

_MAX_BYTES = 50 * MEGABYTE
_MAX_REFERENCE_HOPS = 50
_URL = re.compile(r"[a-z][a-z0-9+.-]*://", re.IGNORECASE)
_FORMAT_HINT = "Give the JSON or YAML of OpenAPI 3 or Swagger 2, which an API often serves at /openapi.json."


class OpenApiDocument:
    """An OpenAPI document, loaded from a file. Raises Refusal unless it is OpenAPI 3 or Swagger 2."""

    def __init__(self, name: str) -> None:
        if _URL.match(name):
            raise drafting_error("a URL", "holdfast reads only local files", "Save it first: curl -o openapi.json URL.")
        self._file = Path(name).expanduser().absolute()
        self._loaded_files: dict[Path, Any] = {}
        try:
            self.root = dict_or_empty(self._load_file(self._file))
        except UnreadableYaml as error:
            raise drafting_error(name, str(error), _FORMAT_HINT) from error
        version = str(self.root.get("openapi") or self.root.get("swagger") or self.root.get("swaggerVersion") or "")
        if not version:
            raise drafting_error(name, "it has neither `openapi` nor `swagger` at its top level", _FORMAT_HINT)
        if not re.match(r"[23](\.|$)", version.strip()):
            raise drafting_error(
                name, f"version {version[:20]!r} is not supported", "Convert it to OpenAPI 3 or Swagger 2."
            )

    def resolve(self, node: Any) -> Object:
        """Return a node of the document as a dict, following any `$ref`. Keys next to a `$ref` override its target's.

        Raises UnsupportedRequest for a broken or circular reference.
        """
        resolved = dict_or_empty(node)
        for _ in range(_MAX_REFERENCE_HOPS):
            if not isinstance(reference := resolved.get("$ref"), str):
                return resolved
            resolved = dict_or_empty(self._look_up_reference(reference)) | {
                key: value for key, value in resolved.items() if key != "$ref"
            }
        raise UnsupportedRequest("its `$ref` references are circular")

    def _look_up_reference(self, reference: str) -> Any:
        """Return the node that a `$ref` points to.

        Raises UnsupportedRequest if it is missing or outside the document's folder.
        """
        name, _, pointer = reference.partition("#")
        if _URL.match(name):
            raise UnsupportedRequest("it refers to a URL; bundle the document into one file")
        try:
            file = (self._file.parent / unquote(name)).resolve() if name else self._file
            if name and not file.is_relative_to(self._file.parent.resolve()):
                raise UnsupportedRequest(
                    f"it refers to {name}, outside the document's folder; bundle the document into one file"
                )
            node = self._load_file(file)
        except (UnreadableYaml, ValueError, OSError) as error:
            raise UnsupportedRequest(f"it refers to {name}, and {error}") from error
        try:
            if pointer[:1] not in ("", "/"):
                raise KeyError(pointer)
            for key in unquote(pointer).split("/")[1:]:
                node = node[int(key) if isinstance(node, list) else key.replace("~1", "/").replace("~0", "~")]
        except (LookupError, ValueError, TypeError) as error:
            raise UnsupportedRequest(f"it refers to {reference}, which does not exist") from error
        return node

    def _load_file(self, file: Path) -> Any:
        """Return the parsed content of the main document or of a file that it refers to. Each file is read once."""
        if file not in self._loaded_files:
            relative_path = "" if file == self._file else file.relative_to(self._file.parent.resolve()).as_posix()
            self._loaded_files[file] = _normalise(_parse_file(file), relative_path, 0)
        return self._loaded_files[file]


def _parse_file(file: Path) -> Any:
    """Parse a JSON or YAML file, or raise UnreadableYaml. The JSON parser is preferred, because it is much faster."""
    data = yaml_files.read_first_bytes(file, _MAX_BYTES + 1)
    if len(data) > _MAX_BYTES:
        raise UnreadableYaml(f"it is larger than the limit of {_MAX_BYTES // MEGABYTE} MB")
    text = yaml_files.decode_text(data)
    start = text[:2000].lstrip()
    if start.startswith("<"):
        raise UnreadableYaml(
            "it is a web page or XML; on a Swagger UI page, the link to the document is below the title"
        )
    if start.startswith(("//", "/*")):
        raise UnreadableYaml("it begins with a comment, which JSON does not allow: remove it")
    if not start.startswith("{"):
        return _parse_yaml(file)
    try:
        return json.loads(text)
    except json.JSONDecodeError as error:
        # YAML tolerates trailing commas and missing quotes, but would read a comment as part of a key.
        with suppress(UnreadableYaml):
            if not re.search(r"(?m)(^|[\s,{\[])/[/*]", text):
                return _parse_yaml(file)
        raise UnreadableYaml(
            f"it has invalid JSON in line {error.lineno}, column {error.colno}: {error.msg}"
        ) from error
    except ValueError, RecursionError:
        return _parse_yaml(file)  # the YAML parser's error has a line number


def _parse_yaml(file: Path) -> Any:
    """Parse a file with a single YAML document. Raises UnreadableYaml if it is invalid or too large."""
    try:
        parsed = yaml_files.read(file, _MAX_BYTES)
    except yaml_files.TooManyValues as error:
        raise UnreadableYaml(f"{error}; convert it to JSON, which has no such limit") from error
    if parsed.second_document_line:
        raise UnreadableYaml(f"a second document begins in line {parsed.second_document_line}")
    return parsed.body


def _normalise(node: Any, relative_path: str, depth: int) -> Any:
    """Return a copy of the node with each `$ref` made relative to the main document, and invalid Unicode replaced.

    `relative_path` is the file that contains the node, or "" for the main document.
    """
    if depth > 2 * yaml_files.MAX_LEVELS:
        raise UnreadableYaml(f"it is nested deeper than the limit of {2 * yaml_files.MAX_LEVELS} levels")
    if isinstance(node, list):
        return [_normalise(child, relative_path, depth + 1) for child in node]
    if not isinstance(node, dict):
        return node.encode(errors="replace").decode() if isinstance(node, str) else node
    normalised = {
        _normalise(key, relative_path, depth): _normalise(child, relative_path, depth + 1)
        for key, child in node.items()
    }
    if relative_path and (reference := str_or_empty(normalised.get("$ref"))) and not _URL.match(reference):
        name, _, pointer = reference.partition("#")
        target = (Path(relative_path).parent / name).as_posix() if name else relative_path
        normalised["$ref"] = f"{target}#{pointer}"
    return normalised
