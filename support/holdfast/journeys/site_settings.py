"""Builds the website settings that the observer needs to perform actions: addresses, TLS trust, links and uploads."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.paths import workspace_dir
from holdfast.journeys.script import Step, absolute_url_hosts
from holdfast.observer.agent.journeys.links import leading_placeholder
from holdfast.profiles.actions import Action
from holdfast.scenario.platform.authority import contains_credentials, website_host_names
from holdfast.scenario.platform.installation import Installation

_PLACEHOLDER = re.compile(r"\{\w+\}")
_MAX_UPLOAD_BYTES = 512 * 1024  # in base64, still below the 1 MB limit of many proxies in front of an API server


def sends_credentials(steps: Sequence[Step]) -> bool:
    """Return whether one of these requests signs in, or has a password or a token written into it."""
    for step in steps:
        sent = [dict(step["values"]), *(step[key] for key in ("target", "query", "headers", "form", "json", "text"))]
        without_placeholders = json.loads(_PLACEHOLDER.sub("", json.dumps(sent, default=str)))
        if step["signs_in"] or step["basic"] or contains_credentials(without_placeholders):
            return True
    return False


def build_site_settings(
    system: Installation, actions: Mapping[str, Action], steps: Sequence[Step], *, has_credentials: bool
) -> dict[str, Any]:
    """Return the settings for the observer's HTTP client: the website's URLs, TLS trust, and the files to upload.

    Raises Unknown if the CA certificate or a file cannot be read.
    """
    site = system.profile.site
    hosts = absolute_url_hosts(actions)
    trust = system.trust.tls_for(site.hostname, system.website.base, has_credentials=has_credentials)
    trust_by_host = {}
    for host in hosts:
        hostname = urlsplit(f"//{host}").hostname or ""
        trust_by_host[hostname] = system.trust.tls_for(hostname, f"//{host}", has_credentials=has_credentials)
    upload_paths: list[str] = []
    for step in steps:
        for uploads in step["files"].values():
            upload_paths.extend(upload["path"] for upload in uploads if upload["path"])
    links = [leading_placeholder(getattr(action, action.verb)) for action in actions.values() if action.verb]
    return {
        "url": site.url,
        "base": system.website.base,
        "hosts": hosts,
        "links": [name for name in links if name],
        "trust": {
            "home": trust,
            "others": trust_by_host,
            "names": website_host_names(system) if trust else [],
        },
        "files": {path: read_upload_as_base64(path) for path in upload_paths},
    }


def list_upload_paths(actions: Mapping[str, Action]) -> list[str]:
    """Return the paths of the files that the actions upload."""
    paths: list[str] = []
    for action in actions.values():
        for uploads in action.files.values():
            paths.extend(upload.path for upload in uploads if upload.path)
    return paths


def read_upload_as_base64(path: str) -> str:
    """Return the content of a file in base64. Raises Unknown when the file cannot be read, or is too large."""
    file = workspace_dir() / path
    try:
        with file.open("rb") as source:
            content = source.read(_MAX_UPLOAD_BYTES + 1)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        remedy = f"Under `files`, give the file's path relative to {workspace_dir()}."
        raise Unknown(Explanation(f"the file {path} cannot be uploaded: {reason}", remedies=[remedy])) from error
    if len(content) > _MAX_UPLOAD_BYTES:
        headline = f"the file {path} exceeds the upload limit of {_MAX_UPLOAD_BYTES // 1024} KiB"
        raise Unknown(Explanation(headline, remedies=["Upload a smaller file."]))
    return base64.b64encode(content).decode()
