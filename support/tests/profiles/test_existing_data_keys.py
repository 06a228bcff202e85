"""Mistakes in the section `existing_data`."""

import pytest
from pydantic import ValidationError

from holdfast.profiles import Profile

DATABASE = {"statefulset": "db", "account": {"secret": "db/password"}}
PROFILE = {
    "promises": [],
    "cluster": {"namespace": "shop"},
    "postgres": {"orders": DATABASE, "users": DATABASE},
    "redis": {"sessions": {"statefulset": "redis"}},
    "web": {"shop": {"url": "http://shop", "actions": {"lists the orders": {"get": "/orders"}}}},
}


@pytest.mark.parametrize(
    ("entry", "message"),
    [
        ({}, "either `query` or `action`"),
        ({"query": "SELECT 1"}, "set `store` to one of orders, users"),
        ({"query": "SELECT 1", "store": "sessions"}, "needs a SQL database"),
        ({"query": "SELECT 1", "store": "orders", "rows": "$[*]"}, "`rows` is only for an `action`"),
        ({"query": "select count(*) from orders", "store": "orders", "compare": "count"}, "always returns one row"),
        ({"action": "lists the orders", "rows": "$[?@.id=={id}]"}, "takes no placeholders"),
        ({"action": "lists the users"}, "no website has"),
        ({"action": "lists the orders", "compare": "count"}, "needs `rows`"),
        ({"action": "lists the orders", "database": "shop"}, "`database` is only for a `query`"),
    ],
)
def test_an_entry_that_could_not_be_compared_is_rejected(entry, message):
    with pytest.raises(ValidationError, match=message):
        Profile.model_validate(PROFILE | {"existing_data": {"ours": entry}})
