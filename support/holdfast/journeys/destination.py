"""What the observer's agent must know of a website to perform actions there: addresses, trust, links and uploads."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.paths import workspace_dir
from holdfast.journeys.script import Step, other_hosts
from holdfast.observer.agent.journeys.links import link_in
from holdfast.profiles.actions import Action
from holdfast.scenario.platform.authority import names_of, private_ca
from holdfast.scenario.platform.installation import Installation

_LARGEST_UPLOAD = 512 * 1024  # bytes; in base64 still below the megabyte that a proxy before an API server often allows


def site_for(system: Installation, actions: Mapping[str, Action], steps: Sequence[Step]) -> dict[str, Any]:
    """The `site` of the agent's Browser. Raises Unknown when the CA or a file of these steps cannot be read."""
    site = system.profile.site
    verifies = bool(site.authority) if site.verify is None else site.verify
    trust = {"public": "yes", "authority": "\n".join(private_ca(system))} if verifies else {}
    uploads = [one for step in steps for many in step["files"].values() for one in many]
    return {
        "url": site.url,
        "base": system.website.base,
        "hosts": other_hosts(actions),
        "links": [name for one in actions.values() if one.verb and (name := link_in(getattr(one, one.verb)))],
        "trust": {"home": trust, "others": trust if site.verify else {}, "names": names_of(system) if trust else []},
        "files": {one["path"]: uploaded(one["path"]) for one in uploads if one["path"]},
    }


def uploads_of(actions: Mapping[str, Action]) -> list[str]:
    """The paths of the files that they upload."""
    return [one.path for action in actions.values() for many in action.files.values() for one in many if one.path]


def uploaded(path: str) -> str:
    """Return the content of a file in base64. Raises Unknown when the file cannot be read, or is too large."""
    file = workspace_dir() / path
    try:
        with file.open("rb") as source:
            content = source.read(_LARGEST_UPLOAD + 1)
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        remedy = f"Under `files`, write its path from {workspace_dir()}."
        raise Unknown(Explanation(f"the file {path} cannot be uploaded: {reason}", remedies=[remedy])) from error
    if len(content) > _LARGEST_UPLOAD:
        headline = f"the file {path} has more than {_LARGEST_UPLOAD // 1024} KiB"
        raise Unknown(Explanation(headline, remedies=["Upload a smaller one."]))
    return base64.b64encode(content).decode()
