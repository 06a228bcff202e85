"""Checks of the GitHub OAuth sign-in, with valid and forged requests."""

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
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.persys_cloud.binding.access.rejected_requests import ExpectedRejections, send_invalid_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.settings import GATEWAY, GITHUB, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import EndpointRequest

REPOSITORIES_PATH = "/github/list/repos"
OTHER_ISSUER = "a sign-in of another issuer"
_GITHUB_TOKENS = "/gateway/github-tokens/"
_SIGN_IN_PATHS = ["/login/oauth/authorize", "/login/oauth/access_token", "/user"]  # requested at GitHub, in this order
_LEASE_MARGIN_S = 2.0  # etcd may expire a key this much too late
_MIN_SECRET_LENGTH = 12  # a shorter encoding of a secret could appear in a response by chance
_SAME_REPOSITORIES = CloudCheck("the same repositories as on GitHub", "A user does not see the right repositories")
_CALLED_ONCE = CloudCheck(
    "one authorisation, one token exchange and one user lookup",
    "GitHub was not called exactly once for each step of the sign-in",
)
_NO_SECRET = CloudCheck("no platform key and no GitHub token in any response", "A response contains a secret")


@dataclass(frozen=True, slots=True)
class GithubSignIn(HttpResponses):
    """The three responses of a sign-in (link, GitHub's redirect, callback), which share one request ID."""

    late_headline: ClassVar[str] = "Signing in took too long"
    answers: Sequence[HttpResponse] = field(repr=False)

    @property
    def token(self) -> str:
        """The access token that the platform has issued."""
        return str(self.answers[-1].json_field("token"))

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a problem if the whole sign-in took longer than `limit` seconds."""
        total_s = sum(response.seconds for response in self.answers)
        return [f"the whole sign-in took {total_s:.2f} s"] if total_s > limit else []


def _authorize_at_github(cloud: Cloud, request_id: str = "") -> tuple[dict[str, str], list[HttpResponse]]:
    """Follow the gateway's sign-in link and authorise at GitHub.

    Return the callback's query parameters (`code` and `state`), and the two responses so far.
    """
    require_capabilities(cloud.profile, "github_standin")
    headers = {"X-Request-ID": request_id or HttpRequest.new_id(cloud.run)}
    link = cloud.send_request(cloud.http_endpoint(GATEWAY).build_request("GET", "/auth/login", headers=headers))
    expect(link, has_http_status(200), "Users get no link to sign in with GitHub")
    url = urlsplit(str(link.json_field("URL")))
    redirect = cloud.send_unrecorded(
        cloud.http_endpoint(GITHUB).build_request("GET", f"{url.path}?{url.query}", headers=headers)
    )
    expect(redirect, has_http_status(302), "GitHub does not redirect users back after they follow the sign-in link")
    return dict(parse_qsl(urlsplit(redirect.headers["location"]).query)), [link, redirect]


def _callback_request(cloud: Cloud, query: Mapping[str, str], request_id: str = "") -> EndpointRequest:
    """Build the OAuth callback request that a browser sends to the gateway when it returns from GitHub."""
    headers = {"X-Request-ID": request_id} if request_id else {}
    return cloud.http_endpoint(GATEWAY).build_request("GET", f"/auth/?{urlencode(query)}", headers=headers)


def sign_in(cloud: Cloud) -> GithubSignIn:
    """Go through the GitHub OAuth flow. Raise Broken if the platform issues no token."""
    request_id = HttpRequest.new_id(cloud.run)
    query, responses = _authorize_at_github(cloud, request_id)
    callback = cloud.send_request(_callback_request(cloud, query, request_id))
    problems = []
    if not callback.json_field("token"):
        problems.append(f"the gateway rejected the OAuth callback: {callback.describe_error()}")
    CloudCheck("an access token from the platform", "Users cannot sign in with GitHub").assert_now(problems)
    mask_secrets(str(callback.json_field("token")))
    return GithubSignIn([*responses, callback])


def _repositories_request(cloud: Cloud, token: str) -> EndpointRequest:
    """Build a request for the user's repositories. An empty token gives an empty Authorization header."""
    return cloud.gateway.build_request(
        "GET", REPOSITORIES_PATH, headers={"Authorization": f"Bearer {token}" if token else ""}
    )


