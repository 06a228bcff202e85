"""Checks that a browser session stays valid at every application pod during a failover of the cache."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast import (
    ComplaintMatcher,
    HttpResponse,
    NotFound,
    Pod,
    Unknown,
    World,
    attach_table,
    expect,
    mask_secrets,
    without_complaints,
)
from holdfast.plugin.traffic import Attempt, Incident, start_traffic
from holdfast_examples.common.binding import stores
from holdfast_examples.jewelry_shop.binding.api import AnonymousClient, Person
from holdfast_examples.jewelry_shop.binding.customers import start_dashboard_requests
from holdfast_examples.jewelry_shop.binding.rate_limits import RetryingIngressClient
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import people

_SIGN_IN = "/accounts/login/"
_DASHBOARD = "/dashboard/"
_CSRF_TOKEN = re.compile(r'name="csrfmiddlewaretoken" value="([^"]+)"')
COOKIE = "tenant_sessionid"
_TIMEOUT_S = 5.0
_MIN_PAGES = 10  # from each pod after the time limit, while the old primary is still down
_REDIRECT = 302
_CACHE_CLIENTS = ("application", "background worker")  # the workloads that must be connected to the cache's primary
_VISITOR_ROLE = "owner"


@dataclass(frozen=True, slots=True)
class BrowserSession:
    """A user's session cookie, with the session's key and content in Redis."""

    username: str
    cookie: str
    key: str
    content: str

    def __repr__(self) -> str:
        return f"SignedIn({self.username})"  # never the cookie


@dataclass(frozen=True, slots=True)
class SessionAcceptance:
    """The error with which each pod rejected a signed-in user, or an empty string if it recognised them."""

    errors_by_pod: Mapping[str, str]
    causes: Sequence[str] = ()


def assert_token_valid_everywhere(world: World) -> None:
    """Raise Broken unless an API token from one application pod is valid at all of them."""
    system = shop_of(world)
    pods = system.parts.ready_pods("application")
    if not pods:
        raise Unknown("no pod of the application is ready")
    session = AnonymousClient(system.pod_client(pods[0])).session(people.user_with_role(world, people.ADMINISTRATOR))
    responses = system.query_every_pod(lambda pod: system.session_at_pod(session, pod).profile())
    errors = {name: "" if response.status == 200 else response.describe_error() for name, response in responses.items()}
    expect(
        SessionAcceptance(errors, _check_signing_key(system)),
        is_accepted_everywhere(),
        "A sign-in is not valid on every pod",
    )


def is_accepted_everywhere() -> ComplaintMatcher[SessionAcceptance]:
    """Match if every pod recognises the signed-in user, and at least one pod was checked."""

    def complaints(result: SessionAcceptance) -> list[str]:
        problems = [
            f"{name} does not recognise the user: {error}" for name, error in result.errors_by_pod.items() if error
        ]
        if not result.errors_by_pod:
            return ["no pod was checked"]
        return [*result.causes, *problems] if problems else []

    return without_complaints("every pod recognises the signed-in user", complaints)


def _check_signing_key(system: Shop) -> list[str]:
    """Return a message if the shared signing key is missing, which explains tokens that only one pod accepts."""
    name, _, key = system.own.signing_key.partition("/")
    try:
        data = system.cluster.get("secrets", name, system.namespace).get("data", {})
    except NotFound:
        data = {}
    if data.get(key):
        return []
    return [f"{key} missing: sign-ins are valid on one instance only"]


def start_browser_session(world: World, company: str) -> BrowserSession:
    """Create a shop, sign its owner in on the website, and start requesting the dashboard from every pod."""
    assert_token_valid_everywhere(world)
    system = shop_of(world)
    store = system.open_store(company)
    cookie = sign_in(system, store.shop.owner)
    pods = system.parts.ready_pods("application")
    errors = {pod.name: _dashboard_error(system, pod, cookie, store.shop.owner.username) for pod in pods}
    expect(
        SessionAcceptance(errors, cache_connection_problems(system)),
        is_accepted_everywhere(),
        "A visitor who has just signed in is not recognised",
    )
    key, content = _read_stored_session(system, cookie)
    traffic = start_dashboard_requests(system, pods, f"{COOKIE}={cookie}", store.shop.owner.username)
    start_traffic(world, traffic)
    return BrowserSession(store.shop.owner.username, cookie, key, content)


def sign_in(system: Shop, person: Person) -> str:
    """Sign in through the HTML form, and return the session cookie's value. Raise Broken if that fails."""
    site = system.profile.site
    client = RetryingIngressClient(system)
    form = client.send("GET", _SIGN_IN)
    token = _CSRF_TOKEN.search(form.text)
    fields = {"login": person.username, "password": person.password}
    if token:
        fields["csrfmiddlewaretoken"] = token[1]
    referer = {"Referer": f"{site.scheme}://{site.host}{_SIGN_IN}", "Accept": "text/html"}
    response = client.send_form(_SIGN_IN, fields, {**referer, "Cookie": _cookie_header(form)})
    cookie = re.search(rf"{COOKIE}=([^;,\s]+)", response.headers.get("set-cookie", ""))
    mask_secrets(cookie[1] if cookie else "-no-cookie-")
    causes = [] if cookie else cache_connection_problems(system)
    expect(SignInPage(response, bool(cookie), causes), redirects_with_cookie(), "A visitor cannot sign in")
    return cookie[1] if cookie else ""


