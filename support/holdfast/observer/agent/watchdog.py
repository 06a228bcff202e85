"""Stops the traffic of a run that has died, as shown by its missing heartbeats.

Heartbeats arrive through the API server. While this pod cannot reach that server, as during a power cut or a network
partition, their absence proves nothing, and the traffic goes on.
"""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Mapping

from .queries import run_query
from .runs import ABANDONED_MESSAGE, AgentRun, AgentRuns, now

PAUSE_AFTER_S = 25.0  # without a heartbeat; a live run on a busy host has been silent for 18 s
_CLEAN_UP_AFTER_S = 60.0  # later than the pause, because it cannot be undone
_SUSPECT_AFTER_S = 10.0  # from then on, the API server is checked
_STALL_S = 10.0  # a check that comes this late shows that this process was frozen, and could receive no heartbeat
_RECONNECT_S = 20.0  # extra time after this pod was cut off, because a restarted API server rejects requests at first
_CHECK_S = 1.0
_CONNECT_S = 3.0
_CLEAN_UP_TRIES, _CLEAN_UP_RETRY_S = 12, 5.0  # the store may be failing over


class Watchdog:
    """Pauses the probe runs whose heartbeats have stopped, and later removes their test data from the stores."""

    def __init__(self, runs: AgentRuns, environment: Mapping[str, str]) -> None:
        self._runs = runs
        self._api_host = environment.get("KUBERNETES_SERVICE_HOST", "")
        self._api_port = environment.get("KUBERNETES_SERVICE_PORT", "443")
        self._has_reached_api = False  # a NetworkPolicy may block it for good, which must not keep traffic going
        self._was_cut_off = False
        self._checked_at = now()
        self._clean_ups: dict[str, asyncio.Task[None]] = {}
        # Only the handshake matters: nothing is sent, and nothing that the server says is used.
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.check_hostname = False
        self._tls.verify_mode = ssl.CERT_NONE

    async def run_forever(self) -> None:
        """Check the probe runs once a second."""
        while True:
            await asyncio.sleep(_CHECK_S)
            await self.check()

    async def check(self) -> None:
        """Pause or end the probe runs whose heartbeats are missing, unless this pod could not have received any."""
        self._was_cut_off = await self._is_cut_off()
        was_frozen = now() - self._checked_at > _STALL_S
        self._checked_at = now()
        for run in self._runs.active:
            if not (self._was_cut_off or was_frozen):
                self._check_run(run)
            elif run.is_paused:
                run.heard_at = now() - PAUSE_AFTER_S
            else:
                run.heard_at = now() + _RECONNECT_S

    def _check_run(self, run: AgentRun) -> None:
        silent_s = now() - run.heard_at
        if silent_s >= PAUSE_AFTER_S:
            run.pause()
        if silent_s >= _CLEAN_UP_AFTER_S and run.clean_up_queries and run.name not in self._clean_ups:
            run.stop(ABANDONED_MESSAGE)
            self._clean_ups[run.name] = asyncio.create_task(_remove_test_data(run))

    async def _is_cut_off(self) -> bool:
        """Return whether heartbeats are missing, and the API server cannot be reached although it once could."""
        runs = self._runs.active
        if not runs:
            return False
        if not self._has_reached_api:
            self._has_reached_api = await self._reaches_api()
            return False
        is_suspect = self._was_cut_off or any(now() - run.heard_at >= _SUSPECT_AFTER_S for run in runs)
        return is_suspect and not await self._reaches_api()

    async def _reaches_api(self) -> bool:
        """Return whether a TLS handshake succeeds. A frozen server would still accept a TCP connection."""
        if not self._api_host:
            return False
        try:
            connecting = asyncio.open_connection(self._api_host, self._api_port, ssl=self._tls)
            _, writer = await asyncio.wait_for(connecting, _CONNECT_S)
        except (OSError, asyncio.TimeoutError):  # noqa: UP041 (another class before Python 3.11)
            return False
        writer.close()
        return True


async def _remove_test_data(run: AgentRun) -> None:
    """Run the clean-up queries of a run that has been paused for so long that no write is in flight."""
    for query in run.clean_up_queries:
        for _ in range(_CLEAN_UP_TRIES):
            if not (await run_query(query))["error"]:
                break
            await asyncio.sleep(_CLEAN_UP_RETRY_S)
