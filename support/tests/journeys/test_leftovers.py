"""Test data is registered before it is written, and reported as left over until it is removed or dismissed."""

import json
import re
import time
from argparse import Namespace
from dataclasses import replace
from datetime import timedelta

import pytest

from holdfast.base.errors import Refusal
from holdfast.commands import cluster_commands
from holdfast.facts.redaction import REDACTOR
from holdfast.journeys import repeated
from holdfast.kube import ApiError
from holdfast.observer import agents, leftovers
from holdfast.observer.leftovers import ConfigMapBook, Leftover, LeftoverCounter, LeftoverTracker
from holdfast.observer.presence import Presence
from holdfast.scenario.cleanup import left_data
from holdfast.scenario.world import Things
from support.tests.controls.control import fake
from support.tests.fakes.config_maps import ConfigMaps
from support.tests.fakes.platforms import on_cluster
from support.tests.journeys.lab import API, ORDERS, with_action_keys
from support.tests.journeys.shop import ShopResponse
from support.tests.journeys.test_clean_up import left, signed_in, stored_but


def notices(lab):
    return leftovers.notices(lab.cluster.config_maps, "x")


def leave(cluster, prefix, run="r1", namespace="x", count=3):
    note = LeftoverTracker(
        ConfigMapBook(cluster, namespace), run, Leftover('the website "blog"', "comments", prefix, "Remove them.")
    )
    note.shares.append(LeftoverCounter(lambda: (count, count)))
    note.close()


@pytest.mark.parametrize("how", ["does", "repeats"])
def test_the_leftover_entry_exists_from_before_the_first_write_until_clean_up(lab, how):
    scenario, snapshots = signed_in(lab, API), []
    lab.shop.hook = lambda request: snapshots.append(notices(lab)) if request.line == "POST /api/orders" else None
    getattr(scenario, how)("Ann", "orders 1 ring")
    (notice,) = snapshots[0]
    assert re.sub(r"\(.*UTC\)", "(then)", notice) == (
        'Test data in the website "shop" of the namespace x, left by the killed run r7 (then): about 1 record of '
        f'"orders 1 ring", whose name begins with {(prefix := left(lab)[1][:10])}. Remove them with the requests of '
        f'the action "cancels the order". `holdfast status --forget {prefix}` dismisses this notice.'
    )
    assert (scenario.run_clean_ups(), left(lab), notices(lab)) == ([], ["old"], [])


def test_the_estimate_for_a_killed_run_bounds_the_actual_record_count(lab):
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes(10)
    scenario.world.traffic.customer.system.left_data.record()
    least, most = map(int, re.search(r"about (\d+) to (\d+) records", notices(lab)[0]).groups())
    assert 10 < least < most
    assert len(left(lab)) < most
    scenario.world.suite.faults.cached_value = "a Lease, after whose end the janitor ends the traffic"
    least, sooner = scenario.world.traffic.estimate_attempts(time.monotonic())
    assert least < sooner < most <= scenario.world.installation.profile.most_journeys


def test_the_estimate_for_a_killed_run_allows_for_a_raised_rate(lab):
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    traffic = scenario.world.traffic
    scenario.world.suite.faults.cached_value = "a Lease, after whose end the janitor ends the traffic"
    peak_rate = traffic.specification.max_rate
    assert peak_rate > traffic.probe.rate

    _, most = traffic.estimate_attempts(time.monotonic() - 10)

    assert most >= peak_rate * (10 + repeated._ORPHANED_S)


def test_the_estimate_for_slow_traffic_allows_for_the_time_after_a_kill(lab):
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    traffic = scenario.world.traffic
    traffic.probe = replace(traffic.probe, rate=2.0)
    traffic.specification = replace(traffic.specification, max_rate=0.0)

    least, most = traffic.estimate_attempts(time.monotonic() - 300)

    assert most - least == 2 * repeated._ORPHANED_S