@dataclass(frozen=True, slots=True)
class SignInPage:
    """The response to the sign-in form, and whether it set a session cookie."""

    answer: HttpResponse
    cookie: bool
    causes: Sequence[str]


def redirects_with_cookie() -> ComplaintMatcher[SignInPage]:
    """Match a sign-in response that sets a session cookie and redirects to the dashboard."""

    def complaints(page: SignInPage) -> list[str]:
        location = page.answer.headers.get("location", "")
        if page.answer.status == _REDIRECT and location == _DASHBOARD and page.cookie:
            return []
        return [*page.causes, f"the sign-in page returned {page.answer.status}: {page.answer.describe_error()}"]

    return without_complaints("a redirect to the dashboard, with a session cookie", complaints)


def _cookie_header(response: HttpResponse) -> str:
    """Return the Cookie header that a browser would send after this response."""
    cookies = re.findall(r"^(\w+)=([^;\n]+)", response.headers.get("set-cookie", ""), re.MULTILINE)
    return "; ".join(f"{name}={value}" for name, value in cookies)


def _dashboard_error(system: Shop, pod: Pod, cookie: str, username: str) -> str:
    """Request the dashboard from a pod with a session cookie. Return the error, or "" if it shows the right user."""
    headers = {"Cookie": f"{COOKIE}={cookie}", "Accept": "application/json"}
    response = system.pod_client(pod).send("GET", _DASHBOARD, headers=headers, within=_TIMEOUT_S)
    if response.status == 200 and response.json_field("user") == username:
        return ""
    return "it redirects to the sign-in page" if response.status == _REDIRECT else response.describe_error()


def _read_stored_session(system: Shop, cookie: str) -> tuple[str, str]:
    """Return the key and the content of the cookie's session on the Redis primary.

    Unless exactly one key matches, return an empty key and a text with the number of matches. Raise Unknown if the
    primary cannot be queried.
    """
    view = system.cache.view()
    if view.master is None:
        raise Unknown(f"the cache has no primary: {view}")
    try:
        keys = system.cache.scan_keys(view.master.pod, f"*{cookie}*")
        values = system.cache.send_to_server(view.master.pod, *(["GET", key] for key in keys))
    except stores.REDIS_ERRORS as error:
        raise Unknown(f"the stored sign-in cannot be read: {error}") from error
    return (keys[0], str(values[0])) if len(keys) == 1 else ("", f"{len(keys)} stored sign-ins")


def cache_connection_problems(system: Shop, workloads: Sequence[str] = _CACHE_CLIENTS) -> list[str]:
    """Return a message if the cache has no responsive primary, or pods of these workloads are not connected to it."""
    view = system.cache.view()
    if view.master is None:
        return [f"the cache has no primary: {view}"]
    pods: list[Pod] = []
    for workload in workloads:
        pods.extend(pod for pod in system.parts.pods(workload) if not pod.leaving)
    if not pods:
        return [f"no pod of the {' or the '.join(workloads)} is running"]
    try:
        clients = str(system.cache.send_to_server(view.master.pod, ["CLIENT", "LIST"])[0])
    except stores.REDIS_ERRORS as error:
        return [f"the cache primary {view.master.pod.name} does not respond: {error}"]
    return describe_unconnected_pods(view.master.pod.name, pods, clients)


def describe_unconnected_pods(primary: str, pods: Sequence[Pod], client_list: str) -> list[str]:
    """Return a message that names the pods that are missing from the Redis primary's CLIENT LIST output, if any."""
    client_ips = set(re.findall(r"\baddr=([^\s]+):\d+", client_list))
    unconnected = [pod.name for pod in pods if pod.ip not in client_ips]
    if not unconnected:
        return []
    detail = f"{len(unconnected)} of {len(pods)} pods are not connected to {primary} ({', '.join(unconnected)})"
    return [f"the application does not use the current cache primary: {detail}"]


@dataclass(frozen=True, slots=True)
class DashboardVisits:
    """A signed-in user's dashboard requests around a cache fault. All times are on the observer's clock."""

    pages: Mapping[str, Sequence[Attempt]]  # by pod name
    fault: float  # just before the fault was injected
    in_effect: float
    fault_end: float  # the old primary was frozen at least until then
    before: BrowserSession
    after: tuple[str, str]  # key and content of the stored sign-in
    causes: Sequence[str]

    def pod_summaries(self) -> list[tuple[str, str]]:
        """Return (pod name, summary of its dashboard responses) for each pod."""
        return [(name, self._summarize(pages)) for name, pages in self.pages.items()]

    def _summarize(self, pages: Sequence[Attempt]) -> str:
        """Describe how many responses showed the user's name, and when the last failure was."""
        failure_times = [page.start - self.fault for page in pages if not page.ok]
        last = f", last failure {max(failure_times):.1f} s after the fault" if failure_times else ""
        return f"{sum(page.ok for page in pages)} of {len(pages)} pages showed the user's name{last}"

    def __str__(self) -> str:
        return "; ".join(f"{name}: {summary}" for name, summary in self.pod_summaries())


