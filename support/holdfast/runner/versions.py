"""Records the version of holdfast, and the container images that each target runs."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from importlib.metadata import version
from typing import Any

from holdfast.profiles.subject import narrow_profile
from holdfast.report.environment import IMAGES_PROPERTY_PREFIX
from holdfast.runner.feature_targets import target_of_feature
from holdfast.scenario.suite import Suite


def versions_of(features: Iterable[Any], suites: Mapping[str, Suite]) -> dict[str, str]:
    """Return holdfast's version and each target's images, for the report's environment page.

    Images that cannot be read are left out, and the report shows "not recorded".
    """
    targets = {
        target.title: target
        for target in map(target_of_feature, features)
        if target.profile in suites and not target.skip_reason
    }
    images = {
        IMAGES_PROPERTY_PREFIX + title: _list_images(suites[target.profile], target.entry)
        for title, target in targets.items()
    }
    properties = {"holdfast": version("holdfast")}
    for name, references in images.items():
        if references:
            properties[name] = ", ".join(references)
    return properties


def _list_images(suite: Suite, entry: str) -> list[str]:
    """Return the container images of a store or website, or of the platform if `entry` is "".

    Return [] on API errors.
    """
    profile = suite.profile
    narrowed = narrow_profile(profile, entry)
    workloads = narrowed.entries
    names = [name for name in profile.web[entry].workloads if name in workloads] if entry in profile.web else workloads
    return suite.platform.images(narrowed, names)
