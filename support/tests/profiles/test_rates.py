import pytest
from pydantic import ValidationError

from holdfast.profiles.rates import parse_rate
from holdfast.profiles.website import Web


@pytest.mark.parametrize(
    ("text", "per_second"),
    [("once a second", 1), ("twice a second", 2), ("30 times a minute", 0.5), ("20 users", 20), ("1 user", 1)],
)
def test_a_rate_is_read_as_requests_a_second(text, per_second):
    assert parse_rate(text) == per_second


@pytest.mark.parametrize(("rate", "remedy"), [(5, "such as"), ("0 users", "such as"), ("once a minute", "lowest rate")])
def test_a_website_with_another_rate_is_rejected_with_a_remedy(rate, remedy):
    with pytest.raises(ValidationError, match=remedy):
        Web(url="http://shop", rate=rate)
