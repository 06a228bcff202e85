"""Switches for deliberate defects, which prove that the tests can fail. All are off by default."""

from shop.config import SWITCHES, config


def sabotaged(switch: str) -> bool:
    """Return whether the deliberate defect with this name is switched on. Raise KeyError for an unknown name."""
    if switch not in SWITCHES:
        raise KeyError(switch)
    return switch in config.shop_switch
