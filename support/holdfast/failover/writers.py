"""holdfast's own writers to a store: one on each way in, all in one run and one ledger."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping, Sequence
from typing import Self

from holdfast.failover.base import BaseStore
from holdfast.failover.way_in import WayIn
from holdfast.kube import ApiError
from holdfast.observer.plan import ProbePlan, ProbeSpec, Spec
from holdfast.profiles.ways import Way
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.traffic import LONGEST_S, Writers

FURTHER = r"way-\d+"  # the names of all probes but the leading one


class WayWriters(Writers):
    """A writer on each way in. A verdict is about the slowest, and the confirmed writes of all are read back."""

    @classmethod
    def start(
        cls,
        store: BaseStore,
        ways: Sequence[Way],
        probe: Callable[[Way, str, float], ProbeSpec],
        *,
        ledger: str,
        leading: str,
        rate: float,
        left: Sequence[Spec] = (),
        seconds: float = LONGEST_S,
    ) -> Self:
        """`probe` makes the writer of a way from its name and its rate. `rate`: steady writes a second of all together.

        `leading` names the probe of the first way. `left`: see ProbePlan.
        """
        for missed in store.missed_ways():
            attach_caveat(f'The store "{store.name}": {missed}. To measure it, add it to `writes_to` in the profile.')
        named = {f"way-{number}" if number > 1 else leading: way for number, way in enumerate(ways, 1)}
        each = store.system.capped(rate) / len(named)
        plan = ProbePlan([probe(way, name, each) for name, way in named.items()], seconds, left)
        titles = {name: way.title for name, way in named.items()}
        proxied = [name for name, way in named.items() if _has_proxy(store, way)]
        run, beside = store.system.observer.start(plan), list(named)[1:]
        groups = titles if beside else {}
        return cls(run, ledger, leading, beside=beside, titles=titles, groups=groups, members=store, proxied=proxied)

    @property
    def writers(self) -> Sequence[str]:
        return (*super().writers, *self.beside)

    @property
    def all_titles(self) -> Mapping[str, str]:
        return {**super().all_titles, **self.titles}


def _has_proxy(store: BaseStore, way: Way) -> bool:
    with contextlib.suppress(ApiError):
        return bool(way.port) and "." not in way.name and WayIn(store, way.name).look().proxied
    return False
