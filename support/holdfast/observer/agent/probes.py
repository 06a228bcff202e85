"""The built-in probes. They never retry, and classify each attempt as ok, fail or info (indeterminate)."""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

from . import reading, store_modules
from .failure import NetworkFailure
from .ledger_ids import LedgerId, make_ledger_id
from .names import DnsCache
from .result import AttemptOutcome, Result
from .web import CONNECT_S, TOO_MANY_REQUESTS, Reply, StreamPair, exchange, unreadable_reply

_HIGHEST_RATE = 200.0  # attempts per second of one probe; above, the observer would be the load
_MOST_IN_FLIGHT = 1200  # rate x deadline of one probe: so many attempts may hang at once, each a few kilobytes


class Probe(Protocol):
    """Sends one kind of request at a fixed rate. Each request is an attempt, numbered by `seq`."""

    name: str
    rate: float  # attempts per second
    within: float  # seconds that one attempt may take

    async def prepare(self) -> None:
        """Set up whatever the first attempt needs. Raises OSError or TimeoutError."""

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return the details to log before request number `seq` is sent, such as the checksum of a write."""

    async def attempt(self, seq: int) -> Result:
        """Send request number `seq`, and return its result. An exception means a bug in the agent."""

    async def extra(self, seq: int) -> Result:
        """Send an optional request in addition to the scheduled ones, and return its result.

        There can be many of these, so it may take shortcuts, such as cached DNS.
        """

    def close(self) -> None:
        """Release the resources that are kept between attempts, such as connections."""


class _Base(ABC):
    """The base class of all probes: validates the rate and timeout, and provides default methods."""

    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        self.name = str(spec["name"])
        self.rate = float(spec["rate"])
        self.within = float(spec.get("within") or within)
        self.names = DnsCache()
        if not 0 < self.rate <= _HIGHEST_RATE or self.rate * self.within > _MOST_IN_FLIGHT:
            raise ValueError(
                f"{self.name}: {self.rate:g} requests per second with a timeout of {self.within:g} s is out of range; "
                f"a probe may send up to {_HIGHEST_RATE:g} per second, with up to {_MOST_IN_FLIGHT} in flight"
            )

    async def prepare(self) -> None:
        """Set up whatever the first attempt needs; by default, nothing."""
        return

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return the details to log before request number `seq` is sent. Only probes that write have any."""
        del seq  # only probes that write have something to announce
        return {}

    @abstractmethod
    async def attempt(self, seq: int) -> Result:
        """Make one attempt, without a retry, and finish within `within` seconds. It must not block the event loop."""

    async def extra(self, seq: int) -> Result:
        """Send an optional request in addition to the scheduled ones. By default, this just calls `attempt`.

        There can be many of these, so override it if there is a cheaper way, such as reusing a connection.
        """
        return await self.attempt(seq)

    def close(self) -> None:
        """Release the probe's resources, such as open connections. By default, there is nothing to release."""
        return


class HttpProbe(_Base):
    """Sends a read-only HTTP request, and checks status, headers and body. No response counts as a failure."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 5.0)  # seconds; a read returns quickly or not at all
        self._urls: list[str] = list(spec["urls"])
        self._method = str(spec.get("method", "GET"))
        self._headers: dict[str, str] = dict(spec.get("headers", {}))
        self._body = None if spec.get("json") is None else json.dumps(spec["json"]).encode()
        self._expected_statuses: list[int] = list(spec.get("expect_status", [200]))
        self._expected_fields: dict[str, str] = dict(spec.get("expect_fields", {}))
        self._expected_headers: dict[str, str] = dict(spec.get("expect_headers", {}))
        self._expected_text = str(spec.get("expect_words", ""))
        self._sending_s = float(spec.get("sending_s", 0.0))
        self._connect_s = float(spec.get("connect_s") or CONNECT_S)
        self._tls = spec.get("tls")
        self._pool = deque[StreamPair]() if spec.get("kept") else None
        if self._body is not None:
            self._headers |= {"content-type": "application/json"}

    async def attempt(self, seq: int) -> Result:
        """Send HTTP request number `seq`, and check the response."""
        return await self._request_and_check(seq, self._sending_s, str)

    async def extra(self, seq: int) -> Result:
        """Send an optional HTTP request in addition to the scheduled ones, and check the response.

        To keep it cheap, it uses cached DNS and is never deliberately sent slowly.
        """
        return await self._request_and_check(seq, 0.0, self.names.address)

    async def _request_and_check(self, seq: int, sending_s: float, address: Callable[[str], str]) -> Result:
        """Send request number `seq` to the next of the probe's URLs, and check status, headers and body.

        To simulate a slow client, the last byte is held back for `sending_s` seconds. `address` maps a host name to the
        address to connect to.
        """
        url = self._urls[seq % len(self._urls)]
        request_id = f"{self.name}-{seq:08d}"
        headers = self._headers | {"x-request-id": request_id}
        reply = await exchange(
            url,
            self._method,
            headers,
            self._body,
            self.within,
            self._connect_s,
            sending_s=sending_s,
            tls=self._tls,
            kept=self._pool,
            address=address,
        )
        instance = reply.headers.get("x-served-by", "")
        checks_body = reply.status in self._expected_statuses and (self._expected_text or self._expected_fields)
        if checks_body and (reason := reading.unreadable_reason(reply, as_json=bool(self._expected_fields))):
            reply = unreadable_reply(reason)
        if reply.failure == NetworkFailure.UNREADABLE:
            return Result("info", reply.error, unreadable=True)
        if reply.status not in self._expected_statuses:
            return Result("fail", reply.error or _error_excerpt(reply, request_id), reply.status, instance=instance)
        if not reading.body_contains(reply, self._expected_text):
            return Result("fail", f'a page without "{self._expected_text}"', reply.status, instance=instance)
        document = reply.json() if self._expected_fields else {}
        wrong = [name for name, value in self._expected_headers.items() if reply.headers.get(name) != value]
        wrong += [path for path, value in self._expected_fields.items() if str(_value_at(document, path)) != value]
        if wrong:
            return Result("fail", f"the response has an unexpected {', '.join(wrong)}", reply.status, instance=instance)
        return Result("ok", "", reply.status, instance=instance)

    def close(self) -> None:
        """Close the probe's idle keep-alive connections."""
        while self._pool:
            self._pool.pop()[1].transport.abort()


