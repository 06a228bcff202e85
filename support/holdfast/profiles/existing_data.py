"""The section `existing_data` of a profile: the team's own data, which a change or a fault must leave intact."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Literal, Self

from pydantic import Field, field_validator, model_validator

from holdfast.profiles import sentences
from holdfast.profiles.actions import PLACEHOLDER, Path
from holdfast.profiles.section import Section
from holdfast.profiles.stores import StoreSection
from holdfast.profiles.website import Web

_ONLY_COUNTS = re.compile(r"select\s+count\s*\((?!.*\bgroup\s+by\b)", re.IGNORECASE | re.DOTALL)


class ExistingData(Section):
    """Rows that are read before and after a change, by either a `query` or an `action`."""

    query: str = ""
    """one SELECT statement for a SQL database. It runs in a read-only transaction, with the store's `account`"""
    store: str = ""
    """the store that runs `query`, if the profile has several databases"""
    database: str = ""
    """the database in which `query` runs. The default is that of the store's `account`"""
    action: str = ""
    """a website's actions that only read, written as in a step, such as `signs in and lists the orders`"""
    rows: Path | None = None
    """a JSONPath that selects the rows in the last response of `action`, such as $.orders[*].id. Without it, the whole
    response is compared"""
    compare: Literal["checksum", "count", "nothing_missing"] = "checksum"
    """what must hold: the same rows in any order, the same number of rows, or that every row is still there while new
    ones may be added"""
    timeout_s: float = Field(default=60, gt=0, le=600)
    """the longest that reading the rows of `query` may take, in seconds"""

    @field_validator("query")
    @classmethod
    def _strip_terminator(cls, query: str) -> str:
        return query.strip().removesuffix(";")

    @model_validator(mode="after")
    def _check_key_combinations(self) -> Self:
        if bool(self.query) == bool(self.action):
            raise ValueError("write either `query` or `action`")
        if self.query and self.rows:
            raise ValueError("`rows` is only for an `action`: select the rows in the query")
        if self.action and (extra := self.model_fields_set & {"store", "database", "timeout_s"}):
            raise ValueError(f"`{min(extra)}` is only for a `query`")
        if self.rows and PLACEHOLDER.search(self.rows):
            raise ValueError("`rows` takes no placeholders: write the value itself")
        if self.compare == "checksum":
            return self
        if self.action and not self.rows:
            raise ValueError(f"`compare: {self.compare}` needs `rows`, a JSONPath such as $.orders[*].id")
        if _ONLY_COUNTS.match(self.query):
            raise ValueError("this query always returns one row: select the rows themselves, or leave out `compare`")
        return self

    def store_in(self, stores: Mapping[str, StoreSection]) -> str:
        """Return the name of the store that runs the query. Raise ValueError unless exactly one can."""
        databases = [name for name, store in stores.items() if store.runs_sql]
        if self.store in databases or (not self.store and len(databases) == 1):
            return self.store or databases[0]
        if not databases or self.store in stores:
            raise ValueError("a `query` needs a SQL database: read other data with an `action`")
        raise ValueError(f"set `store` to one of {', '.join(databases)}")

    def website_in(self, websites: Mapping[str, Web]) -> str:
        """Return the name of the website that has the actions. Raise ValueError unless exactly one has."""
        names = [name for name, site in websites.items() if sentences.match_actions(self.action, list(site.actions))]
        if not names:
            raise ValueError(f'no website has "{self.action}" among its `actions`')
        if len(names) > 1:
            raise ValueError(f'"{self.action}" is an action of {" and ".join(names)}: give them different names')
        return names[0]
