"""The schedulers as the gateway knows them: found by DNS, verified, and asked in turn until one answers."""

import asyncio
import itertools
import logging
import socket
import time
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import dns.asyncquery
import dns.exception
import dns.message
import dns.rcode
import httpx
from dns.rdatatype import SRV, A
from prometheus_client import Counter, Gauge
from ref_common import calls, log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from persys_cloud import tls
from persys_cloud.settings import Gateway
from persys_cloud.web import KeptConnections

KNOWN = Gauge("api_gateway_schedulers", "Schedulers in use", ["source"])
ATTEMPTS = Counter("api_gateway_scheduler_attempts_total", "Calls to schedulers", ["outcome"])
_CONNECT_S = 1.0  # for a connection, and for an answer of the DNS server: both take milliseconds
_ATTEMPT = 0.45  # of the whole time: two schedulers that hang leave a little for the configured address
_BANNED_S = 15.0  # of a deliberate defect


@dataclass
class Scheduler:
    """One address; `cooling_until` is a moment of the monotonic clock before which it is tried last."""

    address: str
    instance: str = ""
    last_error: str = ""
    cooling_until: float = 0.0
    banned_until: float = 0.0

    @property
    def healthy(self) -> bool:
        """Whether it has not failed a moment ago."""
        return time.monotonic() >= self.cooling_until


class Schedulers:
    """Whom the gateway can ask."""

    def __init__(self, settings: Gateway) -> None:
        self._settings, self._tls = settings, tls.calling(settings.certificates, settings.prow_tls_verify)
        self._client = calls.client("", settings.prow_deadline_s, transport=KeptConnections(self._tls))
        self._configured = [Scheduler(settings.prow_scheduler_addr)] if settings.prow_scheduler_addr else []
        self._known: dict[str, Scheduler] = {}
        self._kept: list[Scheduler] = []
        self._turns, self._found_at, self._error = itertools.count(), 0.0, ""
        self.found = False  # whether a scheduler has ever been reached

    @property
    def source(self) -> str:
        """Where the addresses in use come from."""
        if self._known:
            return "last-known" if self._error else "discovery"
        return "fallback" if self._configured else "none"

    def told(self) -> dict[str, Any]:
        """For the status page."""
        return {
            "status": "healthy" if self.source == "discovery" else "degraded",
            "prow_scheduler": next((one.address for one in self._kept or self._in_order(0)), ""),
            "source": self.source,
            "schedulers": [
                {"address": one.address, "instance": one.instance, "healthy": one.healthy, "lastError": one.last_error}
                for one in self._known.values()
            ],
            "discoveryError": self._error,
        }

    async def discover(self) -> None:
        """Ask who is announced. Without an answer those of before are used for a while."""
        before = set(self._known)
        try:
            announced = await self._announced()
            new = [one for one in announced if one.address not in self._known]
            proven = itertools.compress(new, await asyncio.gather(*map(self._verified, new)))
            usable = [*(self._known[one.address] for one in announced if one.address in self._known), *proven]
            if not usable:
                raise LookupError("no scheduler is announced that can prove who it is")
            self._known, self._found_at, self._error = {one.address: one for one in usable}, time.monotonic(), ""
        except (OSError, LookupError, dns.exception.DNSException) as error:
            if not self._error:
                log.event(
                    "discovery_failed", "service discovery names no scheduler", logging.WARNING, reason=str(error)
                )
            self._error = str(error) or type(error).__name__
            if time.monotonic() - self._found_at > self._settings.discovery_grace_s:
                self._known = {}
        if set(self._known) != before:
            log.event("discovery_changed", "other schedulers are in use", addresses=sorted(self._known))
        self.found = self.found or bool(self._known) or any([await self._verified(one) for one in self._configured])
        KNOWN.clear()
        KNOWN.labels(self.source).set(len(self._known or self._configured))

    async def _announced(self) -> list[Scheduler]:
        host, _, port = self._settings.coredns_addr.rpartition(":")
        question = dns.message.make_query(f"_prow-scheduler.{self._settings.domain}", SRV)
        async with asyncio.timeout(_CONNECT_S):
            places = await asyncio.get_running_loop().getaddrinfo(host, None, family=socket.AF_INET)
            answer, _ = await dns.asyncquery.udp_with_fallback(question, str(places[0][4][0]), port=int(port))
        if answer.rcode() != dns.rcode.NOERROR:
            raise LookupError(dns.rcode.to_text(answer.rcode()))
        hosts = {one.name: one[0].address for one in answer.additional if one.rdtype == A}
        entries = [one for found in answer.answer if found.rdtype == SRV for one in found if one.target in hosts]
        return [Scheduler(f"{hosts[one.target]}:{one.port}", one.target.labels[0].decode()) for one in entries]

    async def _verified(self, one: Scheduler) -> bool:
        """Whether it proves to be a scheduler, on a connection over which nothing is sent."""
        host, _, port = one.address.rpartition(":")
        name = self._settings.prow_tls_server_name
        try:
            async with asyncio.timeout(_CONNECT_S):
                _, line = await asyncio.open_connection(host, int(port), ssl=self._tls, server_hostname=name)
        except OSError as error:
            why = type(error).__name__
            log.event("peer_unverified", "an address is not used", logging.WARNING, address=one.address, reason=why)
            return False
        line.close()
        return True

    def _in_order(self, turn: int) -> list[Scheduler]:
        known = list(self._known.values())
        first = turn % max(1, len(known))
        return [*sorted(known[first:] + known[:first], key=lambda one: not one.healthy), *self._configured]

    async def ask(self, method: str, target: str, body: bytes, headers: Mapping[str, str]) -> httpx.Response:
        """The first answer that any scheduler gives. Raises Refusal, which says whether one may have heard it."""
        if not self.found:
            raise Refusal(503, "starting", "The platform is starting. Please try again.")
        chosen = self._in_order(next(self._turns))
        if sabotaged("first-address-only"):
            chosen = self._kept = self._kept or chosen[:1]
        end, heard = time.monotonic() + self._settings.prow_deadline_s, False
        for one in (one for one in chosen if one.banned_until <= time.monotonic() < end):
            within = min(end - time.monotonic(), _ATTEMPT * self._settings.prow_deadline_s)
            try:
                answer = await self._attempt(one, within, method, target, content=body, headers=headers)
            except (httpx.TransportError, OSError) as error:
                heard = heard or not isinstance(error, httpx.ConnectError | httpx.ConnectTimeout)
                one.last_error, one.cooling_until = type(error).__name__, time.monotonic() + self._settings.cooldown_s
                ATTEMPTS.labels("failed").inc()
                continue
            ATTEMPTS.labels("answered").inc()
            if answer.is_client_error and sabotaged("refusal-marks-unhealthy"):
                one.banned_until = time.monotonic() + _BANNED_S
            if heard and answer.is_server_error:  # "not done" is true only of the one who says it
                break
            return answer
        if heard:
            raise Refusal(504, "scheduler_timeout", "Nobody knows yet whether this was done. Please try again.")
        raise Refusal(503, "scheduler_unavailable", "No scheduler can be reached. Please try again.")

    async def _attempt(self, one: Scheduler, within: float, method: str, target: str, **sent: Any) -> httpx.Response:
        timeout = httpx.Timeout(within, connect=min(within, _CONNECT_S))
        name = {"sni_hostname": self._settings.prow_tls_server_name}  # verified, whatever address is dialled
        return await self._client.request(
            method, f"https://{one.address}{target}", timeout=timeout, extensions=name, **sent
        )
