"""Keeps the ordinary words and paths of features out of the masking, and masks the rest of an Allure result."""

from __future__ import annotations

import base64
import os
import re
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from typing import Any

from holdfast.base.paths import package_dir, workspace_dir
from holdfast.base.public_text import PUBLIC_TEXT, is_ordinary_word
from holdfast.facts.folders import results_dir
from holdfast.facts.redaction import (
    find_credentials,
    is_credential_name,
    mask_secrets,
    redact,
    redact_bytes,
    redact_tree,
)
from holdfast.report.labels import description_of, labels_of, name_of, parameters_of, stable_text_of, title_path_of

# Fields of a result that only programs fill. A password such as "12345" could match an id by chance.
_GENERATED_FIELDS = ("uuid", "historyId", "testCaseId", "children", "status", "source", "type")
_NAME_FIELDS = ("name", "fullName", "description", "value")
_NESTED_FIELDS = ("steps", "labels", "parameters", "attachments")
_NAME_AND_VALUE = 2  # the columns of a table that has one setting in each row
_INLINE_SVG = re.compile(r"(?<=data:image/svg\+xml;base64,)([A-Za-z0-9+/=]+)")
_QUOTED_CREDENTIAL = re.compile(r'(?:password|passphrase|token|api.?key)(?: is)? "([^"\n]+)"', re.IGNORECASE)


def protect_features(features: Iterable[Any]) -> None:
    """Exempt the words of these features and the run's paths from masking, and mask the credentials in the features.

    Call it before a team's hooks run, because they may add real credentials to a scenario.
    """
    root = workspace_dir()
    PUBLIC_TEXT.add(str(root), str(package_dir()), str(results_dir()), sys.prefix)
    for pattern in ("steps/*.py", "features/steps/*.py"):  # stack traces name them
        PUBLIC_TEXT.add(*(str(file.relative_to(root)) for file in root.glob(pattern)))
    texts: set[str] = set()
    candidates: set[str] = set()
    for feature in features:
        PUBLIC_TEXT.add(str(feature.filename))
        texts.add(f"{feature.keyword}: {feature.name}")
        for scenario in feature.walk_scenarios():
            PUBLIC_TEXT.add(str(scenario.location))
            texts.update(_texts_of(scenario))
            candidates.update(value for name, value in _named_values(scenario) if is_credential_name(name))
    PUBLIC_TEXT.add_from_feature(*texts)
    whole_text = "\n<\n".join(texts)  # "<" ends a match, so that none spans two texts
    candidates.update(_QUOTED_CREDENTIAL.findall(whole_text), find_credentials(whole_text.replace("{secret:", "{")))
    candidates.update(value for name, value in os.environ.items() if is_credential_name(name) and value in whole_text)
    mask_secrets(*filter(_looks_like_credential, candidates))


def _named_values(scenario: Any) -> Iterator[tuple[str, str]]:
    """Yield each value of the scenario's tables and example row, with its heading or the cell to its left."""
    for parameter in parameters_of(scenario):
        yield str(parameter.name), str(parameter.value)
    for step in scenario.all_steps:
        for row in step.table or ():
            yield from zip(row.headings, row.cells, strict=True)
            if len(row.cells) == _NAME_AND_VALUE:
                yield row.cells[0], row.cells[1]


def _looks_like_credential(value: str) -> bool:
    """Return whether a value is neither a placeholder nor made of ordinary words, as "the wrong one" is."""
    if value.startswith(("{", "<", "$")):
        return False
    return not all(map(is_ordinary_word, re.findall(r"[^\s,.-]+", value)))


def protect_stored_names(results: Iterable[Mapping[str, Any]]) -> None:
    """Exempt the words in the names of stored scenarios and steps from masking."""
    for result in results:
        PUBLIC_TEXT.add_from_feature(result.get("name", ""), *result.get("titlePath", ()))
        protect_stored_names(result.get("steps", ()))


def _texts_of(scenario: Any) -> Iterator[str]:
    """Yield everything that a feature file says about a scenario, as the console and the results show it."""
    yield from (name_of(scenario), f"{scenario.keyword}: {scenario.name}")
    yield description_of(scenario)
    yield from title_path_of(scenario)
    yield from (str(label.value) for label in labels_of(scenario))
    yield from (f"@{tag}" for tag in scenario.effective_tags)
    for parameter in parameters_of(scenario):
        yield from (str(parameter.name), str(parameter.value))
    for step in scenario.all_steps:
        yield from (step.name, stable_text_of(step), f"{step.keyword} {step.name}", str(step.text or ""))
        if step.table:
            yield "\n".join(",".join(row) for row in (step.table.headings, *step.table.rows))


def redact_result(item: Mapping[str, Any]) -> dict[str, Any]:
    """Return an Allure result, or a part of one, with secrets masked. The words of a feature stay as they are."""
    redacted: dict[str, Any] = {}
    for key, value in item.items():
        if key in _GENERATED_FIELDS or (key in _NAME_FIELDS and str(value) in PUBLIC_TEXT):
            redacted[key] = value
        elif key in _NAME_FIELDS and isinstance(value, str) and PUBLIC_TEXT.is_from_feature(value):
            redacted[key] = redact(value)
        elif isinstance(value, int):  # such as a time
            redacted[key] = value
        elif key in _NESTED_FIELDS:
            redacted[key] = [redact_result(entry) for entry in value]
        elif key == "titlePath":
            redacted[key] = [title if title in PUBLIC_TEXT else redact(title) for title in value]
        elif key == "descriptionHtml":
            redacted[key] = _redact_html(value)
        else:  # with the name, because a parameter called "password" has a secret value
            redacted[key] = redact_tree({"name": item.get("name"), key: value})[key]
    return redacted


def _redact_html(html: str) -> str:
    """Mask secrets in HTML. Inline charts are decoded for that, because a mask in their Base64 would destroy them."""
    parts = _INLINE_SVG.split(html)
    parts[::2] = map(redact, parts[::2])
    parts[1::2] = map(_redact_base64, parts[1::2])
    return "".join(parts)


def _redact_base64(encoded: str) -> str:
    with suppress(ValueError):  # it only looks like Base64
        return base64.b64encode(redact_bytes(base64.b64decode(encoded))).decode()
    return redact(encoded)
