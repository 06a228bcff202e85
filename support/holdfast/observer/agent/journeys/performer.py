"""Performs a customer's actions: once, for many records side by side, or as one attempt of a probe.

A session is a customer's `values`, `cookies` and lasting `headers`. A step is one request, as the suite compiles it.
"""

from __future__ import annotations

import asyncio
import copy
import time
import uuid
from collections import ChainMap, Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from ..masking import excerpt
from ..web import TOO_MANY
from . import templates
from .browser import Browser, Wrong
from .cookies import Cookies, cookies_of_host
from .documents import Cache
from .expectations import MOVED, Answer, differences, kept
from .sign_in import Grant, SignIn, Visit

Step = Mapping[str, Any]
Session = Mapping[str, Any]

SEQ = "######"  # stands for the attempt in a step's `id`
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 0.1, 1.0
_SILENT = 4  # records in a row with no answer or a server error: each may cost a timeout, and there may be thousands
_SHORTEST_HIDDEN = 8  # characters of a cookie or token; shorter ones are settings such as lang=en


@dataclass(slots=True)
class ActionResult:
    """How far a customer has come. `values` has only what was given or kept this time."""

    values: dict[str, Any] = field(repr=False)
    cookies: Cookies = field(repr=False)
    headers: dict[str, str] = field(repr=False)
    step: int = -1  # the one that failed; -1: none
    expected: str = ""
    came: str = ""
    filled: str = ""  # the values in that step's path, as in "order = 17"
    status: int = 0  # of the last answer
    failure: str = ""  # a `NetworkFailure`, if that has not come
    instance: str = ""
    no_value: str = ""  # the placeholder for which there was none
    signed_out: bool = False
    grant: Grant = field(default_factory=dict, repr=False)  # what the session is from; see sign_in.py
    count: int = 0  # how often the last answer has the id
    places: dict[str, int] = field(default_factory=dict)  # where, if the step looks `closely`
    # By the number of a write that was sent: its outcome, and what is needed to find it again.
    writes: dict[str, dict[str, Any]] = field(default_factory=dict, repr=False)


