"""Keeps a node's nftables rules in sync with the NetworkPolicies."""

from __future__ import annotations

import logging
import os
import subprocess
import time
from pathlib import Path

from .api import PATHS, ApiCache, ResourceWatcher
from .node import Nft, PodAddresses
from .table import Ruleset, base_table_marker, render

_POLL_INTERVAL_S = 0.05  # poll interval for the node's pod addresses: less than a container needs to start
_TABLE_CHECK_INTERVAL_S = 5.0  # interval of the check that the table still exists
_RETRY_DELAY_S = 1.0  # after the kernel has rejected the rules
READY = Path("/tmp/fenced")  # noqa: S108 (the agent's own container): exists while the rules are current


class PolicyAgent:
    """Renders the rules whenever something changes, and retries if they could not be applied."""

    def __init__(self, node: str, state: ApiCache, addresses: PodAddresses, nft: Nft) -> None:
        self._node, self._state, self._addresses, self._nft = node, state, addresses, nft
        self._last_inputs: tuple[int, dict[str, str]] | None = None
        self._applied: Ruleset | None = None
        self._last_table_check = 0.0
        self._ready = False

    def step(self, now: float) -> None:
        """Bring the nftables rules up to date. Does nothing until every resource kind has been listed once."""
        if not self._state.has_synced:
            return
        local_pods = self._addresses.read()
        with self._state.changed:
            if not self._state.all_watches_connected and self._applied:
                # The watch is down, so a policy may be unknown: new pods stay blocked until it is back.
                local_pods = {address: uid for address, uid in local_pods.items() if address in self._applied.sending}
            inputs = (self._state.revision, local_pods)
            ruleset = self._applied if inputs == self._last_inputs else None
            ruleset = ruleset or render(self._state.cluster, self._node, local_pods)
        if ruleset != self._applied or self._table_is_missing(now):
            self._nft.put(ruleset)
            self._applied = ruleset
            isolated = sum(verdict.startswith("jump") for verdict in ruleset.receiving.values())
            logging.info("%d pods, %d of them isolated, %d chains", len(ruleset.sending), isolated, len(ruleset.chains))
        self._last_inputs = inputs
        if not self._ready:
            READY.touch()
            self._ready = True

    def not_ready(self) -> None:
        """Make the agent's readiness probe fail."""
        READY.unlink(missing_ok=True)
        self._ready = False

    def _table_is_missing(self, now: float) -> bool:
        """Return whether the nftables table was deleted. Checks every few seconds, and returns False in between."""
        if now - self._last_table_check < _TABLE_CHECK_INTERVAL_S:
            return False
        self._last_table_check = now
        return base_table_marker() not in self._nft.chains()


def main() -> None:
    """Watch the Kubernetes API and update this node's nftables rules, forever."""
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    state = ApiCache()
    for kind in PATHS:
        ResourceWatcher(kind, state).start()
    agent = PolicyAgent(os.environ["NODE_NAME"], state, PodAddresses(), Nft())
    pause = _POLL_INTERVAL_S
    while True:
        with state.changed:
            state.changed.wait(pause)
        try:
            agent.step(time.monotonic())
            pause = _POLL_INTERVAL_S
        except (OSError, subprocess.SubprocessError) as error:
            pause = _RETRY_DELAY_S
            agent.not_ready()
            logging.error("the nftables rules could not be applied: %s %s", error, getattr(error, "stderr", ""))


if __name__ == "__main__":
    main()
