"""Keeps a node's nftables rules in step with the NetworkPolicies."""

from __future__ import annotations

import logging
import os
import subprocess
import time
from pathlib import Path

from .api import PATHS, Follower, State
from .node import Nft, PodAddresses
from .table import Ruleset, frame_mark, render

_LOOK_S = 0.05  # poll interval for the node's pod addresses: less than a container needs to start
_CHECK_S = 5.0  # interval of the check that the table still exists
_AGAIN_S = 1.0  # seconds before the next attempt when the kernel has refused
READY = Path("/tmp/fenced")  # noqa: S108 (the agent's own container): exists while the rules are current


class PolicyAgent:
    """Renders the rules whenever something changes, and retries if they could not be applied."""

    def __init__(self, node: str, state: State, addresses: PodAddresses, nft: Nft) -> None:
        self._node, self._state, self._addresses, self._nft = node, state, addresses, nft
        self._rendered: tuple[int, dict[str, str]] | None = None
        self._placed: Ruleset | None = None
        self._checked = 0.0
        self._ready = False

    def step(self, now: float) -> None:
        """One reconciliation. The table is left alone until the first list of every kind has arrived."""
        if not self._state.complete:
            return
        here = self._addresses.read()
        with self._state.changed:
            if not self._state.current and self._placed:
                # The watch is down, so a policy may be unknown: new pods stay blocked until it is back.
                here = {address: uid for address, uid in here.items() if address in self._placed.sending}
            seen = (self._state.revision, here)
            ruleset = self._placed if seen == self._rendered else None
            ruleset = ruleset or render(self._state.cluster, self._node, here)
        if ruleset != self._placed or self._lost(now):
            self._nft.put(ruleset)
            self._placed = ruleset
            isolated = sum(verdict.startswith("jump") for verdict in ruleset.receiving.values())
            logging.info("%d pods, %d of them isolated, %d chains", len(ruleset.sending), isolated, len(ruleset.chains))
        self._rendered = seen
        if not self._ready:
            READY.touch()
            self._ready = True

    def not_ready(self) -> None:
        """Fails the readiness probe."""
        READY.unlink(missing_ok=True)
        self._ready = False

    def _lost(self, now: float) -> bool:
        """Whether the table has been deleted; checked every few seconds."""
        if now - self._checked < _CHECK_S:
            return False
        self._checked = now
        return frame_mark() not in self._nft.chains()


def main() -> None:
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    state = State()
    for kind in PATHS:
        Follower(kind, state).start()
    agent = PolicyAgent(os.environ["NODE_NAME"], state, PodAddresses(), Nft())
    pause = _LOOK_S
    while True:
        with state.changed:
            state.changed.wait(pause)
        try:
            agent.step(time.monotonic())
            pause = _LOOK_S
        except (OSError, subprocess.SubprocessError) as error:
            pause = _AGAIN_S
            agent.not_ready()
            logging.error("the nftables rules could not be applied: %s %s", error, getattr(error, "stderr", ""))


if __name__ == "__main__":
    main()
