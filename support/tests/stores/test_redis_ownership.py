"""holdfast never changes an application's keys, or test keys that a run in another cluster still needs."""

import pytest

from holdfast.stores.common.base_store import begin_writing
from holdfast.stores.redis import memory
from support.tests.stores.lab import write
from support.tests.stores.test_redis_outside import FIRST, Rented, alone
from support.tests.stores.test_redis_room import ONLY, crowded

pytestmark = pytest.mark.servers


def test_uninstall_leaves_the_keys_of_a_run_in_another_cluster(servers):
    alone(servers)
    here, elsewhere = Rented(servers), Rented(servers)
    traffic = begin_writing(elsewhere.cache)
    write(traffic)
    assert here.cache.remove_own_data() == ""
    assert list(here.world.installation.left_data.kept_reasons) == [f"1 keys hf:{traffic.ledger}:*"]
    assert len(elsewhere.cache.read_back(traffic)) == 1


@pytest.mark.parametrize("proof", ["its age", "the Lease of its run"])
def test_uninstall_removes_a_key_of_a_release_that_kept_no_record(servers, proof):
    alone(servers)
    here = Rented(servers)
    seconds_left = "1800" if proof == "its age" else "3600"
    servers.execute(
        FIRST, "SET", "hf:old-abcdef:copied:000001", "lg:old-abcdef:copied:000001:0a1b2c3d", "EX", seconds_left
    )
    here.world.installation.left_data.ended_runs = [] if proof == "its age" else ["old"]
    assert (here.cache.remove_own_data(), servers.execute(FIRST, "DBSIZE")) == ("1 keys hf:*", 0)


def test_uninstall_leaves_application_keys_that_are_named_like_test_keys(servers):
    alone(servers)
    cache = Rented(servers).cache
    ledger = begin_writing(cache).ledger
    servers.execute(FIRST, "SET", f"hf:{ledger}:direct:000007", "theirs")
    servers.execute(FIRST, "RPUSH", f"hf:{ledger}:direct:000008", "theirs")
    assert (cache.remove_own_data(), servers.execute(FIRST, "DBSIZE")) == ("", 2)


def test_trying_commands_outside_the_cluster_overwrites_nothing(servers):
    alone(servers)
    servers.execute(FIRST, "SET", "hf:tried", "theirs")
    Rented(servers).cache.try_out()
    assert servers.execute(FIRST, "GET", "hf:tried") == "theirs"


def test_trying_commands_in_the_cluster_overwrites_nothing(servers):
    cache = crowded(servers, 10**7).installation.cache
    servers.execute(ONLY, "MSET", "hf:tried", "theirs", "hf:room", "theirs")
    cache.try_out()
    cache.require_write_permissions(cache.leading_pod())
    assert memory._try_write(cache, cache.leading_pod()) == ""
    assert servers.execute(ONLY, "MGET", "hf:tried", "hf:room") == ["theirs", "theirs"]