def read_repository_lists(world: World) -> tuple[Any, Any]:
    """Return the user's repositories as listed by the gateway (or its error), and as listed by GitHub.

    GitHub is queried with the token that the platform has stored for the user.
    """
    cloud, signed_in = cloud_of(world), world.things.get(GithubSignIn)
    github_token = cloud.records.read_raw(_GITHUB_TOKENS).get(signed_in.answers[-1].json_field("user.login"), "")
    from_github = cloud.send_unrecorded(
        cloud.http_endpoint(GITHUB).build_request(
            "GET", "/user/repos", headers={"Authorization": f"Bearer {github_token}"}
        )
    )
    if from_github.status != 200 or not from_github.body:
        raise Unknown(f"GitHub lists no repositories for this user: {format_value(from_github)}")
    from_gateway = cloud.send_request(_repositories_request(cloud, signed_in.token))
    return from_gateway.json_field("repos") or from_gateway.describe_error(), from_github.body


def assert_repositories_match(world: World) -> None:
    """Raise Broken unless the gateway lists the same repositories as GitHub."""
    from_gateway, from_github = read_repository_lists(world)
    problems = []
    if from_gateway != from_github:
        problems.append(f"the gateway lists {format_value(from_gateway)}, but GitHub lists {format_value(from_github)}")
    _SAME_REPOSITORIES.assert_now(problems)


def read_github_calls(world: World) -> list[str]:
    """Return the paths that were requested from GitHub with the sign-in's request ID."""
    return cloud_of(world).github_requests(world.things.get(GithubSignIn).answers[0].sent_id)


def assert_github_called_once(world: World) -> None:
    """Raise Broken unless GitHub has received each request of the OAuth flow exactly once."""
    calls = read_github_calls(world)
    paths = ", ".join(calls) or "none"
    _CALLED_ONCE.assert_now([] if calls == _SIGN_IN_PATHS else [f"GitHub received these requests: {paths}"])


def collect_secrets(cloud: Cloud) -> Mapping[str, str]:
    """Return a mapping from each secret value of the platform, including GitHub tokens, to its description."""
    return telemetry.collect_secrets(cloud, cloud.records.read_raw(_GITHUB_TOKENS).values(), "GitHub token")


