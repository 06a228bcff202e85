"""Who is let in: sign-ins at one instance and at all others, wrong passwords, forged sign-ins."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, Pod, Skipped, Unknown, World, without_complaints
from holdfast_examples.common.binding import jwt
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.jewelry_shop.binding.api import Body, OpenShop, Person, Sender, Session, Visitor, order
from holdfast_examples.jewelry_shop.binding.reasons import SALE, SIGN_IN
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch

_TWO = 2  # instances at least: with one there is nobody else to honour a sign-in
_CULPRIT = "a refused call"  # which may leave nothing, not even the time of a sign-in
_EACH = 4  # an instance has several processes; so many questions reach each of them, as a rule


@dataclass(frozen=True, slots=True)
class Honoured:
    """A sign-in made at one instance and used at another: who answered, and what."""

    made_at: str
    used_at: str
    answer: HttpResponse
    recognised: bool


@dataclass(frozen=True, slots=True)
class SignInsEverywhere:
    """Every sign-in at every instance, and whether the shop's common key is there."""

    uses: Sequence[Honoured]
    instances: int
    missing_key: str  # name of the key that all instances should share, empty when it is there

    def __str__(self) -> str:
        return f"{len(self.uses)} uses at {self.instances} instances"


def sign_in_everywhere(system: Shop, person: Person) -> SignInsEverywhere:
    """Somebody signs in at each instance and uses each sign-in at each of them.

    Raises Unknown when an instance does not let the person in at all, or there is only one.
    """
    pods = system.parts.ready_pods("application")
    if len(pods) < _TWO:
        raise Unknown(f"{len(pods)} instances of the application are ready: nobody else can honour a sign-in")
    sessions = {pod.name: Visitor(system.instance(pod)).session(person) for pod in pods}
    uses = [_use(system, person, made, session, pod) for made, session in sessions.items() for pod in pods * _EACH]
    return SignInsEverywhere(uses, len(pods), _missing_key(system))


def _use(system: Shop, person: Person, made_at: str, session: Session, pod: Pod) -> Honoured:
    answer = system.at_instance(session, pod).profile()
    served_by = answer.headers.get("x-served-by", pod.name)
    if system.own.served_by_header and served_by != pod.name:
        raise Unknown(f"asked {pod.name}, {served_by} has answered: the instances cannot be told apart")
    known = answer.status == 200 and answer.json_field("username") == person.username
    return Honoured(made_at, pod.name, answer, known)


def _missing_key(system: Shop) -> str:
    place = system.own.signing_key
    try:
        return "" if system.secret(place) else place.partition("/")[2]
    except Unknown:
        return place.partition("/")[2]


def are_valid_everywhere() -> ComplaintMatcher[SignInsEverywhere]:
    """Matches when every instance took every sign-in for the one it is, wherever it was made."""

    def complaints(seen: SignInsEverywhere) -> list[str]:
        pairs = {(one.made_at, one.used_at): one for one in seen.uses if not one.recognised}
        why = f"{seen.missing_key} missing: " if seen.missing_key else ""
        if not pairs:
            return []
        found = [
            f"made at {made}, used at {used}: answered {one.answer.status}: {one.answer.describe_error()}"
            for (made, used), one in pairs.items()
        ]
        strangers = all(made != used for made, used in pairs)
        return [f"{why}sign-ins are valid on one instance only" if strangers else "sign-ins are not honoured", *found]

    return without_complaints("every instance honours every sign-in", complaints)


# What is sent instead of the right name and password, by the words of the features.
_CREDENTIALS: Mapping[str, Callable[[OpenShop], Body]] = {
    "a wrong password": lambda shop: _as(shop, secrets.token_urlsafe(18)),  # as long as the right one
    "the right password without its last character": lambda shop: _as(shop, shop.owner.password[:-1]),
    "the right password and one more character": lambda shop: _as(shop, shop.owner.password + "1"),
    "the password of a colleague": lambda shop: _as(shop, shop.employee.password),
    "an unknown name": lambda shop: {"username": f"{shop.slug}.nobody", "password": shop.owner.password},
    "no password": lambda shop: {"username": shop.owner.username},
    "no name": lambda shop: {"password": shop.owner.password},
}


def _as(shop: OpenShop, password: str) -> Body:
    return {"username": shop.owner.username, "password": password}


# By the words of the features: with what somebody may pretend to be a shop's owner.
PRETENCES = (*_CREDENTIALS, *jwt.FORGERIES)


def pretend(world: World, what: str) -> InvalidRequests:
    """Signs in with wrong credentials, or uses the scenario's shop with a sign-in that is not genuine."""
    return (sign_in_with if what in _CREDENTIALS else come_with)(shop_of(world), world.things.get(Store), what)


def sign_in_with(system: Shop, store: Store, what: str) -> InvalidRequests:
    """One attempt to sign in as the owner, with something wrong."""
    if "colleague" in what and store.shop.employee.password == store.shop.owner.password:
        raise Skipped("needs a salesperson with another password than the owner's (profile key own.shops)")
    changes = watch(system.truth, store.shop.tenant_id, _CULPRIT)
    answer = system.way.send("POST", SIGN_IN, _CREDENTIALS[what](store.shop))
    return InvalidRequests(f"Signing in with {what}", [InvalidRequest(f"sign-in with {what}", answer)], changes)


def come_with(system: Shop, store: Store, what: str) -> InvalidRequests:
    """Looks, sells and takes goods into stock with a forged sign-in.

    Raises Unknown when a sign-in that the suite has made by the same means is refused, too: then nothing is proved.
    """
    first = Visitor(system.way).sign_in(store.shop.owner.username, store.shop.owner.password)
    access, refresh = str(first.json_field("access") or ""), str(first.json_field("refresh") or "")
    key = system.secret(system.own.signing_key)
    now = system.cluster.now()
    genuine = Session(system.way, jwt.lasting(access, key, now)).profile()
    if genuine.status != 200:
        raise Unknown(f"the suite cannot make a sign-in that the shop honours: {genuine}")
    changes, forge = watch(system.truth, store.shop.tenant_id, _CULPRIT), jwt.FORGERIES[what]
    if forge is None:
        answers = _calls(system.way, store, {})
    else:
        answers = _calls(system.way, store, Session(system.way, forge(access, key, now)).authorization)
        answers.append(system.way.send("POST", "/api/auth/refresh/", {"refresh": forge(refresh, key, now)}))
    tried = [InvalidRequest(f"{answer.method} {answer.path} with {what}", answer) for answer in answers]
    return InvalidRequests(f"Using the shop with {what}", tried, changes)


def _calls(way: Sender, store: Store, headers: Mapping[str, str]) -> list[HttpResponse]:
    piece = store.pieces[0]
    sale = order(store.shop.terminal_id, [{"inventory_item_id": piece.id, "quantity": 1}])
    change = {"adjustment_type": "SET", "quantity": 0, "reason": "stocktaking"}
    calls: Sequence[tuple[str, str, Body | None]] = (
        ("GET", "/api/user/profile/", None),
        ("GET", "/api/inventory/items/", None),
        ("GET", f"/api/inventory/items/{piece.id}/", None),
        ("GET", "/api/sales/", None),
        ("POST", SALE, sale),
        ("POST", "/api/inventory/items/create/", store.description("RING", "750.00", 1)),
        ("POST", f"/api/inventory/items/{piece.id}/adjust-stock/", change),
    )
    return [way.send(method, path, body, headers) for method, path, body in calls]
