"""The gateway's pool of schedulers: discovered by DNS, verified by TLS, and tried in turn until one responds."""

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
from dns.rdatatype import SRV, A
from prometheus_client import Counter, Gauge
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from persys_cloud import tls
from persys_cloud.client import CallFailed, Client, Reply
from persys_cloud.settings import Gateway

SCHEDULERS_IN_USE = Gauge("api_gateway_schedulers", "Schedulers in use", ["source"])
ATTEMPTS = Counter("api_gateway_scheduler_attempts_total", "Calls to schedulers", ["outcome"])
_CONNECT_S = 1.0  # timeout for a connection or a DNS query; both normally take milliseconds
_ATTEMPT_SHARE = 0.45  # of the deadline, so that two hanging schedulers leave some time for the fallback address
_BANNED_S = 15.0  # for the sabotage refusal-marks-unhealthy


@dataclass
class Scheduler:
    """A scheduler's address and health. After a failure, it is tried last until `cooling_until` (monotonic time)."""

    address: str
    instance: str = ""
    last_error: str = ""
    cooling_until: float = 0.0
    banned_until: float = 0.0

    @property
    def healthy(self) -> bool:
        """Whether the scheduler is outside the cooldown that follows a failure."""
        return time.monotonic() >= self.cooling_until


class SchedulerPool:
    """Discovers the schedulers, and spreads requests over them with failover."""

    def __init__(self, settings: Gateway) -> None:
        self._settings, self._tls = settings, tls.client_context(settings.certificates, settings.prow_tls_verify)
        self._client = Client(settings.prow_deadline_s, self._tls, settings.prow_tls_server_name)
        self._configured = [Scheduler(settings.prow_scheduler_addr)] if settings.prow_scheduler_addr else []
        self._discovered: dict[str, Scheduler] = {}
        self._pinned: list[Scheduler] = []  # for the sabotage first-address-only
        self._turns, self._discovered_at, self._error = itertools.count(), 0.0, ""
        self.ever_reached = False  # whether a scheduler has ever been reached

    @property
    def source(self) -> str:
        """Where the scheduler addresses come from: "discovery", "last-known", "fallback" or "none"."""
        if self._discovered:
            return "last-known" if self._error else "discovery"
        return "fallback" if self._configured else "none"

    def status_json(self) -> dict[str, Any]:
        """Return the state of service discovery as JSON for the status page."""
        return {
            "status": "healthy" if self.source == "discovery" else "degraded",
            "prow_scheduler": next((scheduler.address for scheduler in self._pinned or self._rank_candidates(0)), ""),
            "source": self.source,
            "schedulers": [
                {
                    "address": scheduler.address,
                    "instance": scheduler.instance,
                    "healthy": scheduler.healthy,
                    "lastError": scheduler.last_error,
                }
                for scheduler in self._discovered.values()
            ],
            "discoveryError": self._error,
        }

    async def discover(self) -> None:
        """Refresh the list of schedulers from DNS. If that fails, keep the previous list for a grace period."""
        before = set(self._discovered)
        try:
            announced = await self._query_dns()
            new = [scheduler for scheduler in announced if scheduler.address not in self._discovered]
            verified = itertools.compress(new, await asyncio.gather(*map(self._verify_certificate, new)))
            usable = [
                self._discovered[scheduler.address] for scheduler in announced if scheduler.address in self._discovered
            ]
            usable.extend(verified)
            if not usable:
                raise LookupError("no scheduler is announced that can prove who it is")
            self._discovered = {scheduler.address: scheduler for scheduler in usable}
            self._discovered_at = time.monotonic()
            self._error = ""
        except (OSError, LookupError, dns.exception.DNSException) as error:
            if not self._error:
                log.event(
                    "discovery_failed", "service discovery names no scheduler", logging.WARNING, reason=str(error)
                )
            self._error = str(error) or type(error).__name__
            if time.monotonic() - self._discovered_at > self._settings.discovery_grace_s:
                self._discovered = {}
        if set(self._discovered) != before:
            log.event("discovery_changed", "other schedulers are in use", addresses=sorted(self._discovered))
        if self._discovered:
            self.ever_reached = True
        elif not self.ever_reached:
            self.ever_reached = any([await self._verify_certificate(scheduler) for scheduler in self._configured])
        SCHEDULERS_IN_USE.clear()
        SCHEDULERS_IN_USE.labels(self.source).set(len(self._discovered or self._configured))

    async def _query_dns(self) -> list[Scheduler]:
        """Return the schedulers in the DNS SRV records. Raise LookupError if the DNS server returns an error."""
        host, _, port = self._settings.coredns_addr.rpartition(":")
        query = dns.message.make_query(f"_prow-scheduler.{self._settings.domain}", SRV)
        async with asyncio.timeout(_CONNECT_S):
            addresses = await asyncio.get_running_loop().getaddrinfo(host, None, family=socket.AF_INET)
            response, _ = await dns.asyncquery.udp_with_fallback(query, str(addresses[0][4][0]), port=int(port))
        if response.rcode() != dns.rcode.NOERROR:
            raise LookupError(dns.rcode.to_text(response.rcode()))
        hosts = {rrset.name: rrset[0].address for rrset in response.additional if rrset.rdtype == A}
        schedulers = []
        for rrset in response.answer:
            if rrset.rdtype != SRV:
                continue
            for record in rrset:
                if record.target in hosts:
                    address = f"{hosts[record.target]}:{record.port}"
                    schedulers.append(Scheduler(address, record.target.labels[0].decode()))
        return schedulers

    async def _verify_certificate(self, scheduler: Scheduler) -> bool:
        """Return whether the address presents a valid scheduler certificate. No data is sent after the handshake."""
        host, _, port = scheduler.address.rpartition(":")
        name = self._settings.prow_tls_server_name
        try:
            async with asyncio.timeout(_CONNECT_S):
                _, writer = await asyncio.open_connection(host, int(port), ssl=self._tls, server_hostname=name)
        except OSError as error:
            reason = type(error).__name__
            log.event(
                "peer_unverified", "an address is not used", logging.WARNING, address=scheduler.address, reason=reason
            )
            return False
        writer.close()
        return True

    def _rank_candidates(self, turn: int) -> list[Scheduler]:
        """Return the schedulers in the order to try them: round-robin by `turn`, healthy first, and the
        fallback last.
        """
        known = list(self._discovered.values())
        first = turn % max(1, len(known))
        return [*sorted(known[first:] + known[:first], key=lambda scheduler: not scheduler.healthy), *self._configured]

    async def send_with_failover(self, method: str, target: str, body: bytes, headers: Mapping[str, str]) -> Reply:
        """Try the schedulers in turn, and return the first response.

        Raise `ServiceError` if there is none: 504 if a scheduler may have received the request, and 503 otherwise.
        """
        if not self.ever_reached:
            raise ServiceError(503, "starting", "The platform is starting. Please try again.")
        candidates = self._rank_candidates(next(self._turns))
        if sabotaged("first-address-only"):
            candidates = self._pinned = self._pinned or candidates[:1]
        deadline, maybe_delivered = time.monotonic() + self._settings.prow_deadline_s, False
        for scheduler in candidates:
            if not scheduler.banned_until <= time.monotonic() < deadline:
                continue
            timeout_s = min(deadline - time.monotonic(), _ATTEMPT_SHARE * self._settings.prow_deadline_s)
            url = f"https://{scheduler.address}{target}"
            try:
                response = await self._client.request(
                    method, url, body, headers, timeout_s=timeout_s, connect_s=_CONNECT_S
                )
            except CallFailed as error:
                maybe_delivered = maybe_delivered or error.maybe_delivered
                scheduler.last_error = str(error)
                scheduler.cooling_until = time.monotonic() + self._settings.cooldown_s
                ATTEMPTS.labels("failed").inc()
                continue
            ATTEMPTS.labels("answered").inc()
            if 400 <= response.status < 500 and sabotaged("refusal-marks-unhealthy"):
                scheduler.banned_until = time.monotonic() + _BANNED_S
            if maybe_delivered and response.status >= 500:  # an earlier scheduler may still have executed it
                break
            return response
        if maybe_delivered:
            raise ServiceError(504, "scheduler_timeout", "Nobody knows yet whether this was done. Please try again.")
        raise ServiceError(503, "scheduler_unavailable", "No scheduler can be reached. Please try again.")
