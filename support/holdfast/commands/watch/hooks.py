"""The one hook in which the project of a watch differs from any other."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.commands.watch import url
from holdfast.commands.watch.coordinator import ADDRESS_VARIABLE
from holdfast.commands.watch.plan import plan_scenarios
from holdfast.runner.platform_choice import choose_platform


def before_features(features: Any, config: Any) -> Any:
    """Give each feature the one website or store that it was written for."""
    del config
    if ADDRESS_VARIABLE not in os.environ:
        raise Refusal("These features belong to a watch that has ended.", "Run `holdfast watch`.", ExitCode.USAGE)
    url.mask_secrets()
    planned = plan_scenarios(choose_platform().tested_profiles())
    for feature in features:
        feature.subject = planned[Path(feature.filename).name].target
        feature.name = f"{feature.name} ({feature.subject})"
        feature.is_repeatable = False
    return features
