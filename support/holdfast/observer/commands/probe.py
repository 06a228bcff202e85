"""The probe whose attempts are runs of a team's client."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from holdfast.observer.agent.probes import LedgerProbe
from holdfast.observer.agent.result import Result
from holdfast.observer.commands.launcher import CannotRun, CommandResult, Launcher

LONGEST_RUN_S = 24 * 3600.0  # what a client writes does not expire
VARIATION = 2  # a healthy run may take this many times as long as the trial, even on an idle machine
_MIN_STARVED_S = 0.5


def id_of(prefix: str, seq: int) -> str:
    """Return the id of run number `seq`. It has only lower-case letters and digits, so it is safe in a script too."""
    return f"{prefix}{seq:06d}"


class CommandProbe(LedgerProbe):
    """Runs the command once in each attempt. Trouble on this machine is no failure: it ends the measurement."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, float(spec["within"]))
        self._command, self._writes, self._usual_s = list(spec["command"]), bool(spec["writes"]), float(spec["usual_s"])
        self._launcher = Launcher(spec["folder"], spec["environment"], spec["masked"])
        self._threads = ThreadPoolExecutor(int(spec["at_once"]))

    async def attempt(self, seq: int) -> Result:
        """Run the command with the id of `seq`. A failed write may have been stored all the same."""
        arguments = (self._command, id_of(self.ledger, seq), self.within, self._usual_s)
        try:
            result = await asyncio.get_running_loop().run_in_executor(self._threads, self._launcher.run, *arguments)
        except CannotRun as error:
            return Result("unsent", str(error), unreadable=True)
        client_s = VARIATION * self._usual_s + result.busy_s
        if result.ok:
            return Result("ok", client_s=client_s)
        if self._was_starved(result):
            reason = (
                f"the client failed after {result.seconds:.1f} s, in which it was using or waiting for this "
                "machine's CPU and not waiting for the service: lower its `at_once`, or raise its `timeout_s`"
            )
            return Result("unsent", reason, unreadable=True)
        return Result("info" if self._writes else "fail", result.error, client_s=client_s)

    def _was_starved(self, result: CommandResult) -> bool:
        """Return whether a run was far too slow, and spent most of that delay on this machine's CPU."""
        is_slow = result.seconds > VARIATION * self._usual_s
        return is_slow and result.busy_s > max(_MIN_STARVED_S, (result.seconds - self._usual_s) / 2)

    def close(self) -> None:
        """Kill the runs that are still under way, and whatever earlier ones have left running."""
        self._launcher.close()
        self._threads.shutdown(wait=False)


PROBE = CommandProbe