class Performer:
    """`told` has `site`, `secrets`, the `session` to begin with, and the steps that `sign_in` again."""

    def __init__(self, told: Mapping[str, Any]) -> None:
        self._site, self._secrets, self._private = told["site"], told["secrets"], told.get("private", ())
        self.sign_in: SignIn[ActionResult] = SignIn(told, self.perform)

    async def perform(
        self,
        steps: Sequence[Step],
        within: float,
        own: Session | None = None,
        *,
        seq: str = "",
        patient: bool = True,
        cache: Cache | None = None,
    ) -> ActionResult:
        """Until a step fails. `own` replaces parts of the session. Unless `patient`, a 429 before any write ends it."""
        session = copy.deepcopy({**self.sign_in.session, **(own or {})})
        done = ActionResult({}, session["cookies"], session["headers"], grant=session["grant"])
        values = ChainMap(done.values, session["values"], self.sign_in.session["values"], self._secrets)
        browser = Browser(self._site, done.cookies, done.headers, time.monotonic() + within)
        shared = "cookies" not in (own or {}) and not any(step.get("grants") for step in steps)
        visit = Visit(self.sign_in, browser, done.grant, shared, patient)
        sent, mine = set[int](), any(step["signs_in"] for step in steps)
        hidden, cookies = set[str](), _cookies(done)
        for number, step in enumerate(steps):
            browser.wrote, browser.patient = False, (patient or bool(sent)) and TOO_MANY not in step["expect"]["status"]
            hidden |= self._hidden(done, values, steps)  # the answer may take a cookie away, and show it
            said, browser.cache = "", cache if step.get("shared", True) else None
            try:
                _give(step, values, seq)
                _note(done, answer := await _until_right(visit, step, values), values, step)
                if step["confirms"]:  # shown if the write turns out lost
                    said = excerpt(str(answer), hidden | self._hidden(done, values, steps))
                del answer  # it may be large, and the next step may wait
            except templates.NoValue as lacking:
                done.step, done.no_value = number, str(lacking)
            except Wrong as wrong:
                done.step, hidden = number, hidden | self._hidden(done, values, steps)
                done.expected, done.came = excerpt(wrong.expected, hidden), excerpt(wrong.came, hidden)
                done.filled = excerpt(self._filled(step, values, steps), hidden)
                _note(done, wrong.answer, values, step)
            if done.step >= 0:  # an earlier value would name another record, which must not be removed
                rest = [step, *(one for one in steps[number:] if set(one["writes"]) & set(step["writes"]))]
                for name in (name for one in rest for name in one["keep"]):
                    done.values.pop(name, None)
            sent.update(step["writes"] if browser.wrote else ())
            for write in step["writes"]:
                confirmed = done.step < 0 and write in step["confirms"]
                if write in sent or confirmed or (done.step >= 0 and 400 <= done.status < 500):
                    needed: dict[str, Any] = {"values": done.values}
                    # Without a sign-in, a record is reached by a guest's cookie or by the write's own `basic`.
                    has_credentials = _cookies(done) != cookies or any(request["basic"] for request in steps)
                    if mine or (not self.sign_in.steps and has_credentials):
                        needed |= {"cookies": done.cookies, "headers": done.headers}
                    outcome = "ok" if confirmed else "info" if write in sent else "fail"
                    done.writes[str(write)] = {"outcome": outcome, "session": copy.deepcopy(needed), "answer": said}
            if done.step >= 0:
                break
        return done

    def sign_in_again(self, within: float) -> asyncio.Task[ActionResult] | None:
        """After a refusal; see SignIn.again."""
        return self.sign_in.again(within)

    def _filled(self, step: Step, values: Mapping[str, Any], steps: Sequence[Step]) -> str:
        tokens = _kept_by(one for one in (*self.sign_in.steps, *steps) if one["signs_in"])
        names = [one for one in templates.names(step["target"]) if ":" not in one and one not in tokens]
        told = (f"{one} = {templates.as_text(values[one]).partition('?')[0]}" for one in names if one in values)
        return ", ".join(dict.fromkeys(told))

    def _hidden(self, done: ActionResult, values: Mapping[str, Any], steps: Sequence[Step]) -> set[str]:
        tokens = [*_cookies(done), *(word for one in done.headers.values() for word in one.split())]
        tokens += [
            str(values.get(name)) for name in _kept_by(one for one in (*self.sign_in.steps, *steps) if one["signs_in"])
        ]
        tokens += [str(values.get(name)) for name in self._private]
        return {*map(str.strip, self._secrets.values()), *(one for one in tokens if len(one) >= _SHORTEST_HIDDEN)}


def _cookies(done: ActionResult) -> list[str]:
    return [one for jar in done.cookies.values() for one in jar.values()]


def _kept_by(steps: Iterable[Step]) -> set[str]:
    return {name for step in steps for name in step["keep"]}


def _give(step: Step, values: ChainMap[str, Any], seq: str) -> None:
    if step["id"]:
        values["id"] = step["id"].replace(SEQ, seq)
    if "id" in values.maps[0] or "id" in values.maps[1]:
        name = step.get("uuid", "").replace(SEQ, seq) or values["id"]
        values["uuid"] = str(uuid.UUID(bytes=uuid.uuid5(uuid.NAMESPACE_URL, name).bytes, version=4))
    for name, template in step["values"]:
        values[name] = templates.tree(template, values)


async def _until_right(visit: Visit, step: Step, values: ChainMap[str, Any]) -> Answer:
    begun, pause = time.monotonic(), _FIRST_PAUSE_S
    while True:
        try:
            return await _once(visit, step, values)
        except Wrong as wrong:
            left = min(begun + step["wait_s"], visit.browser.until - _LONGEST_PAUSE_S) - time.monotonic()
            if left <= 0:
                waited = f" within {step['wait_s']:g} s" if step["wait_s"] else ""
                raise Wrong(wrong.expected + waited, wrong.came, wrong.answer) from None
        await asyncio.sleep(min(pause, left))
        pause = min(_LONGEST_PAUSE_S, 2 * pause)


