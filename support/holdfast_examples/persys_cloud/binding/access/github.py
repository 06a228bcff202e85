"""Signing in with GitHub: as a person does it, and as those do who must be refused."""

from __future__ import annotations

import secrets
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, ClassVar
from urllib.parse import parse_qsl, urlencode, urlsplit

from holdfast import HttpRequest, HttpResponse, Unknown, World, expect, format_value, mask_secrets
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding import jwt, telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.former_cells import mistakes_of, reworded
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.persys_cloud.binding.access.turned_down import Refuser, attempt
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, GITHUB, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import Request

REPOSITORIES = "/github/list/repos"
OTHER_ISSUER = "a sign-in of another issuer"
_GITHUB_TOKENS = "/gateway/github-tokens/"
_STEPS = ["/login/oauth/authorize", "/login/oauth/access_token", "/user"]  # that GitHub sees of one sign-in
_LEASE_S = 2.0  # by which the database may be late in ending a key
_SHORTEST = 12  # characters of a spelling of a secret; a shorter one may stand in an answer by accident
_LISTED = Check("the repositories that GitHub has", "A person does not see the right repositories")
_ASKED = Check("one permission, one exchange, one look at the user", "GitHub was not asked once for each step")
_NO_SECRET = Check("no key of the platform and no token of GitHub", "An answer holds a secret")


