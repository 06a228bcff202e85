"""Controls of the sentences about a provider's failover."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Any

from holdfast.scenario.traffic import DIRECT, Writers
from holdfast.stores.common.base_store import ReadPlace
from holdfast.stores.common.external.provider import ProviderFailover
from holdfast.stores.common.external.store import Identity
from holdfast.verdicts.ledger import StoredRow
from support.tests.controls.control import Control, fake, looked_at, thing
from support.tests.controls.customers import FAULT, NO_WORLD, attempts, ended, finished, happened

_LASTS_S = 160.0
_WRITES = len(attempts(DIRECT, lasts=_LASTS_S))
_BACK: dict[str, Any] = {"installation.cache.await_rejoin": None}


def _failed_over(away: float) -> ProviderFailover:
    """30 s are promised. The provider begins 40 s after the command, which must not count."""
    run = ended([replace(attempt, checksum="sum") for attempt in attempts(DIRECT, away, FAULT + 40, _LASTS_S)])
    store: Any = fake(entry=fake(noun="cache"), identity=lambda: Identity("new", primary=True))
    effect = fake(before=Identity("old", primary=True), unchanged=FAULT + 40, changed=0.0, by_silence=False)
    asked: Any = fake(host="cache.test", back_within=30.0, effect=effect)
    return happened(ProviderFailover(NO_WORLD, finished(Writers(run, "ledger", DIRECT)), None, store, asked))


def _has(numbers: Iterable[int]) -> list[ReadPlace]:
    rows = [StoredRow(DIRECT, seq, "sum") for seq in numbers]
    return [ReadPlace("cache.test", lambda: rows)]


CONTROLS: dict[str, Control] = {
    "interruption by a provider": thing(_failed_over(20), _failed_over(40)),
    "data after a provider's failover": looked_at(
        "installation.cache.read_places", _has(range(5, _WRITES)), _has([7, *range(_WRITES)]), _failed_over(0), **_BACK
    ),
}
