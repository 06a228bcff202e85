"""`${NAME}` in the values of a profile that has the key `variables`. It is replaced after parsing, so it stays text."""

from __future__ import annotations

import os
import re
from typing import Any

from holdfast.base.yaml_files import MEGABYTE, Place

_USE = re.compile(r"\$(\$?)\{([^{}]*)\}")  # with a second $ it stands for itself


def substituted(body: Any) -> tuple[Any, list[str]]:
    """The body with the values of its variables, also under `variables`; and one sentence for each mistake."""
    if not isinstance(body, dict) or "variables" not in body:
        return body, []
    declared = body["variables"]
    if isinstance(declared, list):
        declared = dict.fromkeys(map(str, declared))
    if not isinstance(declared, dict) or any(isinstance(one, dict | list) and one for one in declared.values()):
        return body, ["variables: write names with their defaults, such as {NAMESPACE: staging}, or a list of names."]
    found = [f"variables: {name!r} is no name of a variable." for name in declared if not name.isidentifier()]
    values = {name: os.environ.get(name) or _default(one) for name, one in declared.items() if name.isidentifier()}
    found += [f"variables: {name} is not set, and has no default." for name, value in values.items() if value is None]

    room = MEGABYTE  # letters that variables may bring

    def text(given: str, place: Place) -> str:
        def value(use: re.Match[str]) -> str:
            nonlocal room
            if not use[1] and use[2] not in declared:
                found.append(f"{'.'.join(place)}: {use[0]} is not among `variables`; for this text write ${use[0]}.")
            known = values.get(use[2])
            room -= len(known or "")
            return use[0][1:] if use[1] else use[0] if known is None or room < 0 else known

        return _USE.sub(value, given)

    def filled(part: Any, place: Place) -> Any:
        if isinstance(part, dict):
            found.extend(f"the key {key!r} has a variable; only values may." for key in part if _USE.search(key))
            return {key: filled(one, (*place, key)) for key, one in part.items()}
        if isinstance(part, list):
            return [filled(one, place) for one in part]
        return text(part, place) if isinstance(part, str) else part

    whole = filled(body | {"variables": {}}, ()) | {"variables": values}
    return whole, found if room >= 0 else ["with its variables written out it passes the limit of 1 MB."]


def _default(given: Any) -> str | None:
    if given is None or isinstance(given, dict | list):
        return None
    return str(given).lower() if isinstance(given, bool) else str(given)
