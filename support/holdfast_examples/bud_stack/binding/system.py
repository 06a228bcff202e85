"""Registers bud-stack's settings, vocabulary, fault targets and steps with holdfast."""

from __future__ import annotations

from holdfast.plugin.system import System
from holdfast_examples.bud_stack.binding.settings import Own

SYSTEM = System(
    "bud-stack",
    own=Own,
    installation=f"{__package__}.installation:BudStack",
    words=f"{__package__}.words:WORDS",
    victims=f"{__package__}.victims:OWN",
    steps=["bud_stack_*steps.py"],
)