@dataclass(frozen=True, slots=True)
class SecretScan:
    """A scenario's responses, and the secrets that must not appear in them."""

    responses: Sequence[HttpResponse] = field(repr=False)
    secrets: Mapping[str, str] = field(repr=False)

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each secret in a response, in any encoding.

        Raise Unknown if there is nothing to check.
        """
        encodings = telemetry.encoded_secrets(self.secrets, _MIN_SECRET_LENGTH)
        if not (encodings and self.responses):
            raise Unknown("there are no responses to search, or no secrets to search for")
        for response in self.responses:
            text = f"{response.text} {response.headers}"
            yield from {
                f"the response from {response.path} contains a {label}"
                for encoded, label in encodings.items()
                if encoded in text
            }


def collect_responses(world: World) -> SecretScan:
    """Collect the secrets and all responses so far. Fetch the status pages first, because they show settings."""
    cloud = cloud_of(world)
    for part in (GATEWAY, SCHEDULER):
        cloud.status_pages(part)
    return SecretScan(cloud.responses, collect_secrets(cloud))


def assert_no_secret_in_responses(world: World) -> None:
    """Raise Broken if any response of the scenario contains a secret."""
    _NO_SECRET.assert_now(collect_responses(world).complaints())


def _with_used_state(cloud: Cloud, query: Mapping[str, str]) -> Mapping[str, str]:
    """Return the OAuth callback query with its `state` replaced by one that another sign-in has already used."""
    used, _ = _authorize_at_github(cloud)
    cloud.send_request(_callback_request(cloud, used))
    return {**query, "state": used["state"]}


def _wait_for_state_expiry(world: World, query: Mapping[str, str]) -> Mapping[str, str]:
    """Wait until the OAuth `state` in the callback query has expired, and return the query unchanged."""
    pages = cloud_of(world).status_pages(GATEWAY).values()
    ttl_s = max(float(page.json_field("settings.oauth_state_ttl_s") or 0) for page in pages)
    if not ttl_s:
        raise Unknown("the gateway's status page does not report the OAuth state's lifetime (oauth_state_ttl_s)")
    wait_until(world, time.monotonic() + ttl_s + _LEASE_MARGIN_S, "The OAuth state has not expired yet")
    return query


# Table cell -> (function that makes a valid callback query invalid, expected rejection reason).
_CALLBACK_MISTAKES: Mapping[str, tuple[Callable[[World, Mapping[str, str]], Mapping[str, str]], str]] = {
    "an unknown ticket": (lambda _, query: {**query, "state": secrets.token_urlsafe(32)}, "bad_state"),  # bytes
    "no ticket": (lambda _, query: {"code": query["code"]}, "bad_state"),
    "a ticket that was used before": (lambda world, query: _with_used_state(cloud_of(world), query), "bad_state"),
    "an expired ticket": (_wait_for_state_expiry, "bad_state"),
    "a wrong code": (lambda _, query: {**query, "code": secrets.token_hex(10)}, "bad_code"),  # as long as GitHub's
}


def send_invalid_callbacks(world: World, table: Any) -> InvalidRequests:
    """Send one invalid OAuth callback for each mistake in the step's table, and then a valid one."""
    cloud, names = cloud_of(world), read_mistakes(table, _CALLBACK_MISTAKES)
    requests = []
    for name in names:
        make_invalid, _ = _CALLBACK_MISTAKES[name]
        query, _ = _authorize_at_github(cloud)
        requests.append(_callback_request(cloud, make_invalid(world, query)))

    def find_issued_tokens(responses: Sequence[HttpResponse]) -> list[str]:
        """Return a problem for each response that contains a token."""
        return ["an invalid sign-in received a token" for response in responses if response.json_field("token")]

    return send_invalid_requests(
        world,
        "A forged sign-in",
        requests,
        [],
        valid_requests=[_callback_request(cloud, _authorize_at_github(cloud)[0])],
        expected_rejections=ExpectedRejections(GATEWAY, [_CALLBACK_MISTAKES[name][1] for name in names]),
        titles=names,
        find_side_effects=find_issued_tokens,
    )


def request_without_sign_in(world: World) -> InvalidRequests:
    """Request the repositories with no token and with a self-made one. GitHub is not called."""
    cloud = cloud_of(world)
    claims = {"sub": "nobody", "Name": "nobody", "UserID": 1, "exp": int(cloud.now()) + 600}
    tokens = {"no token": "", "a self-made token": jwt.sign_claims(claims, secrets.token_hex())}
    return send_invalid_requests(
        world,
        "A request for the repositories",
        [_repositories_request(cloud, token) for token in tokens.values()],
        [],
        expected_rejections=ExpectedRejections(GATEWAY, ["bad_token"] * len(tokens)),
        titles=list(tokens),
    )


def _with_other_issuer(token: str, key: str, _now: datetime) -> str:
    """Return a correctly signed copy of the JWT with a different `iss` claim."""
    return jwt.sign_claims({**jwt.claims_of(token), "iss": "somebody-else"}, key)


def request_with_forged_token(world: World, credentials: str) -> InvalidRequests:
    """Request the repositories with the kind of forged token that `credentials` names, then with a genuine token."""
    cloud = cloud_of(world)
    genuine = sign_in(cloud).token
    forge = {**jwt.FORGERIES, OTHER_ISSUER: _with_other_issuer}[credentials]
    forged = ""
    if forge:
        forged = forge(genuine, cloud.secret(cloud.own.token_key), datetime.fromtimestamp(cloud.now(), UTC))

    def find_github_calls(responses: Sequence[HttpResponse]) -> list[str]:
        """Return a problem for each call to GitHub that the forged request has caused."""
        return [
            f"the invalid request caused a call to GitHub: {path}"
            for path in cloud.github_requests(responses[0].sent_id)
        ]

    return send_invalid_requests(
        world,
        f"A request with {credentials}",
        [_repositories_request(cloud, forged)],
        [],
        valid_requests=[_repositories_request(cloud, genuine)],
        expected_rejections=ExpectedRejections(GATEWAY, ["bad_token"]),
        find_side_effects=find_github_calls,
    )