class WriteProbe(_Base):
    """Writes a new record with a ledger ID over HTTP, and reports what the server has confirmed."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, 12.0)  # seconds: a usual deadline of 10 s, and 2 s for the network
        self._ledger, self._method = str(spec["ledger"]), str(spec["method"])
        self._urls: list[str] = list(spec["urls"])
        self._headers = {**spec["headers"], "content-type": "application/json"}
        self._body, self._tls = json.dumps(spec["body"]), spec.get("tls")
        self._placeholders: dict[str, list[str]] = {name: list(values) for name, values in spec["turns"].items()}
        self._written_templates, self._response_facts = dict(spec["wrote"]), dict(spec["told"])
        self._success_statuses = list(spec["done"])
        self._rejected = list(spec["refused"])
        self._indeterminate = list(spec["open"])
        if not (self._urls and all(self._placeholders.values())):
            raise ValueError(f"{self.name}: a write probe needs at least one URL, and a value for each placeholder")

    def _placeholder_values(self, seq: int) -> dict[str, str]:
        """Return the value of each `{placeholder}` for write number `seq`."""
        return {"seq": f"{seq:06d}", **{name: values[seq % len(values)] for name, values in self._placeholders.items()}}

    def _written_facts(self, seq: int) -> dict[str, str]:
        """Return the values that write number `seq` stores, by name, for comparison when it is read back."""
        return {
            name: _fill_placeholders(text, self._placeholder_values(seq))
            for name, text in self._written_templates.items()
        }

    def _ledger_id(self, seq: int) -> LedgerId:
        """Return the unique ID of write number `seq`, with a checksum of its values."""
        return make_ledger_id(self._ledger, self.name, seq, *self._written_facts(seq).values())

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return `{"checksum": ...}` for write number `seq`, to be logged before the write is sent.

        Return `{}` if this probe's writes are not tracked in a ledger.
        """
        return {"checksum": self._ledger_id(seq).checksum} if self._ledger else {}

    async def attempt(self, seq: int) -> Result:
        """Send write number `seq`, and return whether it was confirmed, rejected or is indeterminate."""
        values = {**self._placeholder_values(seq), "note": str(self._ledger_id(seq))}
        json_escaped = {name: json.dumps(value)[1:-1] for name, value in values.items()}  # without the quotes
        body = _fill_placeholders(self._body, json_escaped)
        request_id = "-".join(filter(None, (self._ledger, self.name, f"{seq:06d}")))[-64:]  # servers' length limit
        url = _fill_placeholders(self._urls[seq % len(self._urls)], values)
        headers = self._headers | {"x-request-id": request_id}
        reply = await exchange(url, self._method, headers, body.encode(), self.within, tls=self._tls)
        return self._classify_reply(reply, seq, request_id)

    def _classify_reply(self, reply: Reply, seq: int, request_id: str) -> Result:
        """Classify the reply to a write as confirmed (`ok`), certainly not applied (`fail`) or
        indeterminate (`info`).
        """
        instance = reply.headers.get("x-served-by", "")
        if reply.status == 0:
            return Result("info" if reply.sent else "fail", reply.error)
        document = reply.json()
        confirmed = {
            name: fact for name, path in self._response_facts.items() if (fact := _value_at(document, path)) is not None
        }
        if reply.status in self._success_statuses and ("id" in confirmed or "id" not in self._response_facts):
            member, _, timeline = reply.headers.get("x-confirmed-by", "").partition("/")
            facts = {name: str(value) for name, value in confirmed.items()} | self._written_facts(seq)
            return Result("ok", "", reply.status, member, timeline, instance, facts)
        looks_rejected = _matches_any(self._rejected, reply.status, document)
        refused = looks_rejected and not _matches_any(self._indeterminate, reply.status, document)
        return Result("fail" if refused else "info", _error_excerpt(reply, request_id), reply.status, instance=instance)


