"""Decides which side serves a request: the first rule that fits."""

import logging
import re
import secrets
from dataclasses import dataclass
from hashlib import sha256

from ref_common import log
from ref_common.sabotage import sabotaged

from svetu.monolith import metrics
from svetu.settings import Rollout
from svetu.tokens import Customer

MONOLITH, MICROSERVICE = "monolith", "microservice"
NUMBER = re.compile(r"[0-9]{1,18}")  # what fits into the database's column
_SALT = secrets.token_hex()  # of this process, for a deliberate defect


@dataclass(frozen=True)
class Decision:
    """Which side is to serve, and the rule that says so. `moved` tells where the request really goes."""

    side: str = MONOLITH
    reason: str = ""  # none while nothing is decided
    moved: bool = False
    user_type: str = "regular"


class Router:
    """Follows the roll-out's settings; what cannot be read there moves nobody, and is said in the log."""

    def __init__(self, settings: Rollout, admin_override: bool) -> None:
        self._switched_on, self._admin_override = settings.switched_on, admin_override
        self._share = _share(settings.marketplace_rollout_percent)
        self._invited = _invited(settings.marketplace_canary_user_ids)
        metrics.SWITCHED_ON.set(self._switched_on)
        metrics.PERCENT.set(self._share)
        metrics.INVITED.set(len(self._invited))

    def decide(self, customer: Customer, private: bool) -> Decision:
        """For one request of a customer; `private` if it is only about listings of private sellers."""
        moved, reason = self._rule(customer, private)
        side = MICROSERVICE if moved else MONOLITH
        if sabotaged("reason-constant"):
            reason = "rollout_percent"
        if sabotaged("route-ignored"):
            moved = private
        return Decision(side, reason, moved, self._kind(customer))

    def _rule(self, customer: Customer, private: bool) -> tuple[bool, str]:
        if not private:
            return False, "monolith_only"
        if not self._switched_on:
            return False, "feature_flag_disabled"
        if customer.staff and self._admin_override:
            return True, "admin_override"
        if customer.number in self._invited:
            return True, "canary_user"
        if self._share == 0:
            return False, "rollout_zero_percent"
        if self._share == 100:
            return True, "rollout_full"
        moved = bucket(customer.number) < self._share
        return moved, "rollout_percent" if moved else "rollout_percent_monolith"

    def _kind(self, customer: Customer) -> str:
        if customer.staff:
            return "admin"
        return "canary" if customer.number in self._invited else "regular"


def bucket(number: int) -> int:
    """0 to 99, always the same for a customer; visitors are customer 0."""
    text = f"{number}{_SALT}" if sabotaged("salted-hash") else str(number)
    groups = 128 if sabotaged("coarse-buckets") else 100
    return int.from_bytes(sha256(text.encode()).digest()[:4], "big") % groups


def _share(text: str) -> float:
    if re.fullmatch(r"[0-9]{1,2}|100", text):
        return int(text)
    if sabotaged("raw-share") and re.fullmatch(r"-?[0-9.]+", text):
        return float(text)
    _reject("MARKETPLACE_ROLLOUT_PERCENT", text, 0)
    return 0


def _invited(text: str) -> frozenset[int]:
    entries = [entry.strip() for entry in text.split(",")] if text.strip() else []
    good = frozenset(int(entry) for entry in entries if NUMBER.fullmatch(entry))
    if bad := [entry for entry in entries if not NUMBER.fullmatch(entry)]:
        _reject("MARKETPLACE_CANARY_USER_IDS", ",".join(bad), sorted(good))
    return good


def _reject(name: str, value: str, used: object) -> None:
    log.event("setting_rejected", f"{name} cannot be read", logging.WARNING, name=name, value=value, used=used)
