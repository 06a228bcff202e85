"""holdfast's own writers to a store: one for each endpoint, all in one run and one ledger."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import ClassVar, Self

from holdfast.facts.caveats import attach_caveat
from holdfast.kube import ApiError
from holdfast.observer.plan import MAX_PROBE_RUN_S, ProbePlan, ProbeSpec, Spec
from holdfast.profiles.endpoints import WriteEndpoint
from holdfast.scenario.traffic import Writers
from holdfast.scenario.traffic.spec import WritersSpec
from holdfast.stores.common.base_store import BaseStore, unmeasured_endpoints
from holdfast.stores.common.primary_service import PrimaryService


class EndpointWriters(Writers):
    """A writer for each endpoint. The verdict is about the slowest to recover, and all their writes are read back."""

    PEER_NAME_PATTERN: ClassVar[str] = r"way-\d+"  # matches the names of all writers but the leading one

    __slots__ = ()

    @classmethod
    def start(
        cls,
        store: BaseStore,
        write_endpoints: Sequence[WriteEndpoint],
        probe: Callable[[WriteEndpoint, str, float], ProbeSpec],
        *,
        ledger: str,
        leading: str,
        rate: float,
        left: Sequence[Spec] = (),
        seconds: float = MAX_PROBE_RUN_S,
    ) -> Self:
        """Start one test writer for each of the store's endpoints in `write_endpoints`, for at most `seconds`.

        `probe` builds a writer from its endpoint, name and rate. The first writer is named `leading`, and `ledger`
        names the test data. `rate` is the total of writes per second. `left` has the queries that remove the test data
        if holdfast dies.
        """
        for missed in unmeasured_endpoints(store):
            attach_caveat(f'The store "{store.name}": {missed}. To measure it, add it to `writes_to` in the profile.')
        endpoints: dict[str, WriteEndpoint] = {}
        for number, endpoint in enumerate(write_endpoints, 1):
            name = leading if number == 1 else f"way-{number}"
            endpoints[name] = endpoint
        rate_per_writer = store.system.cap_rate(rate) / len(endpoints)
        probes = [probe(endpoint, name, rate_per_writer) for name, endpoint in endpoints.items()]
        plan = ProbePlan(probes, seconds, left)

        titles = {name: endpoint.title for name, endpoint in endpoints.items()}
        peers = list(endpoints)[1:]
        proxied = [name for name, endpoint in endpoints.items() if _has_proxy(store, endpoint)]
        run = store.system.observer.start(plan)
        groups = titles if peers else {}
        proxies = [endpoints[name].name for name in proxied]
        spec = WritersSpec(
            peer_probes=peers, titles=titles, groups=groups, proxied_probes=proxied, proxy_services=proxies
        )
        return cls(run, ledger, leading, members=store, specification=spec)

    @property
    def writers(self) -> Sequence[str]:
        """The names of all test writers whose writes are checked for data loss, including one for each endpoint."""
        return (*super().writers, *self.specification.peer_probes)

    @property
    def all_titles(self) -> Mapping[str, str]:
        """The chart label of each traffic generator, by name. A writer is labelled with its endpoint."""
        return {**super().all_titles, **self.specification.titles}


def _has_proxy(store: BaseStore, endpoint: WriteEndpoint) -> bool:
    """Return whether the endpoint is a Service that is known to lead to a proxy in front of the store."""
    if not endpoint.port or "." in endpoint.name:
        return False
    try:
        return PrimaryService(store, endpoint.name).read_backends().proxied
    except ApiError:
        return False
