"""Converts a profile of an earlier release when it is loaded, and finds the shipped profiles that have moved."""

from __future__ import annotations

import os
from hashlib import sha256
from pathlib import Path
from typing import Any

from holdfast.base.paths import examples_dir
from holdfast.migrations import profile_format1
lazy from holdfast.migrations.limits import convert_limit

# With these names of the observer's image, a node would pull it from a stranger's account on Docker Hub.
_FORMER_IMAGES = ("holdfast/observer:1", "docker.io/holdfast/observer:1")
_FORMER_TEMPLATE_DIGESTS = (
    "0690a9001a381da7514c35d39262dc47b95dabbeef7ebd260e52ba08e43f9492",  # 16cc32e4
    "4b20a9dfedd01e9df45f1faa918cddf559b61be98f6d2bdbd8959f0e54abd74f",  # 92e8eda2
)


def is_former_template(content: bytes) -> bool:
    """Return whether a profile is exactly what `holdfast init` of an earlier release wrote."""
    return sha256(content).hexdigest() in _FORMER_TEMPLATE_DIGESTS


def convert_profile(body: Any, file: Path) -> tuple[Any, str]:
    """Return a raw profile in today's form, and a warning for the user or "". Invalid parts stay as they are."""
    warning = ""
    if profile_format1.is_format1(body):
        body, note = profile_format1.convert(body)
        warning = f"{file.name} is in format 1, which is old; `holdfast upgrade {file}` converts it. {note}"
    if not isinstance(body, dict):
        return body, warning
    observer = body.get("observer")
    if isinstance(observer, dict) and observer.get("image") in _FORMER_IMAGES:
        body = body | {"observer": observer | {"image": "localhost/holdfast/observer:1"}}
    if isinstance(body.get("limits"), dict):
        limits = {
            promise: convert_limit(promise, limit) if isinstance(limit, dict) else limit
            for promise, limit in body["limits"].items()
        }
        body = body | {"limits": limits}
    return _rename_sentinels(body), warning


def _rename_sentinels(body: dict[str, Any]) -> Any:
    """Return a profile that calls the Sentinels of the store NAME "NAME sentinel", instead of "NAME watcher"."""
    stores = body.get("redis")
    if not isinstance(stores, dict):
        return body
    new_names = {}
    for name, store in stores.items():
        if isinstance(store, dict) and store.get("sentinel"):
            new_names[f"{name} watcher"] = f"{name} sentinel"

    def rename(value: Any) -> Any:
        if isinstance(value, dict):
            return {rename(key): rename(item) for key, item in value.items()}
        if isinstance(value, list):
            return [rename(item) for item in value]
        return new_names.get(value, value) if isinstance(value, str) else value

    return rename(body) if new_names else body


def moved_profile(path: str) -> Path | None:
    """Return the current location of a shipped profile, given its path in release 15a9604.

    Return None if the given path still exists, or was not that of a shipped profile.
    """
    _, in_support, old = f"/{Path(path).as_posix()}".rpartition("/support/")
    folder, _, name = old.rpartition("/")
    if not in_support or os.path.exists(path):
        return None
    if folder == "tests/profiles":
        return next((file for file in examples_dir().glob("*/profiles/*.yaml") if file.name == name), None)
    if folder == "profiles":
        old = f"reference/{Path(name).stem.replace('-', '_')}/profile.yaml"
    file = examples_dir() / old.removeprefix("reference/")
    return file if old.startswith("reference/") and os.path.isfile(file) else None
