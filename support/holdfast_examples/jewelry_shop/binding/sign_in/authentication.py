"""Checks that a token from one pod is valid at all others, and that wrong passwords and forged tokens fail."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import (
    Broken,
    ComplaintMatcher,
    Explanation,
    HttpResponse,
    Pod,
    Skipped,
    Unknown,
    World,
    without_complaints,
)
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.jewelry_shop.binding.api import (
    AnonymousClient,
    Body,
    OpenShop,
    Person,
    Sender,
    Session,
    sale_body,
)
from holdfast_examples.jewelry_shop.binding.reasons import SALE_PATH, SIGN_IN_PATH
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch_for_changes

_MIN_PODS = 2  # one to issue a token, and another to accept it
_ACTION = "a refused call"  # it must change nothing, not even the time of the last sign-in
_REQUESTS_PER_POD = 4  # usually enough to reach each of a pod's processes


@dataclass(frozen=True, slots=True)
class TokenUse:
    """The result of sending a token that one pod has issued to the same or another pod."""

    issuing_pod: str
    receiving_pod: str
    response: HttpResponse
    recognised: bool


@dataclass(frozen=True, slots=True)
class SignInsEverywhere:
    """The results of sending each pod's token to every pod."""

    uses: Sequence[TokenUse]
    instances: int
    missing_key: str  # the name of the shared signing key if it is missing, and otherwise empty

    def __str__(self) -> str:
        return f"{len(self.uses)} requests with tokens to {self.instances} pods"


def sign_in_everywhere(system: Shop, person: Person) -> SignInsEverywhere:
    """Sign the user in at each application pod, and send each of the tokens to every pod.

    Raise Unknown if a sign-in fails, or fewer than two pods are ready.
    """
    pods = system.parts.ready_pods("application")
    if len(pods) < _MIN_PODS:
        raise Unknown(
            f"{len(pods)} pods of the application are ready, but two are needed to test a sign-in across pods"
        )
    sessions = {pod.name: AnonymousClient(system.pod_client(pod)).session(person) for pod in pods}
    uses = []
    for issuer, session in sessions.items():
        for pod in pods * _REQUESTS_PER_POD:
            uses.append(_use_token_at(system, person, issuer, session, pod))
    return SignInsEverywhere(uses, len(pods), _missing_signing_key(system))


def _use_token_at(system: Shop, person: Person, issuer: str, session: Session, pod: Pod) -> TokenUse:
    """Send the token from the pod `issuer` to `pod`, and record whether that pod recognises the user."""
    response = system.session_at_pod(session, pod).profile()
    served_by = response.headers.get("x-served-by", pod.name)
    if system.own.served_by_header and served_by != pod.name:
        raise Unknown(f"a request to {pod.name} was served by {served_by}, so the pods cannot be tested one by one")
    recognised = response.status == 200 and response.json_field("username") == person.username
    return TokenUse(issuer, pod.name, response, recognised)


def _missing_signing_key(system: Shop) -> str:
    """Return the name of the token signing key if it cannot be read from its Secret, or else an empty string."""
    key_reference = system.own.signing_key
    try:
        return "" if system.secret(key_reference) else key_reference.partition("/")[2]
    except Unknown:
        return key_reference.partition("/")[2]


def are_valid_everywhere() -> ComplaintMatcher[SignInsEverywhere]:
    """Match if every pod recognised the user from every token, whichever pod had issued it."""

    def complaints(sign_ins: SignInsEverywhere) -> list[str]:
        failures = {(use.issuing_pod, use.receiving_pod): use.response for use in sign_ins.uses if not use.recognised}
        if not failures:
            return []
        if all(issuer != receiver for issuer, receiver in failures):
            cause = f"{sign_ins.missing_key} missing: " if sign_ins.missing_key else ""
            problems = [f"{cause}sign-ins are valid on one instance only"]
        else:
            problems = ["a pod does not accept even its own tokens"]
        for (issuer, receiver), response in failures.items():
            problems.append(f"a token from {issuer} got {response.status} at {receiver}: {response.describe_error()}")
        return problems

    return without_complaints("every pod accepts the tokens of every pod", complaints)


# Builds the sign-in request for each kind of wrong credentials that a feature can name.
_CREDENTIALS: Mapping[str, Callable[[OpenShop], Body]] = {
    "a wrong password": lambda shop: _owner_credentials(shop, secrets.token_urlsafe(18)),  # as long as the right one
    "the right password without its last character": lambda shop: _owner_credentials(shop, shop.owner.password[:-1]),
    "the right password and one more character": lambda shop: _owner_credentials(shop, shop.owner.password + "1"),
    "the password of a colleague": lambda shop: _owner_credentials(shop, shop.employee.password),
    "an unknown name": lambda shop: {"username": f"{shop.slug}.nobody", "password": shop.owner.password},
    "no password": lambda shop: {"username": shop.owner.username},
    "no name": lambda shop: {"password": shop.owner.password},
}