class JourneyProbe(_Base):
    """Performs a customer's journey in each attempt, always starting from the same session.

    A result's facts have the outcome of each write. After a new sign-in, `signed_in` gives the reason once. The
    sessions and the new credentials (`grant`) are private, and stay out of the journal.
    """

    def __init__(self, spec: Mapping[str, Any]) -> None:
        from .journeys.performer import Performer  # here, or the process of each SQL writer would wait for httpx

        super().__init__(spec, 12.0)  # seconds, as for a write probe
        self._performer, self._steps = Performer(spec), spec["steps"]
        self._grant = self._performer.sign_in.session["grant"]

    async def attempt(self, seq: int) -> Result:
        """Perform the journey once, and return its outcome together with that of each write in it."""
        result = await self._performer.perform(self._steps, self.within, seq=f"{seq:06d}", patient=False)
        facts = {number: write["outcome"] for number, write in result.writes.items()}
        private = dict(result.writes)
        is_journalled = result.status != TOO_MANY_REQUESTS  # a throttled attempt leaves no facts
        if is_journalled and (grant := self._performer.sign_in.session["grant"]) is not self._grant:
            self._grant = private["grant"] = grant
            facts["signed_in"] = "refused" if grant["refused"] else "announced"
        if result.step < 0:
            return Result("ok", instance=result.instance, facts=facts, private=private)
        if result.signed_out:  # this one has failed; the next ones get a new session
            self._performer.sign_in_again(self.within)
        wrote = any(write["outcome"] != "fail" for write in result.writes.values())
        actual = result.came or f"no value for {result.no_value}"
        error = f"{self._steps[result.step]['sentence']}: {actual}"
        if "id" in result.values:  # remove it, so that equal errors can be grouped
            error = error.replace(result.values["id"], "...")
        # The journal drops attempts with status 429, but one that has written something must stay in it.
        status = 0 if wrote and result.status == TOO_MANY_REQUESTS else result.status
        outcome: AttemptOutcome = "info" if wrote else "fail"
        unreadable = result.failure in (NetworkFailure.UNREADABLE, NetworkFailure.UNTRUSTED)  # no verdict on the site
        return Result(
            outcome, error, status, instance=result.instance, facts=facts, unreadable=unreadable, private=private
        )


class LedgerProbe(_Base):
    """The base of a store's writer: each attempt stores `note(seq)`, by which the ledger finds it again."""

    def __init__(self, spec: Mapping[str, Any], within: float) -> None:
        super().__init__(spec, within)
        self.ledger = str(spec["ledger"])

    def payload(self, seq: int) -> str:
        """Return the text that test write number `seq` stores, such as "row 000042"."""
        return f"row {seq:06d}"

    def note(self, seq: int) -> LedgerId:
        """Return the unique ID of test write number `seq`.

        Store its `str()` with the data, so it can be found later.
        """
        return make_ledger_id(self.ledger, self.name, seq, self.payload(seq))

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return `{"checksum": ...}` for write number `seq`, to be logged before the write is sent.

        A probe that only consumes messages overrides this to return `{}`.
        """
        return {"checksum": self.note(seq).checksum}


_KINDS: dict[str, Callable[[Mapping[str, Any]], Probe]] = {
    "http": HttpProbe,
    "write": WriteProbe,
    "journey": JourneyProbe,
}


def probe_from(spec: Mapping[str, Any]) -> Probe:
    """Create the probe that a spec describes. Raises ValueError or KeyError for an invalid spec."""
    name = str(spec.get("kind"))
    kind: Callable[[Mapping[str, Any]], Probe] | None
    kind = _KINDS.get(name) or store_modules.module_attribute(name, "PROBE")
    if kind is None:
        raise ValueError(f"there is no probe of the kind {spec.get('kind')!r}; built-in kinds: {', '.join(_KINDS)}")
    return kind(spec)


def _error_excerpt(reply: Reply, request_id: str) -> str:
    """Return the start of an error response without its request id, so that equal errors can be grouped."""
    excerpt = reply.body[:1000].replace(request_id.encode(), b"...")[:150]
    return excerpt.decode(errors="replace").strip() or f"status {reply.status}"


def _value_at(document: Any, path: str) -> Any:
    """Return the value at a dotted path in parsed JSON, such as "error.code", or None if it is missing."""
    for name in path.split("."):
        document = document.get(name) if isinstance(document, dict) else None
    return document


def _matches_any(patterns: Sequence[Mapping[str, Any]], status: int, document: Any) -> bool:
    """Return whether an HTTP status and its parsed JSON body match any of the patterns.

    A pattern has a range of status codes, and may also require a certain text at one path in the JSON.
    """
    return any(
        pattern["least"] <= status <= pattern["most"]
        and (not pattern["place"] or str(_value_at(document, pattern["place"])) == pattern["text"])
        for pattern in patterns
    )


def _fill_placeholders(text: str, values: Mapping[str, str]) -> str:
    """Replace each `{name}` in the text with its value."""
    for name, value in values.items():
        text = text.replace(f"{{{name}}}", value)
    return text
