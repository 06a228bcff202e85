"""A simulated customer of a website, whose session the observer continues with each action."""

from __future__ import annotations

import contextlib
import copy
import itertools
import secrets
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from holdfast.base import interrupts
from holdfast.base.errors import Unknown
from holdfast.base.explanation import Detail, Explanation
from holdfast.base.public_text import PUBLIC_TEXT
from holdfast.base.terminal import activity
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.folders import is_watch_run
from holdfast.facts.redaction import REDACTOR, redact
from holdfast.journeys import script
from holdfast.journeys.script import IdAllocator, Script, Step
from holdfast.journeys.signing_in import SignInCertainty, credential_names
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.run import ObserverError
from holdfast.profiles.actions import Action
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
lazy from holdfast.journeys.readiness import await_website
lazy from holdfast.journeys.site_settings import build_site_settings, sends_credentials
lazy from holdfast.observer.agent.journeys.performer import SEQ, ActionResult
lazy from holdfast.observer.agent.journeys.sign_in import apply_grant, session_uses_grant
lazy from holdfast.observer.agent.web import TOO_MANY_REQUESTS
lazy from holdfast.observer.clients.http import UNVERIFIED_REMEDY

if TYPE_CHECKING:  # a dataclass would resolve a lazy import for its field
    from holdfast.observer.agent.journeys.sign_in import Grant

Session = Mapping[str, Any]

# The labels in the explanation of an unexpected response.
ACTION = "Action"
EXPECTED = "Expected"

# The attempt number in the {id} of a one-time action. A counter after it keeps the {id} unique.
ONE_TIME_ATTEMPT = "000000"
_RATE_LIMIT_WAIT_S = 65.0  # rate limits are often counted per minute
_BATCH_SIZE = 200  # records in the first query to the observer, and in every query that modifies data
_MAX_BATCH_CHARS = 1024 * 1024  # later read batches grow to this size, because each one fetches a whole list again
_BATCH_CUTOFF_S = 5.0  # a batch starts no record after this time, because Ctrl-C is handled only between batches
_MAX_CONSECUTIVE_TIMEOUTS = 4  # after this many records without a response, the website counts as unresponsive
_INTERRUPTED_TIMEOUT_S = 2.0  # the request timeout after Ctrl-C
_GATEWAY_TIMEOUT = 504
_MIN_TOKEN_LENGTH = 12  # shorter cookies are settings, not secrets


@dataclass(slots=True)
class SharedCustomerState:
    """The state that all customers of a scenario share."""

    prefix: str = field(default_factory=lambda: f"hf{secrets.token_hex(4)}")  # lowercase and digits fit any field
    id_counter: Iterator[int] = field(default_factory=itertools.count)
    values: dict[str, Any] = field(default_factory=dict)  # the latest value of each placeholder, except for tokens
    secrets: dict[str, str] = field(default_factory=dict, repr=False)
    has_credentials: bool = False  # once a request has sent one, any cookie or kept value may be one too
    changes: list[tuple[Step, Session]] = field(default_factory=list, repr=False)  # modifying requests, in order

    def generate_id(self, attempt: str = ONE_TIME_ATTEMPT) -> str:
        """Generate a unique {id} for a record. All have the same length, so that none contains another."""
        return f"{self.prefix}{attempt}{next(self.id_counter):03d}"