def _owner_credentials(shop: OpenShop, password: str) -> Body:
    """Build a sign-in request with the owner's user name and the given password."""
    return {"username": shop.owner.username, "password": password}


# All wrong credentials and forged tokens that a feature can name.
INVALID_CREDENTIALS = (*_CREDENTIALS, *jwt.FORGERIES)


def impersonate_owner(world: World, variant: str) -> InvalidRequests:
    """Try to act as the shop's owner with the invalid credentials or token that `variant` names."""
    system, store = shop_of(world), world.things.get(TenantShop)
    if variant in _CREDENTIALS:
        return sign_in_with(system, store, variant)
    return use_forged_token(system, store, variant)


def sign_in_with(system: Shop, store: TenantShop, variant: str) -> InvalidRequests:
    """Try to sign in as the owner with invalid credentials. `variant` names them, such as "a wrong password"."""
    if "colleague" in variant and store.shop.employee.password == store.shop.owner.password:
        raise Skipped("needs a salesperson whose password differs from the owner's (profile key own.shops)")
    changes = watch_for_changes(system.stored_data, store.shop.tenant_id, _ACTION)
    response = system.ingress_client.send("POST", SIGN_IN_PATH, _CREDENTIALS[variant](store.shop))
    return InvalidRequests(f"Signing in with {variant}", [InvalidRequest(f"sign-in with {variant}", response)], changes)


def use_forged_token(system: Shop, store: TenantShop, variant: str) -> InvalidRequests:
    """Try to read, sell and change stock with the forged or missing token that `variant` names.

    Raise Unknown if the shop also rejects a valid token that holdfast signs in the same way, because a rejection then
    proves nothing.
    """
    sign_in = AnonymousClient(system.ingress_client).sign_in(store.shop.owner.username, store.shop.owner.password)
    access, refresh = str(sign_in.json_field("access") or ""), str(sign_in.json_field("refresh") or "")
    key = system.secret(system.own.signing_key)
    now = system.cluster.now()
    genuine = Session(system.ingress_client, jwt.extended_token(access, key, now)).profile()
    if genuine.status != 200:
        raise Unknown(f"the shop rejects even a valid token that holdfast signed with own.signing_key: {genuine}")
    changes, forge = watch_for_changes(system.stored_data, store.shop.tenant_id, _ACTION), jwt.FORGERIES[variant]
    if forge is None:
        responses = _call_protected_endpoints(system.ingress_client, store, {})
    else:
        responses = _call_protected_endpoints(
            system.ingress_client, store, Session(system.ingress_client, forge(access, key, now)).authorization
        )
        responses.append(
            system.ingress_client.send("POST", "/api/auth/refresh/", {"refresh": forge(refresh, key, now)})
        )
    requests = [InvalidRequest(f"{response.method} {response.path} with {variant}", response) for response in responses]
    return InvalidRequests(f"Using the shop with {variant}", requests, changes)


def _call_protected_endpoints(client: Sender, store: TenantShop, headers: Mapping[str, str]) -> list[HttpResponse]:
    """Send reads and writes that need authentication, with these headers, and return the responses."""
    piece = store.stock_items[0]
    sale = sale_body(store.shop.terminal_id, [{"inventory_item_id": piece.id, "quantity": 1}])
    change = {"adjustment_type": "SET", "quantity": 0, "reason": "stocktaking"}
    calls: Sequence[tuple[str, str, Body | None]] = (
        ("GET", "/api/user/profile/", None),
        ("GET", "/api/inventory/items/", None),
        ("GET", f"/api/inventory/items/{piece.id}/", None),
        ("GET", "/api/sales/", None),
        ("POST", SALE_PATH, sale),
        ("POST", "/api/inventory/items/create/", store.new_item_body("RING", "750.00", 1)),
        ("POST", f"/api/inventory/items/{piece.id}/adjust-stock/", change),
    )
    return [client.send(method, path, body, headers) for method, path, body in calls]


def assert_signing_key_length(system: Shop, minimum: int) -> None:
    """Raise Broken if the key that signs tokens has fewer than `minimum` characters."""
    length = len(system.secret(system.own.signing_key))
    if length < minimum:
        observation = f"{system.own.signing_key} has {length} characters, and needs at least {minimum}"
        raise Broken(Explanation("The key that protects sign-ins is too short.", observations=[observation]))
