"""Distinguishes a website's outage from network problems of the machine that runs holdfast."""

from __future__ import annotations

import contextlib
import errno
import re
import socket
import threading
import time
from collections.abc import Callable, Sequence
from itertools import pairwise
from math import inf

from holdfast.kube import ApiError

_BEAT_S = 0.5  # between two calls to the API server
_LATE_S = 0.75  # beyond the shortest heartbeat interval: TCP resends a lost SYN after a second
_SILENT_S = 1.0  # shorter gaps between the website's responses are ignored: no request times out sooner
_LOCAL_ERRNOS = {errno.ENETDOWN, errno.ENETUNREACH, errno.EADDRNOTAVAIL, errno.EMFILE, errno.ENFILE, errno.ENOBUFS}
_NO_SUCH_NAME = {socket.EAI_NONAME, socket.EAI_NODATA}  # DNS has responded, so customers get the same response


class HostNetwork:
    """Pings the API server as a control. If it stops responding along with the website, the local network is suspect.

    Times are on holdfast's monotonic clock.
    """

    def __init__(self, ask_api_server: Callable[[], object]) -> None:
        self._confirmed_problem = ""
        self._ongoing_problem = ""  # may still turn out to be the website's outage
        self._ping_api_server, self._closed = ask_api_server, threading.Event()
        self._beats: list[float] = []  # the times of the API server's responses
        self._last_response = inf  # from the website

    @property
    def local_problem(self) -> str:
        """A description of the first local network problem since `watch`, or an empty string."""
        return self._confirmed_problem or self._ongoing_problem

    def watch(self) -> None:
        """Start pinging the API server in a background thread, until `close`."""
        if not self._beats:
            self._last_response = time.monotonic()
            self._beats.append(self._last_response)
            threading.Thread(target=self._beat, name="host network", daemon=True).start()

    def close(self) -> None:
        """Stop the background thread that pings the API server."""
        self._closed.set()

    def _beat(self) -> None:
        """Ping the API server twice a second until `close`, and record when it responds."""
        while not self._closed.wait(_BEAT_S):
            with contextlib.suppress(ApiError):
                self._ping_api_server()
                self._beats.append(time.monotonic())

    def record_response(self, at: float) -> None:
        """Record that the website responded at this time, which ends any current outage.

        If the Kubernetes API server was also unreachable for most of that outage, blame this machine's network. This is
        also called when the run ends, to evaluate an outage that is still going on.
        """
        self._confirmed_problem = self._confirmed_problem or self._describe_shared_outage(at)
        self._ongoing_problem = ""
        self._last_response = max(self._last_response, at)

    def _describe_shared_outage(self, until: float) -> str:
        """Return a message if the website and the Kubernetes API server were unreachable together, or else "".

        That points to a problem with this machine's network. The period from the website's last response to `until` is
        checked, and the API server must have been unreachable for more than half of it.
        """
        seconds = until - self._last_response
        if (
            seconds > _SILENT_S
            and 2 * _seconds_without_heartbeat([*self._beats], time.monotonic(), self._last_response, until) > seconds
        ):
            return f"neither the website nor the API server responded for {seconds:.0f} s"
        return ""

    def record_failure(self, at: float, error: str) -> None:
        """Record that a request to the website got no response, and check whether this machine is to blame.

        It is if `error` shows that DNS did not respond or a local error such as "network is down", or if the Kubernetes
        API server is unreachable too.
        """
        errnos = [int(code) for code in re.findall(r"\[Errno (-?\d+)\]", error)]  # those of DNS are negative
        if self._beats and at > self._beats[0] and errnos and all(map(_is_local, errnos)):
            self._confirmed_problem = self._confirmed_problem or f"it could not send a request ({error})"
        self._ongoing_problem = self._describe_shared_outage(at)


def _is_local(code: int) -> bool:
    return code in _LOCAL_ERRNOS or (code < 0 and code not in _NO_SUCH_NAME)


def _seconds_without_heartbeat(beats: Sequence[float], now: float, since: float, until: float) -> float:
    """Return how many seconds between `since` and `until` fall into unusually long gaps between heartbeats."""
    usual = min((later - earlier for earlier, later in pairwise(beats)), default=_BEAT_S)
    late = ((earlier, later) for earlier, later in pairwise([*beats, now]) if later - earlier > usual + _LATE_S)
    return sum(max(0.0, min(later, until) - max(earlier, since)) for earlier, later in late)
