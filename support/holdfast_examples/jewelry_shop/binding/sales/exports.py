"""Keeps a slow inventory export in flight at every application pod, to check that pods shut down gracefully."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from threading import Event

from holdfast import ApiError, ComplaintMatcher, HttpResponse, ObserverError, Pod, Unknown, World, without_complaints
from holdfast_examples.jewelry_shop.binding.customers import store_of
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_PACE_S = 8  # the duration of one export, as long as an ingress allows
_TIMEOUT_S = 20.0
_PATH = f"/api/inventory/export/?pace_s={_PACE_S}"
_NEVER_SENT = ("refused", "dropped")  # the pod was already gone, so the request never started


@dataclass(slots=True)
class LongRequests:
    """Sends slow export requests to each pod, one after another, until the pod terminates or `stop` is called."""

    system: Shop
    store: TenantShop
    pods: Sequence[Pod]
    responses: dict[str, list[HttpResponse]] = field(default_factory=dict)  # by pod name, in order
    errors: list[str] = field(default_factory=list)
    _stop: Event = field(default_factory=Event)
    _running: list[Future[None]] = field(default_factory=list)
    _pool: ThreadPoolExecutor = field(default_factory=lambda: ThreadPoolExecutor(max_workers=8))  # for up to 5 pods

    def start(self) -> None:
        """Start sending slow requests, with one thread for each pod."""
        self.responses = {pod.name: [] for pod in self.pods}
        self._running = [self._pool.submit(self._keep_pod_busy, pod) for pod in self.pods]

    def stop(self) -> None:
        """Stop sending requests, and wait for those in flight. It is safe to call this twice."""
        self._stop.set()
        for future in self._running:
            future.result()
        self._pool.shutdown()

    def _keep_pod_busy(self, pod: Pod) -> None:
        """Send slow requests to the pod, one after another, until it terminates or `stop` is called."""
        session = self.system.session_at_pod(self.store.owner, pod)
        try:
            while not self._stop.is_set() and self._is_still_running(pod):
                self.responses[pod.name].append(session.send("GET", _PATH, within=_TIMEOUT_S))
        except (ObserverError, ApiError) as error:
            self.errors.append(f"{pod.name}: {error}")

    def _is_still_running(self, pod: Pod) -> bool:
        """Return whether the pod still exists and is not terminating."""
        return any(current.uid == pod.uid and not current.leaving for current in self.system.parts.pods("application"))


def start_long_requests(world: World) -> LongRequests:
    """Start sending slow export requests to every ready application pod, until the pod or the scenario ends."""
    store, system = store_of(world.traffic), shop_of(world)
    requests = LongRequests(system, store, system.parts.ready_pods("application"))
    world.clean_ups.add("end the long requests", requests.stop)
    requests.start()
    return requests


@dataclass(frozen=True, slots=True)
class ExportResults:
    """The responses to the slow export requests by pod name, without the requests that never started."""

    responses: dict[str, list[HttpResponse]]
    item_count: int  # the number of rows that each export must have

    def __str__(self) -> str:
        return ", ".join(f"{name} {len(responses)}" for name, responses in self.responses.items())


def finish_long_requests(world: World) -> ExportResults:
    """Stop the slow requests, and return their responses. Raise Unknown if the observer or the API server failed."""
    requests = world.things.get(LongRequests)
    requests.stop()
    if requests.errors:
        raise Unknown(f"a long request could not be observed: {'; '.join(requests.errors)}")
    started = {}
    for pod_name, responses in requests.responses.items():
        started[pod_name] = [response for response in responses if _was_started(response)]
    return ExportResults(started, len(requests.store.stock_items))


def _was_started(response: HttpResponse) -> bool:
    """Return whether the pod began to process the request: it accepted the connection, and was not too busy."""
    return response.failure not in _NEVER_SENT and response.json_field("error") != "busy"


def all_exports_complete() -> ComplaintMatcher[ExportResults]:
    """Match if every slow export was received up to its last line. Raise Unknown if a pod never started one."""

    def complaints(results: ExportResults) -> list[str]:
        first_failures = []
        for pod_name, responses in results.responses.items():
            if failures := _describe_incomplete(responses, results.item_count):
                first_failures.append(f"{pod_name}: {failures[0]}")
        if first_failures:
            return [f"pods were stopped in the middle of requests: {'; '.join(first_failures)}"]
        if not results.responses or not all(results.responses.values()):
            raise Unknown(f"not every pod had a long request in flight (requests per pod: {results})")
        return []

    return without_complaints("a complete response to every long request", complaints)


def _describe_incomplete(responses: Sequence[HttpResponse], item_count: int) -> list[str]:
    """Return a message for each export that failed, or that does not end with the line "# end <item_count>"."""
    last_line = f"# end {item_count}"
    messages = []
    for response in responses:
        if response.status != 200 or not response.text.rstrip().endswith(last_line):
            messages.append(f"after {response.seconds:.1f} s {_describe_failure(response)}")
    return messages


def _describe_failure(response: HttpResponse) -> str:
    """Return the connection error or the HTTP status of an incomplete export, as part of a message."""
    if response.error:
        return response.error
    message = f"the export ended incomplete, with status {response.status}"
    if response.status != 200:  # a truncated export still has the status 200, and no error to show
        message += f" ({response.describe_error()})"
    return message
