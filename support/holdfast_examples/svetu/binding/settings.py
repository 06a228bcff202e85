"""The profile's `own` section for the marketplace."""

from __future__ import annotations

from pydantic import Field

from holdfast.plugin.system import Section


class MarketplaceSettings(Section):
    """The settings that describe your deployment of the marketplace."""

    signing_key: str = Field(pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the private key with which holdfast signs the JWTs of its test customers"""
    rollout: str
    """the ConfigMap or the Compose service with the rollout settings"""
    invited: list[int] = Field(min_length=1)
    """the user ids of the invited (canary) customers, who use the listings service before everyone else"""
    search_index: bool = False
    """whether the listings service searches its table search_documents, and says so in X-Search-Source"""
    grpc_package: str = Field("listings.v1", pattern=r"^\w+(\.\w+)*$")
    """the package of ListingsService in the deployment's .proto"""
    copier: bool = True
    """whether the workload `copier` keeps the example's tables marketplace_listings and listings in sync"""
    side_headers: bool = True
    """whether the monolith reports which backend served a request, in X-Served-Side and X-Fallback"""
    publish_keys: bool = True
    """whether a repeated request to publish a listing is recognised by its Idempotency-Key header"""
    grpc_health: bool = True
    """whether the listings service implements grpc.health.v1; otherwise only its `health` path is checked"""
    error_codes: bool = True
    """whether the monolith's error responses have the example's `error.code`; otherwise only their status is checked"""
    market_telemetry: bool = True
    """whether log lines have the example's JSON fields, and the monolith exports the marketplace_* metrics"""
