"""The cache's matchers report each way of breaking a promise about baskets, roles, writes, sessions and jobs."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.observer.clients.http import HttpResponse
from holdfast.observer.observer import ObserverError
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.redis import durability, failover, roles
from holdfast.stores.redis.view import CacheView, RedisServerState
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast_examples.jewelry_shop.binding.background import jobs, queued_work
from holdfast_examples.jewelry_shop.binding.sales import baskets
from holdfast_examples.jewelry_shop.binding.sign_in import web_session
from support.tests.checks.test_views import watcher
from support.tests.explained import raises_explained

POD = Pod("redis-0", "u0", "10.0.0.1", "n1", True, "r1", {}, 0, False, "")

# ---------------------------------------------------------------- baskets

STORE: Any = None  # no matcher uses it
KEPT = durability.StoredValue(baskets.Baskets(STORE), durability.CacheValue("b", "two rings"), 300.0, 100.0, 100.1)
AT_120 = durability.ValueReading("redis-0", "two rings", 280.0, 120.0, 120.1)
NAMES = ("redis-0", "redis-1", "redis-2", "the shop")


def lost(server: str, how: str, at: float, *, master: bool = False, **change: Any) -> durability.ServerLoss:
    readings = [durability.ValueReading(name, "two rings", 400.0 - at, at, at + 0.1) for name in NAMES]
    return replace(durability.ServerLoss(server, how, master, 5.0, "", readings[:3], readings[3]), **change)


def emptied(loss: durability.ServerLoss) -> durability.ServerLoss:
    return replace(loss, server_readings=[replace(reading, content=None) for reading in loss.server_readings])


GOOD = [lost("redis-0", "crashed", 110, master=True)] + [
    lost(f"redis-{n}", "deleted", 120 + n * 10, master=n == 0) for n in range(3)
]
LOSSES = durability.ServerLosses(KEPT, 3, GOOD)


def test_a_basket_that_survives_every_server_loss_passes() -> None:
    assert durability.recover_with_value(60).matches(LOSSES)
    assert durability.preserve_value_for_client().matches(LOSSES)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"content": None}, "redis-0 does not have the basket any more"),
        ({"content": "one ring"}, "different content than was stored: 'one ring'"),
        ({"ttl_s": -1.0}, "never expires"),
        ({"ttl_s": 299.0}, "reports a TTL of 299 s"),
        ({"ttl_s": 100.0}, "reports a TTL of 100 s"),
        ({"error": "does not respond"}, "redis-0 does not respond"),
    ],
)
def test_a_missing_or_changed_basket_or_a_wrong_ttl_is_reported(change: dict[str, Any], expected: str) -> None:
    assert AT_120.differences_from(KEPT) == []
    assert expected in "; ".join(replace(AT_120, **change).differences_from(KEPT))


def test_a_basket_must_be_on_the_expected_number_of_servers() -> None:
    matcher = durability.is_stored_on_servers(2, KEPT)
    assert matcher.matches([AT_120, AT_120])
    assert "1 servers instead of 2" in mismatch(matcher, [AT_120])
    assert "does not have the basket" in mismatch(matcher, [AT_120, replace(AT_120, content=None)])


@pytest.mark.parametrize(
    ("losses", "expected"),
    [
        ([emptied(GOOD[0])], "basket is gone from the cache: no server has it after the master redis-0 was crashed"),
        ([GOOD[0], emptied(GOOD[2])], "gone from the cache: no server has it after redis-1 was deleted"),
        ([replace(GOOD[0], recovery_s=61.0), *GOOD[1:]], "redis-0 took 61.0 s to recover"),
        (
            [replace(GOOD[0], recovery_s=None, recovery_problem="redis-0 is not ready")],
            "redis-0 had not recovered after 90 s",
        ),
    ],
)
def test_a_lost_basket_or_a_late_recovery_is_reported(losses: list[durability.ServerLoss], expected: str) -> None:
    seen = replace(LOSSES, losses=losses)
    assert expected in mismatch(durability.recover_with_value(60), seen)


@pytest.mark.parametrize(
    "losses",
    [
        [replace(loss, was_master=False) for loss in GOOD],
        GOOD[:3],
        [replace(GOOD[0], server_readings=GOOD[0].server_readings[:2]), *GOOD[1:]],
    ],
)
def test_incomplete_server_losses_are_inconclusive(losses: list[durability.ServerLoss]) -> None:
    with pytest.raises(Unknown):
        durability.recover_with_value(60).matches(replace(LOSSES, losses=losses))


def test_a_basket_that_expired_during_the_test_is_inconclusive() -> None:
    late = replace(
        GOOD[3],
        server_readings=[replace(reading, before=401.0, after=401.5, ttl_s=0.0) for reading in GOOD[3].server_readings],
    )
    with raises_explained(Unknown, headline="longer than"):
        durability.recover_with_value(60).matches(replace(LOSSES, losses=[*GOOD[:3], late]))


def test_a_basket_that_the_shop_lacks_or_whose_ttl_rose_is_reported() -> None:
    gone = [replace(loss, client_reading=replace(loss.client_reading, content=None)) for loss in GOOD]
    assert "the shop does not have the basket" in mismatch(
        durability.preserve_value_for_client(), replace(LOSSES, losses=gone)
    )
    first, second = (
        replace(GOOD[0].client_reading, ttl_s=287.0),
        replace(GOOD[1].client_reading, ttl_s=288.5, before=114, after=114),
    )
    risen = [replace(GOOD[0], client_reading=first), replace(GOOD[1], client_reading=second)]
    assert "rose from 287 s" in mismatch(durability.preserve_value_for_client(), replace(LOSSES, losses=risen))
    with pytest.raises(Unknown):
        durability.preserve_value_for_client().matches(replace(LOSSES, losses=[]))


# ---------------------------------------------------------------- roles


def sample(at: float, first: str, second: str = "master", process: str = "new", age: float = 0.0) -> roles.RoleSample:
    servers = {"redis-0": roles.RoleReply(first, process, age), "redis-1": roles.RoleReply(second, "x", 900)}
    return roles.RoleSample(at, servers)


SAMPLES = [sample(0.0, "slave", process="old")] + [sample(0.2 * n, "slave", age=0.2 * n) for n in range(1, 50)]
RESTARTED = roles.RestartedServer("redis-0", "old", "redis-1", 0.0, 10.0, SAMPLES)


def test_one_master_in_every_sample_passes() -> None:
    assert roles.never_two_masters().matches(RESTARTED)


def test_a_second_master_is_reported() -> None:
    two = [*SAMPLES[:10], sample(2.0, "master"), *SAMPLES[11:]]
    text = mismatch(roles.never_two_masters(), replace(RESTARTED, samples=two))
    assert "restarted first server came up as second master" in text
    assert (
        "redis-0 and redis-1 were masters at the same time in 1 of 50 samples, starting 2.0 s into the restart" in text
    )


@pytest.mark.parametrize(
    "samples",
    [
        SAMPLES[:20],
        [sample(original.at, "slave", process="old") for original in SAMPLES],
        [SAMPLES[0]] + [sample(original.at, "slave", age=9.0) for original in SAMPLES[1:]],
        [original if number < 10 else sample(original.at, "", process="") for number, original in enumerate(SAMPLES)],
    ],
)
def test_too_few_role_samples_are_inconclusive(samples: list[roles.RoleSample]) -> None:
    with pytest.raises(Unknown):
        roles.never_two_masters().matches(replace(RESTARTED, samples=samples))


def test_the_restarted_server_must_replicate_the_same_master() -> None:
    first, second = (
        RedisServerState(POD, "slave", [], "up"),
        RedisServerState(replace(POD, name="redis-1"), "master", [], ""),
    )
    watching = [watcher(0, master="redis-1.headless")] * 3
    matcher = roles.rejoined_as_replica(RESTARTED)
    assert matcher.matches(CacheView([first, second], watching, 2))
    assert "redis-0 is master" in mismatch(matcher, CacheView([replace(first, role="master"), second], watching, 2))
    assert "no link" in mismatch(matcher, CacheView([replace(first, master_link_status="down"), second], watching, 2))
    assert "no master" in mismatch(matcher, CacheView([first], watching, 2))


# ---------------------------------------------------------------- refusals


def write(at: float, outcome: Any, error: str = "") -> Attempt:
    return Attempt("cache", int(at * 20), at, at, at + 0.01, outcome, error)


REFUSED = [write(5 + n / 20, "fail", "NOREPLICAS Not enough good replicas") for n in range(80)]
STORED = LedgerVerdict("redis-0", 300, 200, 300, [], [], [], [], 0, 0)
REFUSALS = failover.WritesWithoutReplica(5.0, REFUSED, STORED, {"min-replicas-max-lag": "60"}, 1.2)


def test_rejecting_all_writes_without_a_replica_passes() -> None:
    assert failover.rejects_unreplicated_writes().matches(REFUSALS)
    assert failover.accepts_writes_again(2).matches(REFUSALS)


def test_unreplicated_writes_are_reported_with_the_setting() -> None:
    seen = replace(REFUSALS, attempts=[*REFUSED, write(9.0, "uncopied")])
    text = mismatch(failover.rejects_unreplicated_writes(), seen)
    assert "cache accepts writes that no replica has: 1 of 81" in text
    assert "min-replicas-max-lag 60" in text
    assert "2 rejected writes were stored anyway" in mismatch(
        failover.rejects_unreplicated_writes(), replace(REFUSALS, stored=replace(STORED, phantom=["a", "b"]))
    )
    assert "still not being replicated" in mismatch(
        failover.accepts_writes_again(2), replace(REFUSALS, recovery_s=None)
    )
    assert "1.2 s to recover after the replicas resumed" in mismatch(failover.accepts_writes_again(1), REFUSALS)


@pytest.mark.parametrize("tried", [REFUSED[:10], [*REFUSED, write(9.0, "info", "timed out")], []])
def test_too_few_noreplicas_errors_or_other_errors_are_inconclusive(tried: list[Attempt]) -> None:
    with pytest.raises(Unknown):
        failover.rejects_unreplicated_writes().matches(replace(REFUSALS, attempts=tried))


# ---------------------------------------------------------------- visitors


def page(at: float, ok: bool = True, status: int = 200) -> Attempt:
    return Attempt("page-0", int(at), at, at, at + 0.1, "ok" if ok else "fail", "" if ok else "no", status)


PAGES = (
    [page(at) for at in range(8)] + [page(at, False, 503) for at in range(8, 16)] + [page(at) for at in range(16, 45)]
)
BEFORE = web_session.BrowserSession("e2e.owner", "c", "jewelry:c", "content")
VISITS = web_session.DashboardVisits({"django-1": PAGES}, 8.5, 9.0, 38.5, BEFORE, ("jewelry:c", "content"), [])


def test_a_visitor_who_is_recognised_again_in_time_passes() -> None:
    assert web_session.stay_signed_in(12).matches(VISITS)
    assert web_session.keeps_the_stored_sign_in().matches(VISITS)
    assert "cookie" not in repr(BEFORE)


@pytest.mark.parametrize(
    ("bad", "expected"),
    [
        (page(30, False, 302), "django-1 redirects to the sign-in page 22 s after the fault"),
        (page(30, False, 503), "django-1 fails with 'no' 22 s after the fault"),
    ],
)
def test_a_page_without_the_visitors_name_after_the_limit_is_reported(bad: Attempt, expected: str) -> None:
    pages = [bad if visit.start == 30 else visit for visit in PAGES]
    seen = replace(VISITS, pages={"django-1": pages}, causes=["application does not follow the cache master: 3"])
    text = mismatch(web_session.stay_signed_in(12), seen)
    assert text.startswith("application does not follow the cache master")
    assert expected.replace("'no'", "no") in text.replace("'no'", "no")


def test_too_few_page_loads_are_inconclusive() -> None:
    few = [visit for visit in PAGES if visit.start < 22 or visit.start > 38]
    with raises_explained(Unknown, headline="django-1.* 1 pages"):
        web_session.stay_signed_in(12).matches(replace(VISITS, pages={"django-1": few}))
    between = [page(20, False, 503) if visit.start == 20 else visit for visit in PAGES if visit.start != 21]
    with raises_explained(Unknown, headline="recovered between"):
        web_session.stay_signed_in(12).matches(replace(VISITS, pages={"django-1": between}))


def test_a_changed_or_lost_session_is_reported() -> None:
    matcher = web_session.keeps_the_stored_sign_in()
    assert "content of the stored session has changed" in mismatch(
        matcher, replace(VISITS, after=("jewelry:c", "other"))
    )
    assert "another key" in mismatch(matcher, replace(VISITS, after=("other", "content")))
    assert "0 stored sign-ins" in mismatch(matcher, replace(VISITS, after=("", "0 stored sign-ins")))


def test_a_pod_that_does_not_recognise_the_visitor_is_reported_with_the_cause() -> None:
    cause = "DJANGO_SECRET_KEY missing: sign-ins are valid on one instance only"
    matcher = web_session.is_accepted_everywhere()
    assert matcher.matches(web_session.SessionAcceptance({"a": "", "b": ""}, [cause]))
    text = mismatch(matcher, web_session.SessionAcceptance({"a": "", "b": "token_not_valid"}, [cause]))
    assert text == f"{cause}; b does not recognise the user: token_not_valid"
    assert "no pod was checked" in mismatch(matcher, web_session.SessionAcceptance({}))


def test_the_sign_in_page_must_lead_to_the_dashboard_with_a_cookie() -> None:
    good = HttpResponse("POST", "/accounts/login/", 302, "", {"location": "/dashboard/"})
    assert web_session.redirects_with_cookie().matches(web_session.SignInPage(good, True, []))
    assert not web_session.redirects_with_cookie().matches(web_session.SignInPage(good, False, []))
    refused = web_session.SignInPage(replace(good, status=503, text='{"error": "cache_unavailable"}'), False, ["cause"])
    assert mismatch(web_session.redirects_with_cookie(), refused).startswith("cause; the sign-in page returned 503")


def test_pods_without_a_connection_to_the_master_are_reported() -> None:
    other = replace(POD, name="django-2", ip="10.0.0.10")
    clients = "id=1 addr=10.0.0.1:4711 laddr=10.0.0.9:6379\nid=2 addr=10.0.0.100:4712"
    assert web_session.describe_unconnected_pods("redis-1", [POD], clients) == []
    (message,) = web_session.describe_unconnected_pods("redis-1", [POD, other], clients)
    assert message.startswith("the application does not use the current cache primary: 1 of 2 pods")
    assert "django-2" in message


# ---------------------------------------------------------------- queued work


def asked(number: int, outcome: Any = "ok", job: str = "") -> Attempt:
    facts = {"id": job or f"j{number}"} if outcome == "ok" else {}
    return Attempt("jobs", number, number, number, number + 0.1, outcome, facts=facts)


def job(name: str, **change: Any) -> jobs.StoredJob:
    return replace(jobs.StoredJob(name, "DONE", True, 5, 5, 5, True, seconds=3.0), **change)


ASKED = [asked(number) for number in range(40)]
JOBS = [job(f"j{number}") for number in range(40)]
WORK = jobs.AcceptedJobs(ASKED, JOBS, 10.0)


def test_jobs_that_run_exactly_once_pass() -> None:
    assert jobs.is_finished_once(45).matches(WORK)
    late_answer = replace(WORK, submissions=[*ASKED, asked(40, "info")], stored=[*JOBS, job("j40")])
    assert jobs.is_finished_once(45).matches(late_answer)


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        ({"stored": JOBS[1:]}, "1 accepted jobs are not stored"),
        ({"stored": [*JOBS[1:], job("j0", status="QUEUED", done=False, seconds=None)]}, "one is QUEUED"),
        ({"stored": [*JOBS[1:], job("j0", lines=10)]}, "one has 10 lines for 5 steps"),
        ({"stored": [*JOBS[1:], job("j0", lines=5, distinct_steps=4)]}, "5 lines for 5 steps"),
        ({"stored": [*JOBS[1:], job("j0", adds_up=False)]}, "5 lines for 5 steps"),
        ({"stored": [*JOBS[1:], job("j0", seconds=46.0)]}, "one took 46 s"),
        ({"stored": [*JOBS, job("j99")]}, "1 jobs are stored that were not accepted"),
        (
            {"submissions": [*ASKED, asked(40, "fail")], "stored": [*JOBS, job("j40")]},
            "1 jobs are stored that were not",
        ),
    ],
)
def test_jobs_that_went_wrong_are_reported(change: dict[str, Any], expected: str) -> None:
    seen = replace(WORK, causes=["application does not follow the cache master"], **change)
    text = mismatch(jobs.is_finished_once(45), seen)
    assert text.startswith("application does not follow the cache master")
    assert expected in text


def test_too_few_jobs_are_inconclusive() -> None:
    with pytest.raises(Unknown):
        jobs.is_finished_once(45).matches(replace(WORK, submissions=ASKED[:20], stored=JOBS[:20]))


def test_response_cookies_are_sent_back() -> None:
    text = "csrftoken=abc; expires=Sat, 01 Jan 2027 00:00:00 GMT; Path=/\nother=def; HttpOnly"
    assert (
        web_session._cookie_header(HttpResponse("GET", "/", 200, "", {"set-cookie": text}))
        == "csrftoken=abc; other=def"
    )


def test_an_unresponsive_server_has_no_role() -> None:
    answers: dict[str, Any] = {"10.0.0.1": [["slave", "m"], "run_id:abc\nuptime_in_seconds:7"]}

    def send_to_server(pod: Pod, *_: Any, **__: Any) -> Any:
        if pod.ip not in answers:
            raise ObserverError("nobody")
        return answers[pod.ip]

    cache: Any = type("Cache", (), {"send_to_server": staticmethod(send_to_server)})
    sampler = roles.RoleSampler(type("System", (), {"cache": cache})())
    assert sampler._query_role(POD, "one") == roles.RoleReply("slave", "abc", 7.0)
    assert sampler._query_role(replace(POD, ip="10.0.0.9"), "one") == roles.RoleReply("")


def test_stored_contents_are_decoded_before_they_are_compared() -> None:
    for stored in ('"two rings"', "two rings"):
        assert baskets.Baskets(STORE).plain(stored) == "two rings"


def test_without_an_application_the_value_is_written_directly_to_the_master() -> None:
    kept: dict[str, str] = {}

    def send_to_server(pod: Pod, *commands: Any) -> list[Any]:
        assert pod == POD
        if commands[0][0] == "SET":
            kept[commands[0][1]] = commands[0][2]
            return ["OK"]
        return [kept[commands[0][1]], 59_000]

    view = CacheView([RedisServerState(POD, "master", [], "")], [watcher(0, master="redis-0")], 2)
    cache = SimpleNamespace(view=lambda: view, send_to_server=send_to_server, scan_keys=lambda *_: list(kept))
    world: Any = SimpleNamespace(installation=SimpleNamespace(cache=cache))
    client, value = durability.DirectValueClient(), durability.CacheValue("v", "x")
    client.put(world, value, 60)
    shown = client.show(world, value)
    assert (shown.place, shown.content, shown.ttl_s) == ("the master", "x", 59.0)


def shop_with(view: CacheView) -> Any:
    return SimpleNamespace(cache=SimpleNamespace(view=lambda: view))


def test_jobs_are_inconclusive_if_the_master_did_not_change() -> None:
    story: Any = type("Story", (), {"primary": POD})
    other = RedisServerState(replace(POD, name="redis-1"), "master", [], "")
    named = [watcher(0, master=name) for name in ("redis-1", "redis-1", "redis-0")]
    queued_work.require_cache_failover(story, shop_with(CacheView([other], named, 2)))
    for view in (CacheView([RedisServerState(POD, "master", [], "")], named[2:], 2), CacheView([], named, 2)):
        with pytest.raises(Unknown):
            queued_work.require_cache_failover(story, shop_with(view))