@dataclass(slots=True)
class Customer:
    """A simulated user of the first website in `system`, with the cookies, headers and values of their session."""

    system: Installation
    actions: Mapping[str, Action]
    name: str = "customer"
    shared: SharedCustomerState = field(default_factory=SharedCustomerState)
    values: dict[str, Any] = field(default_factory=dict)
    cookies: dict[str, dict[str, str]] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    sign_in: Sequence[Step] = ()
    id_allocator: IdAllocator | None = None
    sign_in_choice: tuple[SignInCertainty, str] = (SignInCertainty.NONE, "")  # see `Script.sign_in_choice`
    grant: Grant = field(default_factory=dict, repr=False)  # the credentials from the latest sign-in
    traffic: Traffic | None = None  # the running traffic that shares this session

    @property
    def available_values(self) -> dict[str, Any]:
        """The scenario's shared placeholder values, overridden by this customer's own."""
        return {**self.shared.values, **self.values, "prefix": self.shared.prefix, "customer": self.name}

    def script(self, *, repeated: bool = False) -> Script:
        """Return an empty script that continues from this customer's sign-in and latest {id}.

        With `repeated`, the script is for traffic, and each attempt generates different ids for its records.
        """
        latest_id = str(self.available_values.get("id", ""))
        if repeated:
            return Script(
                self.actions,
                IdAllocator(lambda: self.shared.generate_id(SEQ), latest_id),
                sign_in_choice=self.sign_in_choice,
                earlier_sign_in=self.sign_in,
            )
        if self.id_allocator is None or self.id_allocator.borrowed:
            self.id_allocator = IdAllocator(self.shared.generate_id, latest_id)
        return Script(self.actions, self.id_allocator, sign_in_choice=self.sign_in_choice, earlier_sign_in=self.sign_in)

    def share_session_with(self, traffic: Traffic) -> None:
        """Share this customer's session with running traffic, so that later steps use any sign-in that it renews.

        Also register clean-ups that wait for the website, and report how often it rejected the session.
        """

        def report_sign_outs() -> None:
            if not is_watch_run() and (times := len(self.forced_sign_ins())):  # a watch has its own step for it
                how_often = "once" if times == 1 else f"{times} times"
                attach_caveat(
                    f"Customers of {describe_website(self.system)} lost their session, so holdfast signed in again "
                    f'{how_often}. The step "Then no customer was signed out" treats that as a failure.'
                )

        self.traffic = traffic
        self.system.clean_up("report whether customers were signed out", report_sign_outs)
        # Clean-ups run in reverse order, so this comes after the end of the traffic and before the removal.
        self.system.clean_up("wait until the website is ready", lambda: await_website(self.system))

    def forced_sign_ins(self) -> list[Attempt]:
        """Return the attempts so far that had to sign in again because the website rejected the session."""
        return [attempt for attempt in self._sign_in_attempts() if attempt.facts["signed_in"] == "refused"]

    def _sign_in_attempts(self) -> list[Attempt]:
        attempts = self.traffic.run.journal.attempts() if self.traffic else ()
        return [attempt for attempt in attempts if "signed_in" in attempt.facts]

    def _sync_sign_in_from_traffic(self) -> None:
        """Update this session with the newest credentials that the running traffic has got by signing in again."""
        if not (self.traffic and self.sign_in):
            return
        run = self.traffic.run
        if not run.journal.ended:
            with contextlib.suppress(ObserverError):  # the observer's node may be partitioned
                run.read()
        grants = (run.private.for_attempt(attempt).get("grant") for attempt in self._sign_in_attempts() if run.private)
        self._adopt_newer_credentials(max(filter(None, grants), key=lambda grant: grant["at"], default={}))

    def _adopt_newer_credentials(self, grant: Grant) -> None:
        """Switch to the credentials of a newer sign-in, if this session still uses those of its last sign-in."""
        if grant and session_uses_grant(self.grant, self.cookies, self.headers) and grant["at"] > self.grant["at"]:
            self.values, self.cookies, self.headers = copy.deepcopy((self.values, self.cookies, self.headers))
            apply_grant(grant, self.values, self.cookies, self.headers)
            self.grant = grant
            _register_secrets(grant["values"].values(), grant["cookies"], grant["headers"])

    def build_payload(self, steps: Sequence[Step]) -> dict[str, Any]:
        """Return the payload that the observer needs to send these requests: the website, secrets, session and steps.

        Raises Unknown if a secret is missing.
        """
        self._sync_sign_in_from_traffic()
        cached_secrets = self.shared.secrets
        cached_secrets |= script.resolve_secrets(
            [steps, self.sign_in],
            lambda reference: cached_secrets.get(f"secret:{reference}") or self.system.secret(reference),
        )
        all_steps = [*steps, *self.sign_in]
        has_credentials = self.shared.has_credentials or bool(cached_secrets) or sends_credentials(all_steps)
        self.shared.has_credentials = has_credentials
        return {
            "site": build_site_settings(self.system, self.actions, all_steps, has_credentials=has_credentials),
            "secrets": dict(cached_secrets),
            "session": {
                "values": self.available_values,
                "cookies": self.cookies,
                "headers": self.headers,
                "grant": self.grant,
            },
            "private": credential_names(self.actions),
            "sign_in": list(self.sign_in),
            "steps": list(steps),
        }

    def perform(self, steps: Sequence[Step], attempt: str = ONE_TIME_ATTEMPT) -> ActionResult:
        """Have the observer send these requests, until one fails.

        This changes the customer's session only if the sign-in was renewed. Call `update_session` to apply the rest.
        Raises Unknown if a request has failed for a reason that says nothing about the website.
        """
        result = self.send(steps, attempt)
        self._raise_if_inconclusive(result, steps)
        return result

    def send(self, steps: Sequence[Step], attempt: str = ONE_TIME_ATTEMPT) -> ActionResult:
        """Do as `perform` does, but leave every failed request to the caller."""
        query = {"kind": "actions", "seq": attempt, **self.build_payload(steps)}
        response = self.system.observer.ask(query, script.max_duration_s(steps) + _RATE_LIMIT_WAIT_S)
        result = _parse_result(response, steps)
        _register_secrets([result.values.get(name) for name in query["private"]], {}, {})
        if not any(step.get("grants") for step in steps):
            self._adopt_newer_credentials(result.grant)
        return result

    def _raise_if_inconclusive(self, result: ActionResult, steps: Sequence[Step]) -> None:
        """Raise Unknown if a request failed for a missing value, an unreadable response, TLS, DNS or a rate limit."""
        if result.no_value:
            raise Unknown(missing_value_message(steps[result.step]["sentence"], result.no_value, self.actions))
        if result.failure == NetworkFailure.UNREADABLE:
            raise Unknown(explain_wrong_answer("holdfast could not read the website's response.", result, steps))
        if result.failure == NetworkFailure.UNTRUSTED:
            headline = "holdfast did not send a request, because it could not verify the server."
            raise Unknown(replace(explain_wrong_answer(headline, result, steps), remedies=[UNVERIFIED_REMEDY]))
        if result.failure == NetworkFailure.UNRESOLVED:
            headline = "The cluster's DNS cannot resolve the host name of a request."
            remedy = (
                "Correct the host in the profile. "
                "In a `url`, a host without a dot means a Service in the website's namespace. "
                "If the host is right, check the DNS pods: kubectl -n kube-system get pods -l k8s-app=kube-dns"
            )
            raise Unknown(replace(explain_wrong_answer(headline, result, steps), remedies=[remedy]))
        if result.step >= 0 and result.status == TOO_MANY_REQUESTS:
            failed_step = steps[result.step]
            if TOO_MANY_REQUESTS not in failed_step["expect"]["status"]:
                raise Unknown(
                    f"the website responded to {describe_request(failed_step)} with 429 for longer than a minute: "
                    "raise its rate limit, or exempt the observer's pods from it"
                )

    def update_session(self, result: ActionResult, performed: Script) -> None:
        """Update this customer's values, cookies, headers and sign-in from the result of a script."""
        token_names = _names_kept_at_sign_in(performed.steps)
        borrowed = ("id", "uuid") if performed.id_allocator and performed.id_allocator.borrowed else ()
        values = {name: value for name, value in result.values.items() if name not in borrowed}
        self.values |= values
        self.shared.values |= {name: value for name, value in values.items() if name not in token_names}
        self.cookies, self.headers = result.cookies, result.headers
        if result.step >= 0:
            return
        if performed.sign_in_choice[0] == SignInCertainty.NONE:  # the customer has signed out, or never signed in
            self.sign_in = ()
            self.sign_in_choice = performed.sign_in_choice
            self.grant = {}
            self.traffic = None
        elif performed.sign_in:
            if performed.sign_in != self.sign_in:
                self.traffic = None  # the traffic uses the previous account
            self.sign_in = performed.sign_in
            self.sign_in_choice = performed.sign_in_choice
            self.grant = result.grant

    def run_in_sessions(
        self, payload: Mapping[str, Any], sessions: Sequence[Session], concurrency: int, *, read_only: bool
    ) -> list[ActionResult]:
        """Have the observer run the payload's steps once in each session, in batches. Return a result per session.

        Set `read_only` if the steps change nothing. If the website stops responding, the remaining sessions are skipped
        and get the last failure as their result. After Ctrl-C, timeouts are short, and the first one skips the rest.
        """
        if self.traffic and self.traffic.run.journal.concurrency_limit:
            concurrency = min(concurrency, self.traffic.run.journal.concurrency_limit)
        timeout_s = script.max_duration_s(payload["steps"]) + _RATE_LIMIT_WAIT_S
        batch_size = max_batch_size = _BATCH_SIZE
        if read_only:
            max_batch_size = max(_BATCH_SIZE, _MAX_BATCH_CHARS // len(repr(sessions[-1:])))
        verb = "reading" if read_only else "removing"
        results: dict[int, ActionResult] = {}
        timeouts: list[ActionResult] = []
        while pending := [index for index in range(len(sessions)) if index not in results]:
            batch = pending[:batch_size]
            interrupted = interrupts.is_stopping()
            query = {
                "kind": "actions_for_each",
                **payload,
                "sessions": [sessions[index] for index in batch],
                "at_once": concurrency,
                "look": read_only,
                "each_s": timeout_s,
            }
            if interrupted:
                query["steps"] = [_with_short_timeouts(step) for step in payload["steps"]]
            progress = f"{verb} test records: {len(results)} of {len(sessions)} done"
            with activity(progress if len(sessions) > 1 else ""):
                response = self.system.observer.ask(query, timeout_s + _BATCH_CUTOFF_S)
            finished = {
                index: _parse_result(raw, ()) for index, raw in zip(batch, response["done"], strict=True) if raw
            }
            results |= finished
            batch_size = max(_BATCH_SIZE, min(max_batch_size, 2 * len(finished)))

            new_timeouts = [result for result in finished.values() if got_no_response(result)]
            if interrupted or len(new_timeouts) == len(finished):
                timeouts.extend(new_timeouts)
            else:
                timeouts = []
            max_timeouts = 1 if interrupted else _MAX_CONSECUTIVE_TIMEOUTS
            if response["silent"] or len(timeouts) >= max_timeouts:
                last_failure = _parse_result(response["silent"], ()) if response["silent"] else timeouts[-1]
                results = dict.fromkeys(range(len(sessions)), last_failure) | results
        return [results[index] for index in range(len(sessions))]


def got_no_response(result: ActionResult) -> bool:
    """Return whether a request failed with no response, or with a proxy's 504 Gateway Timeout."""
    return bool(result.came) and result.status in (0, _GATEWAY_TIMEOUT)


def _with_short_timeouts(step: Step) -> Step:
    """Return a copy of the request with the short timeouts that apply after Ctrl-C."""
    return {
        **step,
        "timeout_s": min(step["timeout_s"], _INTERRUPTED_TIMEOUT_S),
        "wait_s": min(step["wait_s"], _INTERRUPTED_TIMEOUT_S),
    }


def _names_kept_at_sign_in(steps: Sequence[Step]) -> list[str]:
    """Return the names of the values, such as tokens, that the sign-in requests extract from their responses."""
    names: list[str] = []
    for step in steps:
        if step["signs_in"]:
            names.extend(step["keep"])
    return names


def _parse_result(response: Mapping[str, Any], steps: Sequence[Step]) -> ActionResult:
    """Convert the observer's response to a result with secrets masked, including new credentials from `steps`."""
    result = ActionResult(**{name: response[name] for name in ActionResult.__slots__})
    if steps:
        tokens = [result.values.get(name) for name in _names_kept_at_sign_in(steps)]
        _register_secrets(tokens, result.cookies, result.headers)
    PUBLIC_TEXT.add_generated(result.expected)  # the observer has masked what a secret has put into it
    result.expected, result.came = redact(result.expected), redact(result.came)
    return result


def _register_secrets(
    tokens: Iterable[Any], cookies: Mapping[str, Mapping[str, str]], headers: Mapping[str, str]
) -> None:
    """Register tokens, cookies and header values for redaction, if they are long enough to be secrets."""
    values = [*tokens, *headers.values()]
    for jar in cookies.values():
        values.extend(jar.values())
    REDACTOR.register(*(value for value in values if isinstance(value, str) and len(value) >= _MIN_TOKEN_LENGTH))


def describe_website(system: Installation) -> str:
    """Return a phrase that names the profile's first website in messages, such as `the website "blog"`."""
    return f'the website "{next(iter(system.profile.web))}"'


def describe_request(step: Step) -> str:
    """Describe a request for messages, such as `GET /orders/{order}`. Placeholders are not filled in."""
    return f"the form of {step['target']}" if step["verb"] == "submit" else f"{step['method']} {step['target']}"


def explain_wrong_answer(headline: str, result: ActionResult, steps: Sequence[Step]) -> Explanation:
    """Explain which of the steps has failed, what it expected and what it got. Secrets are masked."""
    step = steps[result.step]
    request = describe_request(step)
    if result.filled:
        request += f", {result.filled}"
    action = f"{step['sentence']} ({request})"
    return Explanation(
        headline,
        context=[Detail(ACTION, redact(action)), Detail(EXPECTED, redact(result.expected))],
        observations=[redact(result.came)],
    )


def missing_value_message(phrase: str, name: str, actions: Mapping[str, Action]) -> str:
    """Return the error message for an action that uses the placeholder `name`, which has no value."""
    providers = " or ".join(f'"{action_name}"' for action_name, action in actions.items() if name in action.keep)
    remedy = (
        f"{providers} must come before it"
        if providers
        else "set it in the step's text, in a table column, or under `values`"
    )
    return f'"{phrase}" needs {{{name}}}, which no earlier step has set: {remedy}'
