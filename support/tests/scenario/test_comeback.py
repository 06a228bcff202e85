"""The steps and the clean-up share one wait for a store's recovery: real steps on a fake cluster and clock."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import nullcontext
from dataclasses import replace
from math import inf
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import Broken, Relapse, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.limits import Limits
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks import full_recovery, write_recovery
from holdfast.checks.full_recovery import assert_fully_recovered
from holdfast.faults.pods import PodDeleted
from holdfast.observer.clients.sql import SqlError
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.injection.injector import injector, recovery_tracker_of
from holdfast.scenario.traffic import DIRECT, Writers
from holdfast.stores.common import failover, ledger, split_brain
from holdfast.stores.common.failover import new_incident
from holdfast.stores.common.primary_service import ServiceBackends
from holdfast.stores.postgres import ledger as postgres_ledger
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.ledger import StoredRow
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.profiles.test_settings import ORDERS, written
from support.tests.stores.test_one_database import NAMES, SPACE, Members, Orders, build_world

FAULT, RATE, STORE = 25.0, 10, "orders"


class Run:
    """A fake probe run whose writes fail after the fault, for as many seconds as `away` returns."""

    def __init__(self, away: Callable[[], float]) -> None:
        self.journal, self._downtime_s, self._next_seq, self.clock = Journal(), away, 0, fake(uncertainty=0.0)
        self.journal.rates, self.marks = {DIRECT: RATE}, self.journal.marks
        self.relapse = (inf, inf)  # the seconds after the fault between which writes fail again

    def read(self) -> Journal:
        while not self.journal.ended and (at := self._next_seq / RATE) < SYSTEM_CLOCK.now():
            fails = 0 <= at - FAULT < self._downtime_s() or self.relapse[0] <= at - FAULT < self.relapse[1]
            result = ("fail", "refused") if fails else ("ok", "", 0, NAMES[0], "1")
            attempt = Attempt(DIRECT, self._next_seq, at, at, at + 0.01, *result, checksum=str(self._next_seq))
            self.journal._attempts[DIRECT, self._next_seq] = attempt
            self._next_seq += 1
        return self.journal

    def attempts(self, probe: str = "") -> list[Attempt]:
        return self.read().attempts(probe)

    def mark(self, name: str) -> float:
        return self.marks.setdefault(name, SYSTEM_CLOCK.now())

    def stop(self, _: float) -> Journal:
        self.read().end_reason = "over"
        return self.journal

    def allow(self, *_: object, **__: object) -> None:
        pass

    def to_suite_time(self, at: float) -> float:
        return at


class Recording(Orders):
    """A fake cluster that records the namespace of each deletion, as the real client does."""

    def delete(self, kind: str, name: str, namespace: str | None = None, *, grace: int | None = None) -> None:
        super().delete(kind, name, namespace, grace=grace)
        self.mutations[-1] += f" in {namespace}"


class Story(Members):
    """A fake database that loses its primary, with the steps of a scenario. Times are seconds since the fault."""

    away = 4.0  # seconds for which writes fail
    lost = 0  # the number of confirmed writes that no member has

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.time, self.looks = 0.0, list[float]()
        self.missing: Callable[[float], bool] = lambda at: 0 < at < 4  # whether a replica is down at that time
        patch.setattr(SYSTEM_CLOCK, "now", lambda: FAULT + self.time, raising=False)
        patch.setattr(SYSTEM_CLOCK, "sleep", self._sleep, raising=False)
        patch.setattr(fault_injection, "read_system_health", self._counted(fault_injection.read_system_health))
        patch.setattr(postgres_ledger, "read_test_rows", self._stored)
        self.world: Any = build_world(Recording(), self, written(folder, ORDERS))
        self.world.suite.limits, self.world.installation.subject = Limits(), STORE
        self.world.installation.has_passive_health_check = True
        self.world.traffic = Writers(Run(lambda: self.away), "ledger", DIRECT, members=self.world.the(PostgresStore))

    def _sleep(self, seconds: float) -> None:
        self.time += max(seconds, 0.5 if self.time < 40 else 2.0)  # fewer polls make a long wait cheap

    def _counted(self, read: Callable[..., Any]) -> Callable[..., Any]:
        return lambda *given: (self.looks.append(self.time), read(*given))[1]

    def _stored(self, _: object, host: str, traffic: Writers) -> list[Any]:
        if self.apart and host == "10.0.0.2":
            raise SqlError(host, "refused", "")
        kept = [write for write in traffic.attempts(DIRECT) if write.ok][self.lost :]
        return [StoredRow(DIRECT, write.seq, write.checksum) for write in kept]

    @property
    def apart(self) -> str:  # type: ignore[override]
        return NAMES[2] if self.missing(self.time) else ""

    def ask_sql(self, host: str, *args: Any, **kwargs: Any) -> Any:
        sql = args[4]
        if "caught_up" in sql or sql == postgres_ledger.CURRENT_LSN_SQL:
            return fake(columns=["result"], rows=[[not (self.apart and host == "10.0.0.2")]], error="", sqlstate="")
        return super().ask_sql(host, *args, **kwargs)

    def inject(self, fault: Any = None) -> None:
        store = self.world.the(PostgresStore)
        self.world.incident = new_incident(self.world, store).inject(fault or store.lost(store.leading_pod()))

    def writes_again(self, limit: float = 30) -> None:
        failover.require_writes_resume(self.world, "database", limit)

    def complete(self, limit: float = 120) -> None:
        assert_fully_recovered(self.world, STORE, limit)

    def data(self) -> list[str]:
        return list(ledger.check_confirmed_data(self.world).differences)

    def clean_up(self) -> None:
        try:
            raise_cleanup_errors(self.world.clean_ups.run())
        finally:
            assert injector(self.world).runner.open == []


@pytest.fixture
def story(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Story:
    return Story(tmp_path, monkeypatch)


def green(story: Story) -> float:
    """The steps of a scenario that keeps its promises; when they ended."""
    story.inject()
    story.writes_again()
    story.complete()
    assert story.data() == []
    return story.time


def returning_member_breaks_writes(story: Story, until: float) -> None:
    """Writes resume after 4 s. The lost member is back after 40 s, and a second later they fail again."""
    story.missing = lambda at: 0 < at < 40
    story.world.traffic.run.relapse = (41, until)
    story.inject()
    story.writes_again()


def test_a_store_is_not_healthy_if_a_returning_member_breaks_the_writes(story: Story) -> None:
    returning_member_breaks_writes(story, until=inf)
    with raises_explained(Relapse, headline="not healthy again within 120 s", observation="have failed.*refused"):
        story.complete()
    assert story.data() == []
    assert story.time <= 120 + 10


def test_a_store_is_healthy_once_the_writes_have_recovered_again(story: Story) -> None:
    returning_member_breaks_writes(story, until=50)
    story.complete()
    assert 50 + 5 <= story.time <= 50 + 8


@pytest.mark.parametrize(("back_at", "breaks_writes"), [(60, True), (inf, False)])
def test_the_writes_are_judged_after_a_pooler_has_returned(story, monkeypatch, back_at, breaks_writes) -> None:
    def read_backends():
        subset = {"notReadyAddresses": [{"ip": "10.0.0.9"}]} if story.time < back_at else {}
        return ServiceBackends({"subsets": [subset]}, [], proxied=True)

    monkeypatch.setattr(write_recovery, "PrimaryService", lambda *_: fake(read_backends=read_backends))
    traffic = story.world.traffic
    traffic.specification = replace(traffic.specification, proxy_services=["pooler"])
    traffic.run.relapse = (back_at + 1, inf)
    story.inject()
    story.writes_again()
    with pytest.raises(Relapse) if breaks_writes else nullcontext():
        story.complete()
    assert story.time <= 120 + 10


def test_writes_that_have_ended_say_nothing_about_a_relapse(story: Story) -> None:
    returning_member_breaks_writes(story, until=inf)
    story.world.traffic.run.journal.end_reason = "the observer was lost"
    with pytest.raises(Unknown, match="ended too early: the observer was lost"):
        story.complete()
    assert story.time <= 45


def test_health_checks_during_a_step_count_towards_the_stable_period(story: Story) -> None:
    ended = green(story)
    story.clean_up()
    assert story.time == ended
    assert story.looks[-1] == ended  # and once more, after the fault was ended
    assert len([at for at in story.looks if at >= ended - 5]) >= 11


def test_the_time_of_a_short_step_counts_towards_the_stable_period(story: Story) -> None:
    story.missing = lambda at: 4 <= at < 21
    green(story)
    story._sleep(2)
    story.clean_up()
    assert 21 + 5 <= story.time <= 21 + 6


@pytest.mark.parametrize("bad", [(22.0, 23.0), (4.0, 21.0)], ids=["a relapse", "a late member"])
def test_the_stable_period_starts_after_the_last_failed_health_check(story: Story, bad: tuple[float, float]) -> None:
    story.missing = lambda at: bad[0] <= at < bad[1]
    ended = green(story)
    story.clean_up()
    assert bad[1] + 5 <= story.time < ended + 5


def test_a_failed_health_check_in_the_clean_up_resets_the_stable_period(story: Story) -> None:
    ended = green(story)
    story.missing = lambda at: at < ended + 1
    story.clean_up()
    assert story.time >= ended + 1 + 5


@pytest.mark.parametrize(
    "meanwhile",
    [
        lambda story: story._sleep(6),
        lambda story: story.world.register("put a setting back", bool),
        lambda story: story.world.suite.cluster.mutations.append(f"patch deployments other in {SPACE}"),
        lambda story: injector(story.world).inject_once(PodDeleted(SPACE, NAMES[1]), []),
    ],
    ids=["a pause", "a clean-up", "a change", "a fault"],
)
def test_the_stable_period_restarts_after(story: Story, meanwhile: Callable[[Story], None]) -> None:
    green(story)
    meanwhile(story)
    begun = story.time
    story.clean_up()
    assert story.time >= begun + 5


def test_a_plugins_health_check_is_not_run_between_steps(story: Story) -> None:
    story.world.installation.has_passive_health_check = False
    ended = green(story)
    assert story.looks == []
    story.clean_up()
    assert story.time >= ended + 5


@pytest.mark.parametrize(("writes", "whole"), [(30, 120), (180, 180)])
def test_a_store_that_never_recovers_takes_its_longest_limit(story: Story, writes: float, whole: float) -> None:
    story.away, story.missing = inf, lambda at: at > 0
    story.inject()
    with raises_explained(Broken, headline="did not accept.*data.*in time"):
        story.writes_again(writes)
    with raises_explained(Broken, headline=r"not rejoined as a replica.*waited .*began \d+ s after"):
        story.complete(whole)
    assert story.time >= whole
    with raises_explained(Unknown, headline="database.*not all.*read"):
        story.data()
    with raises_explained(Broken, headline="not fully recovered"):
        story.clean_up()
    assert story.time <= whole + 20


def test_a_data_check_alone_also_waits_only_for_the_longest_limit(story: Story) -> None:
    story.away, story.missing = inf, lambda at: at > 0
    story.inject()
    with pytest.raises(Unknown):
        story.data()
    with raises_explained(Broken, headline="not fully recovered"):
        story.clean_up()
    assert 120 <= story.time <= 140


def without_a_member(story: Story) -> None:
    story.missing = lambda at: at > 0
    story.inject()
    with raises_explained(Broken, headline="has not rejoined as a replica"):
        story.complete()


def test_a_system_that_is_left_unhealthy_is_named_in_the_summary(story: Story, monkeypatch: pytest.MonkeyPatch) -> None:
    caveats: list[str] = []
    monkeypatch.setattr(fault_injection, "attach_caveat", caveats.append)
    without_a_member(story)
    with pytest.raises(Broken):
        story.clean_up()
    (caveat,) = caveats
    assert f"{SPACE} had NOT recovered" in caveat


def test_a_shortened_wait_adds_the_earlier_time_and_keeps_the_observations(story: Story) -> None:
    without_a_member(story)
    story.time = 500.0

    def wait(_: float) -> None:
        raise Broken(Explanation("Not back.", observations=["db-0 is not ready", "no leader"], remedies=["Wait."]))

    with pytest.raises(Broken) as broken:
        recovery_tracker_of(story.world).wait_if_overdue(wait, 120)
    explanation = broken.value.explanation
    assert explanation.headline.startswith("Not back.")
    assert "500 s" in explanation.headline
    assert explanation.observations == ("db-0 is not ready", "no leader")
    assert explanation.remedies == ("Wait.",)


def test_data_loss_is_found_although_a_member_stays_down(story: Story) -> None:
    story.lost = 3
    without_a_member(story)
    assert "confirmed writes missing after failover: 3" in story.data()
    assert story.time <= 140


def test_checks_that_need_a_missing_member_are_inconclusive(story: Story) -> None:
    without_a_member(story)
    with raises_explained(Unknown, headline="database.*not all.*read"):
        story.data()
    with raises_explained(Unknown, headline="cannot be checked for a second primary"):
        split_brain.find_split_brain_evidence(story.world)
    assert story.time <= 140


def test_a_store_that_recovers_late_is_still_read_back_and_checked_for_stability(story: Story) -> None:
    story.away, story.missing = 100.0, lambda at: 0 < at < 110
    story.inject()
    with pytest.raises(Broken):
        story.complete(30)
    assert story.data() == []
    story.clean_up()
    assert story.time >= 115


def test_the_time_counts_from_the_revert_of_a_fault_that_lasts(story: Story) -> None:
    class Lasting(PodDeleted):
        seconds = 300.0

    story.away, story.missing = inf, lambda at: at > 0
    story.inject(Lasting(SPACE, NAMES[0]))
    with pytest.raises(AssertionError):
        story.writes_again()
    reverted = story.time
    story.missing = lambda at: at < reverted + 100
    story.clean_up()
    assert story.time >= reverted + 105


@pytest.mark.parametrize("subject", [STORE, ""], ids=["general feature", "team's feature"])
def test_the_time_of_earlier_steps_counts_towards_the_limit(story: Story, subject: str) -> None:
    story.world.installation.subject = subject
    story.missing = lambda at: 0 < at < 200
    story.inject()
    story.time = 100.0
    with raises_explained(Broken, headline="began 100 s after"):
        story.complete(120)
    assert story.time < 130


def test_a_first_check_after_the_limit_is_marked_as_inferred(story: Story, monkeypatch: pytest.MonkeyPatch) -> None:
    sources: list[str] = []
    monkeypatch.setattr(full_recovery, "attach_inference", lambda _, source: sources.append(source))
    green(story)
    assert sources == []
    story.time = 200.0
    story.complete(120)
    assert sources == ["its state at the first check, 200 s after the fault"]
