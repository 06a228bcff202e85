"""Registers persys-cloud with holdfast: its profile settings, steps, vocabulary and fault targets."""

from __future__ import annotations

from holdfast.plugin.system import System
from holdfast_examples.persys_cloud.binding.settings import CloudSettings

SYSTEM = System(
    "persys-cloud",
    own=CloudSettings,
    installation=f"{__package__}.installation:PersysCloud",
    words=f"{__package__}.words:WORDS",
    victims=f"{__package__}.victims:OWN",
    steps=["persys_cloud_*steps.py"],
)
