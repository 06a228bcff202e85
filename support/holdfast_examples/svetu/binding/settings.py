"""The profile's `own` section for the marketplace."""

from __future__ import annotations

from pydantic import Field

from holdfast.plugin.system import Section


class OpenSearchIndex(Section):
    """The OpenSearch index of the listings service."""

    url: str = Field(pattern=r"^https?://[^/@\s]+/?$")
    """the address of OpenSearch, as the observer reaches it"""
    index: str = Field("marketplace_listings", min_length=1)
    """the name of the index, or an alias"""
    user: str = "admin"
    """the user as whom holdfast signs in, if `password` is set"""
    password: str = Field("", pattern=r"^([^/]+/[^/]+)?$")
    """<secret>/<key> of that user's password"""


class MarketplaceSettings(Section):
    """The settings that describe your deployment of the marketplace."""

    signing_key: str = Field(pattern=r"^[^/]+/[^/]+$")
    """<secret>/<key> of the private key with which holdfast signs the JWTs of its test customers"""
    rollout: str
    """the ConfigMap or the Compose service with the rollout settings"""
    invited: list[int] = Field(min_length=1)
    """the user ids of the invited (canary) customers, who use the listings service before everyone else"""
    categories: list[int] = Field([1, 2], min_length=2, max_length=2)
    """the ids of two categories in which holdfast may publish listings"""
    drafts: bool = False
    """whether a new listing is a draft, which holdfast must activate before a search can find it"""
    search_index: bool | OpenSearchIndex | None = None
    """a search index: `{url, index, user, password}` of OpenSearch, or `true` for the example's table"""
    grpc_package: str = Field("listings.v1", pattern=r"^\w+(\.\w+)*$")
    """the package of ListingsService in the deployment's .proto"""
    copier: bool = True
    """whether the workload `copier` keeps both databases in sync, and they have all of the example's columns"""
    side_headers: bool = True
    """whether the monolith reports which backend served a request, in X-Served-Side and X-Fallback"""
    publish_keys: bool = True
    """whether a repeated request to publish a listing is recognised by its Idempotency-Key header"""
    small_pool: bool = True
    """whether each pod of the listings service is set to at most 10 database connections"""
    grpc_health: bool = True
    """whether the listings service implements grpc.health.v1; otherwise only its `health` path is checked"""
    error_codes: bool = True
    """whether the monolith's error responses have the example's `error.code`; otherwise only their status is checked"""
    market_telemetry: bool = True
    """whether log lines have the example's JSON fields, and metrics show the gRPC connection and circuit breaker"""
