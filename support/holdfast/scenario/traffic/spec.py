"""The specification of a scenario's traffic: the roles of its probes, its rates, sample sizes and wording."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from math import ceil
from typing import Self

from holdfast.verdicts.attempts import Journal
from holdfast.verdicts.evidence import MIN_BASELINE, requests_to_reach
from holdfast.verdicts.verdict import MIN_SUCCESSES

MIN_REQUESTS_IN_RELEASE = 3000  # a minute of page requests
UNKNOWN_INSTANCES = 4  # assumed if the profile names no workload

# How long each sample should take. It takes longer only if that is needed to hit a single faulty pod or connection.
_RECOVERY_S = 20.0
_SINCE_FAULT_S = 15.0
_RELEASE_S = 60.0
_DURING_FAULT_S = 2.0
_FEWEST_DURING_FAULT = 2
_MISS_CHANCE = 0.001  # it is low, because each failure starts a new streak, which is another chance to miss


@dataclass(frozen=True, kw_only=True)
class TrafficSpec:
    """What traffic is meant to do. It holds nothing that was observed.

    To change it, assign a new one: `traffic.specification = replace(traffic.specification, max_rate=0.0)`.
    """

    # The roles of the probes other than the leading one, by name.
    peer_probes: Sequence[str] = ()  # run at the leading probe's rate; a verdict is about the worst of them all
    groups: Mapping[str, str] = field(default_factory=dict)  # probe -> group of customers; each group is judged alone
    proxied_probes: Collection[str] = ()  # pass a proxy, whose delay a store's recovery budget does not cover
    extra_writers: Sequence[str] = ()  # their writes are read back, but their downtime is not judged
    consumers: Sequence[str] = ()  # report deliveries and acknowledgements

    # Rates and timeouts.
    max_rate: float = 0.0  # attempts per second, as far as the target can take them; 0 keeps the steady rate
    dense_during_fault: bool = False  # whether attempts are cheap enough for that rate during a fault too
    response_timeout_s: float = 0.0  # 0 if it is not known
    sending_s: float = 0.0  # how long a steady request takes to send, as on a slow connection

    # Sample sizes. With fewer, a result is inconclusive. The warm-up lowers them for slow traffic.
    instances: int = 1  # how many the requests are spread over
    pool_size: int = 10  # connections that a recovery must reach, because a fault may leave one of them dead
    min_successes: int = MIN_SUCCESSES  # in a row after a failure
    min_writes: int = MIN_SUCCESSES  # after a fault, for traffic in which only some attempts write
    min_requests_since_fault: int = 150  # 15 seconds at the slowest usual rate
    min_requests_in_release: int = MIN_REQUESTS_IN_RELEASE  # while pods are replaced
    min_requests_during_fault: int = 30

    # When the watch ends.
    continues_after_verdict: bool = False  # for the promises that later steps judge
    gives_up_early: bool = True  # whether to judge soon after the limit, without seeing the end of the outage

    # Wording for messages and charts.
    clients_noun: str = "customers"
    writes_noun: str = "writes"
    target: str = "the system"  # what receives the traffic, such as 'the website "blog"'
    titles: Mapping[str, str] = field(default_factory=dict)  # probe -> what it does

    @property
    def requests_to_each_instance(self) -> int:
        """How many requests must follow a replacement of the instances, so that a faulty new one is noticed."""
        return min(self.min_successes, requests_to_reach(self.instances))

    def fitted_to(self, journal: Journal, leading: str) -> Self:
        """Return a copy whose sample sizes are scaled down to the rate that the slow start has found.

        `leading` names the stream of requests that verdicts are about.
        """
        rate = steady_rate = sum(journal.planned_rates.values())
        if not journal.concurrency_limit:  # the target has capacity to spare
            rate = max(rate, self.max_rate)
        leading_rate = rate * journal.planned_rates[leading] / steady_rate
        fewest = max(MIN_BASELINE, requests_to_reach(max(self.instances, self.pool_size), _MISS_CHANCE))
        recovery = max(fewest, ceil(_RECOVERY_S * leading_rate))
        fewest *= len(set(self.groups.values())) or 1  # each group is judged on its share of the following samples
        return replace(
            self,
            min_successes=min(self.min_successes, recovery),
            min_writes=min(self.min_writes, recovery),
            min_requests_since_fault=min(self.min_requests_since_fault, max(fewest, ceil(_SINCE_FAULT_S * rate))),
            min_requests_in_release=min(self.min_requests_in_release, max(fewest, ceil(_RELEASE_S * rate))),
            min_requests_during_fault=min(
                self.min_requests_during_fault, max(_FEWEST_DURING_FAULT, int(_DURING_FAULT_S * rate))
            ),
        )


@dataclass(frozen=True, kw_only=True)
class WritersSpec(TrafficSpec):
    """The specification of holdfast's own writers to a store, which has other defaults."""

    # A write every 5 ms bounds an outage closely, and falls into the 200 ms that asynchronous commits may lose.
    max_rate: float = 200.0
    dense_during_fault: bool = True
    continues_after_verdict: bool = True
    gives_up_early: bool = False
    clients_noun: str = "clients"
    proxy_services: Sequence[str] = ()  # the Services of the poolers and proxies that the writes go through