def test_the_short_form_of_a_write_is_named_by_its_key_in_the_profile(lab):
    write = {"path": "/api/orders", "body": {"reference": "{id}"}, "read": "/api/orders?reference={id}"}
    lab.shop.public = True
    lab.scenario(write={**write, "remove": "/api/orders/{id}"}).start_default_traffic("writing")
    assert "Remove each with DELETE at the path of `write.remove` in the profile." in notices(lab)[0]


@pytest.mark.parametrize("why", ["no undo", "refused", "kept on purpose", "answers lost"])
def test_a_finished_run_reports_how_many_records_it_has_not_removed(lab, why):
    scenario = signed_in(lab, with_action_keys(API, ORDERS, undone_by=None) if why == "no undo" else API)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes()
    if why == "answers lost":
        stored_but(lab, ShopResponse(0))
        scenario.wait_for_attempts()
    scenario.world.traffic.stop()
    lab.shop.hook = lambda request: ShopResponse(409) if why == "refused" and request.method == "DELETE" else None
    scenario.world.clean_ups.run(keep=why == "kept on purpose")
    (notice,) = notices(lab)
    assert "not removed by the run r7" in notice
    assert f"{'up to' if why == 'answers lost' else 'about'} {len(left(lab)) - 1} records" in notice
    assert ("undone_by" in notice) is (why == "no undo")


@pytest.mark.parametrize("status", [409, 503])
def test_a_run_reports_what_it_leaves_and_counts_only_confirmed_writes_as_records(lab, monkeypatch, status):
    reported = []
    monkeypatch.setattr(left_data, "attach_left_record", lambda _, record: reported.append(record))
    scenario = signed_in(lab, API)
    scenario.repeats("Ann", "orders 1 ring")
    scenario.wait_for_successes()
    lab.shop.hook = lambda _: ShopResponse(status)
    scenario.wait_for_attempts()
    scenario.world.traffic.stop()
    lab.shop.hook = lambda _: ShopResponse(503)
    (error,) = scenario.run_clean_ups()
    (notice,) = leftovers.describe("x", reported)
    stored = len(left(lab)) - 1
    assert error.startswith(f"{stored} written records could not be deleted")
    assert f"about {stored} records" in notice
    assert ("more writes are stored is unknown" in notice) is (status == 503)
    assert notices(lab) == [notice]


def test_the_notice_names_undone_by_and_not_the_last_of_its_steps(lab):
    actions = with_action_keys(API, ORDERS, undone_by="withdraws the order")
    actions["withdraws the order"] = {"steps": ["sees the order", "cancels the order"]}
    signed_in(lab, actions).does("Ann", "orders 1 ring")
    assert 'with the requests of the action "withdraws the order"' in notices(lab)[0]


def test_a_write_that_was_refused_leaves_no_record(lab):
    scenario = signed_in(lab, with_action_keys(API, ORDERS, undone_by=None))
    lab.shop.pages["POST /api/orders"] = ShopResponse(409)
    with pytest.raises(AssertionError):
        scenario.does("Ann", "orders 1 ring")
    assert (scenario.run_clean_ups(), notices(lab)) == ([], [])


def test_a_leftover_entry_is_short_and_has_no_secret(lab):
    REDACTOR.register("a-secret-in-a-sentence")
    data = lab.scenario(API).world.installation.left_data
    data.track(Leftover("here", f"a-secret-in-a-sentence {'x' * 5000}", "hf1", ""))
    stored = json.dumps(lab.cluster.config_maps.bodies)
    assert ("hf1" in stored, "a-secret" in stored, len(stored) < 2000) == (True, False, True)


def test_a_failure_to_save_a_leftover_entry_is_reported(lab, monkeypatch):
    def refuse(*_):
        raise ApiError(403, "Forbidden", "by a policy")

    caveats, scenario = [], signed_in(lab, API)
    monkeypatch.setattr(left_data, "attach_caveat", caveats.append)
    monkeypatch.setattr(lab.cluster.config_maps, "patch", refuse)
    scenario.does("Ann", "orders 1 ring")
    assert f"could not record that it has test data with the prefix {left(lab)[1][:10]}" in caveats[0]


