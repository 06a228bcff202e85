"""What stands under `own` in a profile: each system with promises of its own says it in its `settings.py`."""

from __future__ import annotations

import importlib
from collections.abc import Mapping

from holdfast.base.paths import examples_dir
from holdfast.profiles.model import Section


def own_sections() -> Mapping[str, type[Section]]:
    """Folder below features/ -> the section `own` of a profile that promises it."""
    names = [file.parts[-3] for file in sorted(examples_dir().glob("*/binding/settings.py"))]
    modules = {name: f"holdfast_examples.{name}.binding.settings" for name in names}
    return {name.replace("_", "-"): importlib.import_module(module).Own for name, module in modules.items()}
