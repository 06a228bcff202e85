"""Drops one pod's TCP calls to a dependency, delays their answers, or cuts one of them off.

It never connects to the dependency, which may be a third party's. The proof is the count of the pod's own packets.
"""

from __future__ import annotations

import queue
import threading
from collections.abc import Mapping
from typing import Any

from holdfast.faults.node_agent.program import kernel, nftables
from holdfast.faults.node_agent.program.kernel import Impossible, NetworkNamespace
from holdfast.faults.node_agent.program.knocks import HostAndPort
from holdfast.faults.node_agent.program.packet_queue import DelayQueue
from holdfast.faults.node_agent.program.resolver import PodResolver

_LOOKUP_INTERVAL_S = 2.0
_MAX_LISTED_ADDRESSES = 4


class DependencyEffect:
    """Hits the calls to the plan's `endpoints`, and to `port` at every address that its `host` has or gets.

    Answers are held for `late` seconds. If that is 0, no packet passes. With `cuts_one`, only the connection of the
    next call is reset.
    """

    def __init__(self, name: str, plan: Mapping[str, Any]) -> None:
        self._name = name
        self._plan = plan
        self._network = NetworkNamespace.of_pod(plan["uid"], plan["addresses"])
        self._endpoints: set[HostAndPort] = {(address, port) for address, port in plan["endpoints"]}
        self._resolved: queue.SimpleQueue[HostAndPort] = queue.SimpleQueue()
        self._has_begun = False
        self._ended = threading.Event()
        self.doubt = ""
        with self._network.entered():
            self._delay = DelayQueue(plan["late"]) if plan["late"] else None
            self._table = nftables.CallTable(name)

    def _create(self, table: nftables.CallTable) -> None:
        table.create_for(self._endpoints, self._delay.number if self._delay else None, cuts_one=self._plan["cuts_one"])

    def prepare(self) -> None:
        """Start to look the host up. Raise Impossible if the kernel lacks what the fault needs."""
        try:
            with kernel.scratch_network():
                self._create(nftables.CallTable(self._name))
            if self._delay:
                self._delay.open()
        except OSError as error:
            needed = "nftables, nft_compat, xt_NFQUEUE and nfnetlink_queue" if self._delay else "nftables"
            if self._plan["cuts_one"]:
                needed = "nftables, nft_numgen and nft_reject_inet"
            raise Impossible(f"the kernel of its node needs {needed} ({error.strerror})") from error
        if self._plan["host"]:
            resolver = PodResolver(self._network, self._plan["container"])
            self._look_up(resolver)
            # In a thread, so that slow DNS cannot delay the end of the fault.
            threading.Thread(target=self._keep_looking_up, args=[resolver], daemon=True).start()

    def _look_up(self, resolver: PodResolver) -> None:
        for address in resolver.resolve(self._plan["host"]):
            self._resolved.put((address, self._plan["port"]))

    def _keep_looking_up(self, resolver: PodResolver) -> None:
        while not self._ended.wait(_LOOKUP_INTERVAL_S):
            self._look_up(resolver)

    def begin(self) -> None:
        self._create(self._table)
        self._has_begun = True

    def tend(self) -> None:
        """Release the answers that are due, and extend the fault to the host's new addresses."""
        if self._ended.is_set():
            return
        if self._delay:
            self._delay.release_due()
        while not self._resolved.empty():
            endpoint = self._resolved.get()
            if self._has_begun and endpoint not in self._endpoints:
                self._table.add(endpoint)
            self._endpoints.add(endpoint)

    def proof(self) -> str:
        """Return evidence that a call was hit. If there is none, return "" and put the reason in `doubt`."""
        addresses = sorted({address for address, _ in self._endpoints})
        listed = ", ".join(addresses[:_MAX_LISTED_ADDRESSES])
        if len(addresses) > _MAX_LISTED_ADDRESSES:
            listed += f" and {len(addresses) - _MAX_LISTED_ADDRESSES} more"
        sent = self._table.packet_count(nftables.CALLS)
        if not addresses:
            self.doubt = f"the name {self._plan['host']} does not resolve there"
        elif not sent:
            self.doubt = f"it sent no call to {listed}"
        elif self._plan["cuts_one"]:
            if self._table.packet_count(nftables.DROPPED):
                return f"nftables has reset the connection of one call to {listed}"
            self.doubt = f"it connected to {listed}, but sent nothing"
        elif not self._delay:
            return f"nftables has dropped {sent} packets of its calls to {listed}"
        elif self._delay.packet_count:
            return f"{self._delay.packet_count} packets of answers from {listed} are held for {self._plan['late']:g} s"
        else:
            self.doubt = f"it called {listed}, but no answer came that could be delayed"
        return ""

    def end(self) -> None:
        self._ended.set()
        try:
            if self._delay:
                self._delay.release_all()  # first, because removing the table discards them
        finally:
            self._table.remove()

    def is_over(self) -> bool:
        return not self._table.exists()
