"""What only the marketplace's promises need of a profile (key `own`)."""

from __future__ import annotations

from pydantic import Field

from holdfast.profiles.model import Section


class Own(Section):
    """How a deployment of the marketplace differs from another."""

    signing_key: str = Field(pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the private key that signs sign-ins: the suite makes those of its customers with it"""
    rollout: str
    """the ConfigMap with the settings of the roll-out"""
    invited: list[int] = Field(min_length=1)
    """the numbers of the customers who use the listings service before everyone else"""
    search_index: bool = False
    """whether the listings service searches in an index"""
