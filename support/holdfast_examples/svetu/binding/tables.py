"""The tables in which each backend keeps its listings, as SQL subqueries with the same columns for all of them."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class ListingTables:
    """What {listings} and {pictures} stand for in a statement for one backend's database."""

    name: str
    listings: str
    pictures: str  # has the columns listing_id, url, display_order and is_main

    def fill_in(self, statement: str) -> str:
        """Replace {listings} and {pictures} in a statement. Each must be followed by an alias."""
        return statement.replace("{listings}", self.listings).replace("{pictures}", self.pictures)


SERVICE_TABLES = ListingTables("listings", "listings", "(SELECT *, is_primary AS is_main FROM listing_images)")
# The names that the team's tests use.
MONOLITH_TABLES = ListingTables("marketplace_listings", "marketplace_listings", "listing_images")
# The names that the monolith's migrations create. Removed listings are deleted, and pictures have no stored order.
C2C_TABLES = ListingTables(
    "c2c_listings",
    "(SELECT id, user_id, category_id, storefront_id, title, description, price, status,"
    " created_at::timestamptz, updated_at::timestamptz, false AS is_deleted FROM c2c_listings)",
    "(SELECT listing_id, public_url AS url, is_main,"
    " rank() OVER (PARTITION BY listing_id ORDER BY is_main DESC, id) AS display_order FROM c2c_images)",
)
