"""Registers svetu with holdfast: its profile section, installation class, step vocabulary and step files."""

from __future__ import annotations

from holdfast.plugin.system import System
from holdfast_examples.svetu.binding.settings import MarketplaceSettings

SYSTEM = System(
    "svetu",
    own=MarketplaceSettings,
    installation=f"{__package__}.installation:Svetu",
    words=f"{__package__}.words:WORDS",
    victims=f"{__package__}.victims:OWN",
    steps=["svetu_*steps.py"],
)
