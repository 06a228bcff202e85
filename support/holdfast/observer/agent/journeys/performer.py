"""Performs a customer's actions: once, concurrently for many records, or as one attempt of a probe.

A session is a customer's `values`, `cookies` and persistent `headers`. A step is one request, compiled from an action.
"""

from __future__ import annotations

import asyncio
import contextlib
import copy
import time
import uuid
from collections import ChainMap, Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any
from urllib.parse import urlsplit

from ..masking import redacted_excerpt
from ..web import TOO_MANY_REQUESTS
from . import templates
from .browser import Browser, UnexpectedResponse
from .cookies import Cookies, cookies_of_host
from .documents import ReplyCache
from .expectations import MOVED, StepResponse, extract_value, unmet_expectations
from .sign_in import Grant, SessionRenewer, Visit

Step = Mapping[str, Any]
Session = Mapping[str, Any]

SEQ = "######"  # stands for the attempt in a step's `id`
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 0.1, 1.0
# Give up after this many records get no response or a 5xx: each may cost a timeout, and there may be thousands.
_MAX_CONSECUTIVE_FAILURES = 4
_SHORTEST_HIDDEN = 8  # characters of a cookie or token; shorter ones are settings such as lang=en


@dataclass(slots=True)
class ActionResult:
    """The outcome of a customer's steps. `values` has only what these steps have assigned or extracted."""

    values: dict[str, Any] = field(repr=False)
    cookies: Cookies = field(repr=False)
    headers: dict[str, str] = field(repr=False)
    step: int = -1  # the index of the failed step, or -1 if all passed
    expected: str = ""
    came: str = ""  # the actual response
    filled: str = ""  # the values in the failed step's path, as in "order = 17"
    status: int = 0  # of the last response
    failure: str = ""  # a `NetworkFailure`, if there was no response
    instance: str = ""
    no_value: str = ""  # the placeholder that had no value
    signed_out: bool = False
    grant: Grant = field(default_factory=dict, repr=False)  # the session's credentials; see sign_in.py
    count: int = 0  # occurrences of the record's id in the last response
    places: dict[str, int] = field(default_factory=dict)  # those occurrences by location, if the step sets `closely`
    # By the number of a write that was sent: its outcome, and what is needed to find it again.
    writes: dict[str, dict[str, Any]] = field(default_factory=dict, repr=False)
    page: dict[str, Any] = field(default_factory=dict, repr=False)  # a `PageSnapshot`, if a step sets `keeps_page`


@dataclass(slots=True)
class PageSnapshot:
    """A response that later steps of a scenario check."""

    status: int  # 0 if there was no response
    summary: str  # for messages, with secrets masked
    text: str = field(default="", repr=False)
    seconds: float = 0.0
    timed_out: bool = False
    led_to_sign_in: bool = False
    why_unreadable: str = ""


