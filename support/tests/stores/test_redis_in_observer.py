"""The host's redis package works in the observer's process, which has only the packages that it was sent."""

import pytest

from support.tests.observer.test_bundle import observing
from support.tests.patience import HUNG_S
from support.tests.stores.lab import ADDRESSES, PASSWORD


@pytest.mark.servers
def test_the_observer_writes_to_a_real_redis_and_reads_it_back(servers, tmp_path, monkeypatch):
    servers.start_replicated(addresses=ADDRESSES[:1])
    commands = [["SET", "ring", "gold"], ["MGET", "ring", "missing"]]
    with observing(tmp_path, monkeypatch, profiles=[]) as (observer, _):
        replies = observer.ask_redis(ADDRESSES[0], servers.port, PASSWORD, commands, within=HUNG_S)
    assert list(replies) == ["OK", ["gold", None]]
