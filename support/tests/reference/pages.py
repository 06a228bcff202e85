"""The list of generated files."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path

from support.tests.reference import commands, findings, profile_keys, promises, python_api, steps, tags
from support.tests.reference.markdown import REFERENCE_DIR

# Each file -> the function that returns its text.
PAGES: dict[Path, Callable[[], str]] = {
    REFERENCE_DIR / "commands.md": commands.render,
    REFERENCE_DIR / "findings.md": findings.render,
    REFERENCE_DIR / "profile-keys.md": profile_keys.render,
    REFERENCE_DIR / "promises.md": promises.render,
    REFERENCE_DIR / "python-api.md": python_api.render,
    REFERENCE_DIR / "steps.md": steps.render,
    REFERENCE_DIR / "tags.md": tags.render,
    **{profile_keys.readme_of(system): partial(profile_keys.render_readme, system) for system in promises.SYSTEMS},
}