class Performer:
    """Performs steps as one customer. `spec` has the `site`, `secrets`, initial `session` and `sign_in` steps."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        self._site, self._secrets, self._private = spec["site"], spec["secrets"], spec.get("private", ())
        self.sign_in: SessionRenewer[ActionResult] = SessionRenewer(spec, self.perform)

    async def perform(
        self,
        steps: Sequence[Step],
        within: float,
        overrides: Session | None = None,
        *,
        seq: str = "",
        patient: bool = True,
        cache: ReplyCache | None = None,
    ) -> ActionResult:
        """Send a journey's requests in order until one fails, within a total of `within` seconds.

        The result names any failed step, and says whether each write was acknowledged. `overrides` replaces the
        session's cookies, headers or placeholder values. `seq` is the attempt's number, which makes record IDs unique.
        If `patient` is False, HTTP 429 is retried only once a write has been sent. `cache` shares GET responses.
        """
        session = copy.deepcopy({**self.sign_in.session, **(overrides or {})})
        result = ActionResult({}, session["cookies"], session["headers"], grant=session["grant"])
        values = ChainMap(result.values, session["values"], self.sign_in.session["values"], self._secrets)
        browser = Browser(self._site, result.cookies, result.headers, time.monotonic() + within)
        shared = "cookies" not in (overrides or {}) and not any(step.get("grants") for step in steps)
        visit = Visit(self.sign_in, browser, result.grant, shared, patient)
        sent_writes, signs_in = set[int](), any(step["signs_in"] for step in steps)
        hidden, initial_cookies = set[str](), _cookie_values(result)
        for number, step in enumerate(steps):
            browser.wrote = False
            expects_429 = TOO_MANY_REQUESTS in step["expect"]["status"]
            browser.retries_after_429 = (patient or bool(sent_writes)) and not expects_429
            # Collect the secrets first, because the response may delete a cookie and echo its value.
            hidden |= self._secrets_to_redact(result, values, steps)
            browser.cache = cache if step.get("shared", True) else None
            confirmation = ""
            started_at = time.monotonic()
            try:
                _assign_step_values(step, values, seq)
                response = await _retry_step(visit, step, values)
                _record_response(result, response, values, step)
                if step.get("keeps_page"):
                    hidden |= self._secrets_to_redact(result, values, steps)
                    result.page = asdict(_snapshot(response, time.monotonic() - started_at, hidden))
                if step["confirms"]:  # shown if the write turns out lost
                    confirmation = redacted_excerpt(
                        str(response), hidden | self._secrets_to_redact(result, values, steps)
                    )
                del response  # it may be large, and the next step may wait
            except templates.NoValue as missing:
                result.step, result.no_value = number, str(missing)
            except UnexpectedResponse as mismatch:
                result.step = number
                hidden |= self._secrets_to_redact(result, values, steps)
                unwritten = hidden - self._secrets_written_in(step)
                result.expected = redacted_excerpt(mismatch.expected, unwritten)
                result.came = redacted_excerpt(mismatch.actual, hidden)
                result.filled = redacted_excerpt(self._describe_path_values(step, values, steps), unwritten)
                _record_response(result, mismatch.response, values, step)
                if step.get("keeps_page") and mismatch.response:
                    result.page = asdict(_snapshot(mismatch.response, time.monotonic() - started_at, hidden))
            if result.step >= 0:  # an earlier value would name another record, which must not be removed
                same_write = [later for later in steps[number:] if set(later["writes"]) & set(step["writes"])]
                for name in _names_kept_by([step, *same_write]):
                    result.values.pop(name, None)
            sent_writes.update(step["writes"] if browser.wrote else ())
            for write in step["writes"]:
                confirmed = result.step < 0 and write in step["confirms"]
                if write in sent_writes or confirmed or (result.step >= 0 and 400 <= result.status < 500):
                    lookup_session: dict[str, Any] = {"values": result.values}
                    # Without a sign-in, a record is reached by a guest's cookie or by the write's own `basic`.
                    has_new_cookies = _cookie_values(result) != initial_cookies
                    has_credentials = has_new_cookies or any(request["basic"] for request in steps)
                    if signs_in or (not self.sign_in.steps and has_credentials):
                        lookup_session |= {"cookies": result.cookies, "headers": result.headers}
                    unconfirmed_outcome = "info" if write in sent_writes else "fail"
                    outcome = "ok" if confirmed else unconfirmed_outcome
                    result.writes[str(write)] = {
                        "outcome": outcome,
                        "session": copy.deepcopy(lookup_session),
                        "answer": confirmation,
                    }
            if result.step >= 0:
                break
        return result

    def sign_in_again(self, within: float) -> asyncio.Task[ActionResult] | None:
        """Start a new sign-in after the session was rejected.

        Return its task, or None if there are no sign-in steps.
        """
        return self.sign_in.start_sign_in(within)

    def _describe_path_values(self, step: Step, values: Mapping[str, Any], steps: Sequence[Step]) -> str:
        """Return the values in a step's URL for a message, such as "order = 17", without secrets or tokens."""
        tokens = self._token_names(steps)
        descriptions: list[str] = []
        for name in templates.placeholder_names(step["target"]):
            if ":" not in name and name not in tokens and name in values:
                without_query = templates.as_text(values[name]).partition("?")[0]
                descriptions.append(f"{name} = {without_query}")
        return ", ".join(dict.fromkeys(descriptions))

    def _token_names(self, steps: Sequence[Step]) -> set[str]:
        """Return the names of the values that sign-in steps extract, which may be credentials."""
        return _names_kept_by(step for step in (*self.sign_in.steps, *steps) if step["signs_in"])

    def _secrets_written_in(self, step: Step) -> set[str]:
        """Return the secrets that are also words of a step's own expectation or values, such as "editor"."""
        written = repr([step["expect"], step["values"]])
        inserted = {secret.strip() for reference, secret in self._secrets.items() if reference in written}
        return {secret for secret in self._secrets.values() if secret in written} - inserted

    def _secrets_to_redact(self, result: ActionResult, values: Mapping[str, Any], steps: Sequence[Step]) -> set[str]:
        """Return the strings that no message may show: secrets, cookies, session headers and tokens."""
        tokens = _cookie_values(result)
        for header in result.headers.values():
            tokens += header.split()
        tokens += [str(values.get(name)) for name in self._token_names(steps)]
        tokens += [str(values.get(name)) for name in self._private]
        return {*map(str.strip, self._secrets.values()), *(token for token in tokens if len(token) >= _SHORTEST_HIDDEN)}


