"""Lets a team's own tag win over a script's tag of the same name.

The tag of a script can select shipped scenarios that inject faults. A team that already uses the name must go on
getting only its own scenarios. So a catalogue's `fallback_tag` applies only where nobody else uses the name.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from behave.exception import InvalidFileLocationError, InvalidFilenameError
from behave.runner_util import collect_feature_locations

from holdfast.base.catalogue import document_items, promise_ids_by_tag
from holdfast.base.feature_files import UnreadableFeature, read_cached, read_unicode_text
from holdfast.base.paths import feature_dirs


def selections_for(config: Any, declared_tags: Iterable[str]) -> dict[str, Sequence[str]]:
    """Return the tags that stand for promises in a run with this behave configuration, each with its promise ids.

    `declared_tags` are the names under [tool.holdfast.tags]. Feature files are read only if --tags has a fallback tag.
    """
    fallback_tags = {item.tag for item in document_items() if item.tag_is_fallback}
    usable = {tag for tag in fallback_tags if tag in str(config.tags)} - set(declared_tags)
    if usable:
        for file in _feature_files(config.paths or ()):
            usable -= _tags_in_file(file, config.lang)
    return dict(promise_ids_by_tag(disabled_fallbacks=fallback_tags - usable))


def _feature_files(paths: Iterable[str]) -> set[Path]:
    """Return the feature files of the workspace, the plugins and the command line.

    The shipped folder counts too, because a team that works in a clone keeps its features there.
    """
    files: set[Path] = set()
    for path in [*map(str, feature_dirs()), *paths]:
        with contextlib.suppress(OSError, InvalidFilenameError, InvalidFileLocationError):  # the runner reports these
            files.update(Path(location.filename) for location in collect_feature_locations([path]))
    return files


def _tags_in_file(file: Path, language: str) -> set[str]:
    """Return the tags in a feature file, even if it has a syntax error."""
    tags: set[str] = set()
    with contextlib.suppress(OSError, UnreadableFeature):
        for line in re.findall(r"^\s*@.*", read_unicode_text(file, errors="replace"), re.MULTILINE):
            without_comment = re.split(r"\s#", line)[0]
            tags.update(re.findall(r"@([^\s@]+)", without_comment))
        has_placeholder = any("<" in tag for tag in tags)  # an outline fills it from its Examples
        if has_placeholder and (feature := read_cached(file, language)):
            for scenario in feature.walk_scenarios():
                tags.update(scenario.tags)
    return tags