def collect_visits(world: World) -> DashboardVisits:
    """Wait for the fault to end, stop the dashboard probes, and return their results with the stored session."""
    collected = world.things.find(DashboardVisits)
    if collected:  # an earlier step has already stopped the probes
        return collected
    incident, signed_in = Incident.of(world), world.things.get(BrowserSession)
    traffic = world.traffic
    incident.await_end()
    causes = cache_connection_problems(shop_of(world))
    journal = traffic.stop()
    if journal.interrupted:
        raise Unknown(f"the dashboard probes were interrupted: {journal.end_reason}")
    names = list(journal.rates)
    pages = {
        pod: journal.attempts(name) for pod, name in zip(traffic.running_probes.addressed_pods, names, strict=True)
    }
    fault_end_time = incident.fault_started_at + incident.injection.fault.seconds
    after = _read_stored_session(shop_of(world), signed_in.cookie)
    result = DashboardVisits(
        pages, incident.fault_started_at, incident.injected_at, fault_end_time, signed_in, after, causes
    )
    attach_table(
        "Pages of the visitor",
        ["pod", "result"],
        [("recovery budget", f"{incident.recovery_budget} + 2 s"), *result.pod_summaries()],
    )
    world.things.put(result)
    return result


def stay_signed_in(limit: float) -> ComplaintMatcher[DashboardVisits]:
    """Match if every pod recognises the user from `limit` seconds after the fault on, with the old primary down.

    Raise Unknown if there were too few requests in that period.
    """

    def complaints(result: DashboardVisits) -> list[str]:
        problems = []
        for name, pages in result.pages.items():
            problems += _check_late_failures(result, name, pages, limit)
        if problems or not result.pages:
            return [*result.causes, *problems] or ["no pod was checked"]
        for name, pages in result.pages.items():
            _require_enough_evidence(result, name, pages, limit)
        return []

    return without_complaints(f"every pod shows the user's name {limit:g} s after the fault", complaints)


def _check_late_failures(result: DashboardVisits, pod_name: str, pages: Sequence[Attempt], limit: float) -> list[str]:
    """Return a message if a pod's dashboard requests still failed `limit` seconds or more after the fault."""
    late = [page for page in pages if page.start >= result.in_effect + limit and not page.ok]
    if not late:
        return []
    last = late[-1]
    if any(page.status == _REDIRECT for page in late):
        symptom = "redirects to the sign-in page"
    else:
        symptom = f"fails with {last.error[:120] or last.status!r}"
    return [f"{pod_name} {symptom} {last.start - result.fault:.0f} s after the fault ({len(late)} failed requests)"]


def _require_enough_evidence(result: DashboardVisits, pod_name: str, pages: Sequence[Attempt], limit: float) -> None:
    """Raise Unknown if a pod's requests are too few or too far apart to prove recovery within `limit` seconds."""
    during_outage = [page for page in pages if result.in_effect + limit <= page.start and page.end <= result.fault_end]
    if len(during_outage) < _MIN_PAGES:
        raise Unknown(
            f"{pod_name}: only {len(during_outage)} pages were requested between the time limit "
            f"and the return of the old primary, but {_MIN_PAGES} are needed"
        )
    last_bad = max((page.start for page in pages if page.end >= result.fault and not page.ok), default=result.fault)
    first_good = min(page.end for page in pages if page.ok and page.start >= last_bad)
    if first_good > result.fault + limit + 1.0:  # a second between two pages
        raise Unknown(
            f"{pod_name} recovered between {last_bad - result.fault:.1f} s and {first_good - result.fault:.1f} s "
            f"after the fault, which may or may not be within the limit of {limit:g} s"
        )


def keeps_the_stored_sign_in() -> ComplaintMatcher[DashboardVisits]:
    """Match if the session has the same Redis key and content as before the fault."""

    def complaints(result: DashboardVisits) -> list[str]:
        key, content = result.after
        if not key:
            return [*result.causes, f"the cache primary has {content} for the visitor's cookie"]
        problems = []
        if key != result.before.key:
            problems.append("the session is stored under another key")
        if content != result.before.content:
            problems.append("the content of the stored session has changed")
        return problems

    return without_complaints("an unchanged session in the cache", complaints)


def assert_recognised(world: World, role: str, limit: float) -> None:
    """Raise Broken unless the shop recognises the user with this role within `limit` seconds.

    If the scenario has a browser session, check it at every pod after the cache fault. Otherwise check the API sign-in.
    """
    if world.things.find(BrowserSession) is None:
        people.assert_recognised(world, role, limit)
    elif role != _VISITOR_ROLE:
        raise Unknown(f"the {_VISITOR_ROLE} is signed in on the website, not the {role}")
    else:
        expect(collect_visits(world), stay_signed_in(limit), "A user who was signed in is no longer recognised")
