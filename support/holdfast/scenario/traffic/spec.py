"""The specification of a scenario's traffic: the roles of its probes, its rates, sample sizes and wording."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.verdicts.verdict import MIN_SUCCESSES

# The sample during a release that most catalogues promise, in requests. Slower traffic takes longer to collect it.
MIN_REQUESTS_IN_RELEASE = 3000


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

    # Sample sizes. With fewer, a result is inconclusive.
    min_successes: int = MIN_SUCCESSES  # both before and after a fault
    min_writes: int = MIN_SUCCESSES  # both before and after a fault, for traffic in which only some attempts write
    min_requests_since_fault: int = 150  # 15 seconds at the slowest usual rate
    min_requests_in_release: int = MIN_REQUESTS_IN_RELEASE  # while pods are replaced
    min_requests_in_effect: int = 30  # while the fault is in effect: three seconds at the slowest usual rate

    # When the watch ends.
    continues_after_verdict: bool = False  # for the promises that later steps judge
    gives_up_early: bool = True  # whether to judge soon after the limit, without seeing the end of the outage

    # Wording for messages and charts.
    clients_noun: str = "customers"
    writes_noun: str = "writes"
    target: str = "the system"  # what receives the traffic, such as 'the website "blog"'
    titles: Mapping[str, str] = field(default_factory=dict)  # probe -> what it does


@dataclass(frozen=True, kw_only=True)
class WritersSpec(TrafficSpec):
    """The specification of holdfast's own writers to a store, which has other defaults."""

    # A write every 5 ms bounds an outage closely, and hits the 200 ms that asynchronous commits may lose.
    max_rate: float = 200.0
    dense_during_fault: bool = True
    continues_after_verdict: bool = True
    gives_up_early: bool = False
    clients_noun: str = "clients"
