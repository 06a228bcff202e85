"""Registers hello-dd with holdfast: its profile section, installation, step vocabulary and fault targets."""

from __future__ import annotations

from holdfast.plugin.system import System
from holdfast_examples.hello_dd.binding.settings import HelloDDSettings

SYSTEM = System(
    "hello-dd",
    own=HelloDDSettings,
    installation=f"{__package__}.installation:HelloDD",
    words=f"{__package__}.words:WORDS",
    victims=f"{__package__}.victims:OWN",
    types="holdfast_examples.common.binding.parameters:TYPES",
    steps=["hello_dd_*steps.py", "sale_steps.py"],
)