def _snapshot(response: StepResponse, seconds: float, hidden: set[str]) -> PageSnapshot:
    """Return what later steps need of a response. Its summary shows none of the `hidden` strings."""
    why_unreadable = response.document.unreadable_reason(as_text=True, as_json=False, as_page=True)
    summary = str(response)
    if response.was_redirected:
        summary = f"a redirect to {urlsplit(response.url).path}, then {summary}"
    return PageSnapshot(
        response.status,
        redacted_excerpt(summary, hidden),
        text="" if why_unreadable else response.text,
        seconds=seconds,
        timed_out=response.reply.timed_out,
        led_to_sign_in=response.was_redirected and response.is_sign_in,
        why_unreadable=why_unreadable,
    )


def _cookie_values(result: ActionResult) -> list[str]:
    """Return the values of all cookies in the result's session, for every domain and path."""
    values: list[str] = []
    for jar in result.cookies.values():
        values.extend(jar.values())
    return values


def _names_kept_by(steps: Iterable[Step]) -> set[str]:
    """Return the names of the values that these steps extract from their responses."""
    names: set[str] = set()
    for step in steps:
        names.update(step["keep"])
    return names


def values_of_write(steps: Sequence[Step], write: int, seq: int, known: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values, such as {id}, with which attempt `seq` sends a write, as far as no response decides them."""
    assigned: dict[str, Any] = {}
    values = ChainMap(assigned, dict(known))
    for step in steps:
        with contextlib.suppress(templates.NoValue):
            _assign_step_values(step, values, f"{seq:06d}")
        if write in step["confirms"]:
            break
    return assigned


def _assign_step_values(step: Step, values: ChainMap[str, Any], seq: str) -> None:
    """Add the placeholder values that a journey step defines to `values`.

    These include `id` and `uuid`, which identify its test record. The attempt's number, `seq`, makes them unique.
    """
    if step["id"]:
        values["id"] = step["id"].replace(SEQ, seq)
    if "id" in values.maps[0] or "id" in values.maps[1]:
        name = step.get("uuid", "").replace(SEQ, seq) or values["id"]
        values["uuid"] = str(uuid.UUID(bytes=uuid.uuid5(uuid.NAMESPACE_URL, name).bytes, version=4))
    for name, template in step["values"]:
        values[name] = templates.render_json(template, values)


async def _retry_step(visit: Visit, step: Step, values: ChainMap[str, Any]) -> StepResponse:
    """Repeat a step until its response is as expected. Raises `UnexpectedResponse` after the step's `wait_s`."""
    start, pause = time.monotonic(), _FIRST_PAUSE_S
    while True:
        try:
            return await _try_step(visit, step, values)
        except UnexpectedResponse as mismatch:
            remaining_s = min(start + step["wait_s"], visit.browser.deadline - _LONGEST_PAUSE_S) - time.monotonic()
            if remaining_s <= 0:
                waited = f" within {step['wait_s']:g} s" if step["wait_s"] else ""
                raise UnexpectedResponse(mismatch.expected + waited, mismatch.actual, mismatch.response) from None
        await asyncio.sleep(min(pause, remaining_s))
        pause = min(_LONGEST_PAUSE_S, 2 * pause)


async def _try_step(visit: Visit, step: Step, values: ChainMap[str, Any]) -> StepResponse:
    """Send a journey step's request once, check the response, and return it.

    Values that later steps need, such as an order number, are extracted into `values`. Raises `UnexpectedResponse` if a
    check fails or such a value is missing.
    """
    response, browser = await visit.send_step(step, values), visit.browser
    for expected, actual in unmet_expectations(response, step, values):
        raise UnexpectedResponse(expected, browser.remark + actual, response)
    for name, source in step["keep"].items():
        if (value := extract_value(response, source, values, cookies_of_host(browser.cookies, response.url))) is None:
            location = ", ".join(
                f"{kind} {selector}" for kind, selector in source.items() if selector and kind != "raw"
            )
            raise UnexpectedResponse(f"a value for {name} ({location})", f"none; {response}", response)
        values[name] = browser.resolve_if_link(name, value, response, source)
    browser.headers.update(
        {name.lower(): templates.render_text(template, values) for name, template in step["then_send"].items()}
    )
    visit.record_credentials(step, response, values)
    return response


def _record_response(
    result: ActionResult, response: StepResponse | None, values: Mapping[str, Any], step: Step
) -> None:
    """Copy details of the latest response into `result`. With None, reset the status and counts.

    They include the HTTP status, whether the customer has been signed out, and how often the test record's ID occurs in
    the body.
    """
    result.status = response.status if response else 0
    result.count = 0
    result.places = {}
    result.failure = response.reply.failure if response else ""
    if response:
        result.instance = response.reply.headers.get("x-served-by", "")
        result.signed_out = (result.step >= 0 and response.status in (401, 403, *MOVED)) or response.is_sign_in
        record_ids = [values[key] for key in ("id", "uuid") if key in values and 200 <= response.status < 300]
        result.count = sum(map(response.document.count, record_ids))
        if result.count and step.get("closely"):
            locations = Counter[str]()
            for record_id in record_ids:
                locations.update(response.document.locations_of(record_id))
            result.places = dict(locations)


async def perform_once(query: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Send the journey requests in `query["steps"]` once, and return the `ActionResult` as a dict."""
    return asdict(await Performer(query).perform(query["steps"], within, seq=query["seq"]))


async def perform_for_each(query: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Run the same journey steps once per session, for example to read back or delete many test records.

    `query` has the `steps`, the `sessions`, and the concurrency (`at_once`). A customer who was signed out signs in
    again. GET responses are cached across sessions: all of them for a read-only query (`look`), otherwise those of
    steps marked `shared`, which are fetched again if the cached copy fails.

    Return one result per session under the key `done`. It is None if the session was skipped, because time ran out or
    the website stopped responding. In the latter case, the key `silent` has the last failure.
    """
    customer, slots = Performer(query), asyncio.Semaphore(query["at_once"])
    has_shared_steps = not query["look"] and any(step.get("shared") for step in query["steps"])
    cache = ReplyCache() if query["look"] or has_shared_steps else None
    deadline, recent_failures = time.monotonic() + within, list[ActionResult]()

    async def perform_in_session(overrides: Session) -> dict[str, Any] | None:
        """Perform the steps in one session. Return None if it is skipped, for lack of time or after many failures."""
        nonlocal cache
        async with slots:
            if deadline - time.monotonic() < query["each_s"] or len(recent_failures) >= _MAX_CONSECUTIVE_FAILURES:
                return None  # left for the next query
            used_cache = cache
            result = await customer.perform(query["steps"], query["each_s"], overrides, cache=used_cache)
            if has_shared_steps and used_cache is not None and result.step >= 0 and 0 < result.status < 500:
                was_refused = not query["steps"][result.step]["shared"]  # as for a token that is good only once
                fresh = None if was_refused else ReplyCache()
                timeout = min(query["each_s"], deadline - time.monotonic())
                if (result := await customer.perform(query["steps"], timeout, overrides, cache=fresh)).step < 0:
                    cache = fresh
            session = {**overrides, "values": {**query["session"]["values"], **overrides["values"]}}
            performer = Performer({**query, "session": session}) if "cookies" in overrides else customer
            if result.signed_out and (signing := performer.sign_in_again(deadline - time.monotonic())):
                if (signed := await signing).step >= 0:
                    return {**asdict(signed), "step": 0, "status": 0, "came": f"could not sign in again: {signed.came}"}
                stale_names = _names_kept_by(step for step in query["sign_in"] if not step["writes"])
                values = {
                    "values": {name: value for name, value in overrides["values"].items() if name not in stale_names}
                }
                result = await performer.perform(
                    query["steps"], min(query["each_s"], deadline - time.monotonic()), values
                )
            recent_failures[:] = [*recent_failures, result] if result.came and not 0 < result.status < 500 else []
            return asdict(result)

    results = await asyncio.gather(*map(perform_in_session, query["sessions"]))
    return {
        "done": results,
        "silent": asdict(recent_failures[-1]) if len(recent_failures) >= _MAX_CONSECUTIVE_FAILURES else None,
    }