async def _once(visit: Visit, step: Step, values: ChainMap[str, Any]) -> Answer:
    answer, browser = await visit.ask(step, values), visit.browser
    for expected, came in differences(answer, step, values):
        raise Wrong(expected, browser.remark + came, answer)
    for name, where in step["keep"].items():
        if (value := kept(answer, where, values, cookies_of_host(browser.cookies, answer.url))) is None:
            place = ", ".join(f"{kind} {one}" for kind, one in where.items() if one)
            raise Wrong(f"a value for {name} ({place})", f"none; {answer}", answer)
        values[name] = browser.linked(name, value, answer, where)
    browser.headers.update({name.lower(): templates.text(one, values) for name, one in step["then_send"].items()})
    visit.passed(step, answer, values)
    return answer


def _note(done: ActionResult, answer: Answer | None, values: Mapping[str, Any], step: Step) -> None:
    done.status, done.count, done.places = answer.status if answer else 0, 0, {}
    done.failure = answer.reply.failure if answer else ""
    if answer:
        done.instance = answer.reply.headers.get("x-served-by", "")
        done.signed_out = (done.step >= 0 and answer.status in (401, 403, *MOVED)) or answer.is_sign_in
        names = [values[one] for one in ("id", "uuid") if one in values and 200 <= answer.status < 300]
        done.count = sum(map(answer.document.count, names))
        if done.count and step.get("closely"):
            done.places = dict(Counter(place for name in names for place in answer.document.places(name)))


async def once(question: Mapping[str, Any], within: float) -> dict[str, Any]:
    """The query `actions`: performs `steps`."""
    return asdict(await Performer(question).perform(question["steps"], within, seq=question["seq"]))


async def for_each(question: Mapping[str, Any], within: float) -> dict[str, Any]:
    """The query `actions_for_each`: performs `steps` in each of the `sessions`, `at_once` side by side.

    A page is fetched once for all if they only `look`. A customer who was signed out signs in again. When the
    website has stopped answering, the rest are not tried, and `silent` stands for them.

    Otherwise only `shared` steps are fetched once, and afresh for whom that page does not work.
    """
    customer, turn = Performer(question), asyncio.Semaphore(question["at_once"])
    shares = not question["look"] and any(step.get("shared") for step in question["steps"])
    cache = Cache() if question["look"] or shares else None
    end, silent = time.monotonic() + within, list[ActionResult]()

    async def one(own: Session) -> dict[str, Any] | None:
        nonlocal cache
        async with turn:
            if end - time.monotonic() < question["each_s"] or len(silent) >= _SILENT:
                return None  # left for the next query
            done = await customer.perform(question["steps"], question["each_s"], own, cache=(used := cache))
            if shares and used is not None and done.step >= 0 and 0 < done.status < 500:
                was_refused = not question["steps"][done.step]["shared"]  # as for a token that is good only once
                fresh = None if was_refused else Cache()
                left = min(question["each_s"], end - time.monotonic())
                if (done := await customer.perform(question["steps"], left, own, cache=fresh)).step < 0:
                    cache = fresh
            whole = {**own, "values": {**question["session"]["values"], **own["values"]}}
            mine = Performer({**question, "session": whole}) if "cookies" in own else customer
            if done.signed_out and (signing := mine.sign_in_again(end - time.monotonic())):
                if (signed := await signing).step >= 0:
                    return {**asdict(signed), "step": 0, "status": 0, "came": f"no new sign-in: {signed.came}"}
                old = _kept_by(step for step in question["sign_in"] if not step["writes"])
                values = {"values": {name: value for name, value in own["values"].items() if name not in old}}
                done = await mine.perform(question["steps"], min(question["each_s"], end - time.monotonic()), values)
            silent[:] = [*silent, done] if done.came and not 0 < done.status < 500 else []
            return asdict(done)

    found = await asyncio.gather(*map(one, question["sessions"]))
    return {"done": found, "silent": asdict(silent[-1]) if len(silent) >= _SILENT else None}
