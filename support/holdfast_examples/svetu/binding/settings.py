"""What only the marketplace's promises need of a profile (key `own`)."""

from __future__ import annotations

from pydantic import Field

from holdfast.plugin.system import Section


class Own(Section):
    """How a deployment of the marketplace differs from another."""

    signing_key: str = Field(pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the private key that signs sign-ins: the suite makes those of its customers with it"""
    rollout: str
    """the ConfigMap with the settings of the roll-out"""
    invited: list[int] = Field(min_length=1)
    """the numbers of the customers who use the listings service before everyone else"""
    search_index: bool = False
    """whether the listings service searches its table search_documents, and says so in X-Search-Source"""
    grpc_package: str = Field("listings.v1", pattern=r"^\w+(\.\w+)*$")
    """the package of ListingsService in the deployment's .proto"""
    copier: bool = True
    """whether the workload `copier` keeps the example's tables marketplace_listings and listings the same"""
    side_headers: bool = True
    """whether the monolith says who has answered, in X-Served-Side and X-Fallback"""
    publish_keys: bool = True
    """whether a listing that is published again is known by its Idempotency-Key header"""
    grpc_health: bool = True
    """whether the listings service answers grpc.health.v1; otherwise only its `health` page is asked"""
    error_codes: bool = True
    """whether the monolith's refusals have the example's `error.code`; otherwise only their status is judged"""
    market_telemetry: bool = True
    """whether log lines have the example's JSON fields, and the monolith its marketplace_* metrics"""
