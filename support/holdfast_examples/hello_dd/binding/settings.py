"""What only the online store's promises need of a profile (key `own`)."""

from __future__ import annotations

from pydantic import Field

from holdfast.profiles.model import Section


class Own(Section):
    """How a deployment of the store differs from another."""

    failure_token: str = Field(pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the token with which staff may simulate failures"""
    product_prefix: str = Field("acc-", pattern=r"^[A-Za-z0-9-]{1,20}$")
    """what the ids of products begin with that the suite makes; they stay, since the store removes none"""