@dataclass(frozen=True, slots=True)
class SignedIn(HttpResponses):
    """The three answers on the way from the link to the platform's token, all asked for under one number."""

    late_headline: ClassVar[str] = "Signing in took too long"
    answers: Sequence[HttpResponse] = field(repr=False)

    @property
    def token(self) -> str:
        """Of the platform."""
        return str(self.answers[-1].json_field("token"))

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers: the limit is for all of them together."""
        took = sum(one.seconds for one in self.answers)
        return [f"the whole sign-in took {took:.2f} s"] if took > limit else []


def _to_github(cloud: Cloud, number: str = "") -> tuple[dict[str, str], list[HttpResponse]]:
    """A person follows the link and agrees; the code and state with which GitHub sends the person back."""
    demand_open(cloud.profile, "github_standin")
    numbered = {"X-Request-ID": number or HttpRequest.new_id(cloud.run)}
    link = cloud.ask(cloud.plain(GATEWAY).to("GET", "/auth/login", headers=numbered))
    expect(link, answered(200), "Nobody gets a link to sign in with GitHub")
    place = urlsplit(str(link.json_field("URL")))
    agreed = cloud.aside(cloud.plain(GITHUB).to("GET", f"{place.path}?{place.query}", headers=numbered))
    expect(agreed, answered(302), "The link does not lead to a page of GitHub that sends people back")
    return dict(parse_qsl(urlsplit(agreed.headers["location"]).query)), [link, agreed]


def _back(cloud: Cloud, query: Mapping[str, str], number: str = "") -> Request:
    return cloud.plain(GATEWAY).to(
        "GET", f"/auth/?{urlencode(query)}", headers={"X-Request-ID": number} if number else {}
    )


def sign_in(cloud: Cloud) -> SignedIn:
    """Raises Broken when the person gets no token."""
    query, answers = _to_github(cloud, number := HttpRequest.new_id(cloud.run))
    back = cloud.ask(_back(cloud, query, number))
    refused = (
        [] if back.json_field("token") else [f"somebody who comes back from GitHub is refused: {back.describe_error()}"]
    )
    Check("a token of the platform", "Nobody can sign in with GitHub").now(refused)
    mask_secrets(str(back.json_field("token")))
    return SignedIn([*answers, back])


def _list(cloud: Cloud, token: str) -> Request:
    return cloud.gateway.to("GET", REPOSITORIES, headers={"Authorization": f"Bearer {token}" if token else ""})


def look_at_lists(world: World) -> tuple[Any, Any]:
    """The repositories as the gateway lists them, and as GitHub itself does for the token that the platform keeps."""
    cloud, signed_in = cloud_of(world), world.things.get(SignedIn)
    kept = cloud.records.texts(_GITHUB_TOKENS).get(signed_in.answers[-1].json_field("user.login"), "")
    there = cloud.aside(cloud.plain(GITHUB).to("GET", "/user/repos", headers={"Authorization": f"Bearer {kept}"}))
    if there.status != 200 or not there.body:
        raise Unknown(f"GitHub itself lists nothing for this person: {format_value(there)}")
    listed = cloud.ask(_list(cloud, signed_in.token))
    return listed.json_field("repos") or listed.describe_error(), there.body


def demand_repositories(world: World) -> None:
    """Raises Broken unless both lists are the same."""
    listed, there = look_at_lists(world)
    _LISTED.now([] if listed == there else [f"the gateway lists {format_value(listed)}, GitHub {format_value(there)}"])


def look_at_calls(world: World) -> list[str]:
    """What GitHub was asked under the number of the sign-in."""
    return cloud_of(world).calls_at_github(world.things.get(SignedIn).answers[0].sent_id)


def demand_asked_once(world: World) -> None:
    """Raises Broken unless GitHub has seen each step of the sign-in once."""
    calls = look_at_calls(world)
    _ASKED.now([] if calls == _STEPS else [f"it was asked for {', '.join(calls) or 'nothing'}"])


def secrets_of(cloud: Cloud) -> Mapping[str, str]:
    """Everything that nobody outside may learn -> what it is."""
    return telemetry.secrets_with(cloud, cloud.records.texts(_GITHUB_TOKENS).values(), "token of GitHub")


@dataclass(frozen=True, slots=True)
class Told:
    """All answers of a scenario, and the secrets."""

    answers: Sequence[HttpResponse] = field(repr=False)
    secrets: Mapping[str, str] = field(repr=False)

    def complaints(self) -> Iterator[str]:
        """Which answer holds what, in any spelling. Raises Unknown without an answer or a secret."""
        forms = telemetry.encoded_secrets(self.secrets, _SHORTEST)
        if not (forms and self.answers):
            raise Unknown("there is no answer, or no secret is known")
        for answer in self.answers:
            text = f"{answer.text} {answer.headers}"
            yield from {f"{answer.path} answers with a {what}" for form, what in forms.items() if form in text}


def look_at_answers(world: World) -> Told:
    """With the status pages, which tell the settings."""
    cloud = cloud_of(world)
    for part in (GATEWAY, SCHEDULER):
        cloud.status_pages(part)
    return Told(cloud.answers, secrets_of(cloud))


def demand_no_secret(world: World) -> None:
    """Raises Broken when an answer of the scenario holds a secret."""
    _NO_SECRET.now(look_at_answers(world).complaints())


def _used(cloud: Cloud, good: Mapping[str, str]) -> Mapping[str, str]:
    """A new code, with a state that has signed somebody in before."""
    used, _ = _to_github(cloud)
    cloud.ask(_back(cloud, used))
    return {**good, "state": used["state"]}


def _expired(world: World, good: Mapping[str, str]) -> Mapping[str, str]:
    pages = cloud_of(world).status_pages(GATEWAY).values()
    lasts = max(float(page.json_field("settings.oauth_state_ttl_s") or 0) for page in pages)
    if not lasts:
        raise Unknown("the gateway does not tell for how long the state of a sign-in is good")
    wait_until(world, time.monotonic() + lasts + _LEASE_S, "The state does not end")
    return good


# Mistake -> how it is made in what a person brings back, and the reason for which it is refused.
_RETURNS: Mapping[str, tuple[Callable[[World, Mapping[str, str]], Mapping[str, str]], str]] = {
    "an unknown ticket": (lambda _, good: {**good, "state": secrets.token_urlsafe(32)}, "bad_state"),  # bytes
    "no ticket": (lambda _, good: {"code": good["code"]}, "bad_state"),
    "a ticket that was used before": (lambda world, good: _used(cloud_of(world), good), "bad_state"),
    "an expired ticket": (_expired, "bad_state"),
    "a wrong code": (lambda _, good: {**good, "code": secrets.token_hex(10)}, "bad_code"),  # as long as GitHub's
}
# Table cell of release 15a9604 -> today's.
_FORMERLY = {
    "a state that has expired": "an expired ticket",
    "an unknown state": "an unknown ticket",
    "no state": "no ticket",
    "a state that was used": "a ticket that was used before",
}


def come_back_wrongly(world: World, table: Any) -> InvalidRequests:
    """Each mistake in a return from GitHub that is good without it; then a good one."""
    cloud, names = cloud_of(world), mistakes_of(reworded(table, _FORMERLY), _RETURNS)
    requests = [_back(cloud, _RETURNS[name][0](world, _to_github(cloud)[0])) for name in names]

    def tokens_made(answers: Sequence[HttpResponse]) -> list[str]:
        return ["a refused sign-in has got a token" for one in answers if one.json_field("token")]

    return attempt(
        world,
        "A forged sign-in",
        requests,
        [],
        beside=[_back(cloud, _to_github(cloud)[0])],
        refuser=Refuser(GATEWAY, [_RETURNS[name][1] for name in names]),
        titles=names,
        also_changed=tokens_made,
    )


def _of_another_issuer(token: str, key: str, _now: datetime) -> str:
    return jwt.signed({**jwt.claims_of(token), "iss": "somebody-else"}, key)


def ask_with(world: World, credentials: str) -> InvalidRequests:
    """For the repositories, with a token that is made of a genuine one; then with that one."""
    cloud = cloud_of(world)
    genuine, forge = sign_in(cloud).token, {**jwt.FORGERIES, OTHER_ISSUER: _of_another_issuer}[credentials]
    forged = (
        forge(genuine, cloud.secret(cloud.own.token_key), datetime.fromtimestamp(cloud.now(), UTC)) if forge else ""
    )

    def passed_on(answers: Sequence[HttpResponse]) -> list[str]:
        return [f"GitHub was asked for {path}" for path in cloud.calls_at_github(answers[0].sent_id)]

    return attempt(
        world,
        f"A request with {credentials}",
        [_list(cloud, forged)],
        [],
        beside=[_list(cloud, genuine)],
        refuser=Refuser(GATEWAY, ["bad_token"]),
        also_changed=passed_on,
    )
