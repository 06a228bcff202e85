"""Reads the options with which a MySQL or MariaDB pod starts, as far as its manifests show them."""

from __future__ import annotations

import re

from holdfast.plugin.discovery import Json, Namespace, Sources


def configured_value(namespace: Namespace, pod: Json, option: str) -> str:
    """Return the option's value in the pod's ConfigMaps, variables or command line, or "" if none of them sets it.

    Init containers are included, because charts and operators often generate the option file there.
    """
    pattern = rf"(?i){option.replace('_', '[-_]')}[ \t]*=[ \t]*[\"']?([^\s\"']+)"
    values: list[str] = []
    for container in [*pod["spec"].get("initContainers", []), *pod["spec"]["containers"]]:
        sources = Sources(namespace, pod["spec"], container)
        variables = [f"{name}={value}" for name, value in sources.settings.items()]
        values += re.findall(pattern, "\n".join([sources.files(), *variables, sources.command]))
    return values[-1] if values else ""
