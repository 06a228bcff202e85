"""Registers jewelry-shop with holdfast: its settings, installation, vocabulary and steps."""

from __future__ import annotations

from holdfast.plugin.system import System
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings

SYSTEM = System(
    "jewelry-shop",
    own=JewelryShopSettings,
    installation=f"{__package__}.installation:JewelryShop",
    words=f"{__package__}.words:WORDS",
    victims=f"{__package__}.victims:OWN",
    types=f"{__package__}.parameters:TYPES",
    steps=["jewelry_shop_*steps.py", "sale_steps.py"],
)