@pytest.mark.parametrize("killed", [False, True])
def test_a_killed_run_is_reported_but_an_active_run_is_not(monkeypatch, killed):
    cluster = ConfigMaps()
    (run := Presence(cluster, "r1")).renew()
    leave(cluster, "hf1")

    def sleep(seconds):
        cluster.ahead += 10 * seconds
        if not killed and cluster.ahead % 10 == 0:
            run.renew()

    monkeypatch.setattr(leftovers, "SYSTEM_CLOCK", fake(sleep=sleep))
    monkeypatch.setattr(cluster, "now", lambda begun=cluster.now(): begun + timedelta(seconds=cluster.ahead))  # noqa: B008
    assert len(leftovers.notices(cluster, "x")) == killed
    assert leftovers.notices(cluster, "x", own_run="r1") == []
    assert ConfigMapBook(cluster, "x").forget(lambda _: True) == killed


def test_leftover_entries_are_capped_aggregated_and_separate_per_namespace():
    cluster = ConfigMaps()
    leave(cluster, "theirs", namespace="y")
    for number in range(leftovers.MAX_RECORDS + 5):
        cluster.ahead += 1
        leave(cluster, f"hf{number:03d}", f"r{number}")
    (ours,), (theirs,) = (leftovers.notices(cluster, namespace) for namespace in "xy")
    assert "100 runs, the last r104" in ours
    assert "about 300 comments, whose names begin with hf005, hf006" in ours
    assert ("theirs" in ours, "theirs" in theirs, "hf005" in theirs) == (False, True, False)


def test_status_lists_leftovers_on_an_existing_cluster_until_dismissed(monkeypatch, capsys):
    cluster = ConfigMaps()
    cluster.list = lambda *_, **__: []  # no fault is active
    monkeypatch.setattr(agents, "unversioned_observer_warnings", lambda _: [])
    platform = fake(status=lambda: fake(name="existing", summary="answers", nodes=[], running=True))
    where = fake(platform=platform, connect=lambda: cluster, profiles={"p": fake(cluster=fake(namespace="x"))})
    monkeypatch.setattr("holdfast.runner.platform_choice.choose_and_export", lambda _: fake(cluster=where))
    for prefix in ("hf1", "hf2", "hf3"):
        leave(cluster, prefix)

    def named(forget=""):
        assert cluster_commands.status(Namespace(forget=forget)) == 0
        return sorted(set(re.findall(r"hf\d", capsys.readouterr().out)))

    assert (named(), named("hf2")) == (["hf1", "hf2", "hf3"], ["hf1", "hf3"])
    with pytest.raises(Refusal, match="with the prefix hf9"):
        named("hf9")
    capsys.readouterr()
    assert (named("all"), named()) == ([], [])


def test_a_store_clears_only_its_own_notices(lab):
    stores = dict.fromkeys(("orders", "users"), fake(noun="database"))

    def of(subject, run):
        profile = fake(stores=stores, cluster=fake(namespace="x"))
        suite = fake(platform=on_cluster(lab.cluster), profile=profile, run=run)
        return left_data.ScenarioLeftovers(
            fake(things=Things(), suite=suite, subject=subject, clean_ups=fake(add=lambda _, end: ends.append(end)))
        )

    ends = []
    for subject, prefix in (("orders", "a-1"), ("orders", "b-1"), ("users", "a-2")):
        of(subject, "killed").track(Leftover('the store "database"', "tables", prefix, "Remove them."))
    for end in ends:
        end()
    of("orders", "uninstall").forget_removed("tables", -60.0, prefix="a-")
    reported = [re.search(r'the store "(\w+)".* begins? with (.*?)\. ', notice).groups() for notice in notices(lab)]
    assert sorted(reported) == [("orders", "b-1"), ("users", "a-2")]
