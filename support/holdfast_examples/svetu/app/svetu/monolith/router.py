"""Decides which backend serves a request. The first matching rule wins."""

import logging
import re
import secrets
from dataclasses import dataclass
from hashlib import sha256

from ref_common import log
from ref_common.sabotage import sabotaged

from svetu.monolith import metrics
from svetu.settings import RolloutSettings
from svetu.tokens import Customer

MONOLITH, MICROSERVICE = "monolith", "microservice"
USER_ID_PATTERN = re.compile(r"[0-9]{1,18}")  # a user id that fits into a bigint column
_SALT = secrets.token_hex()  # differs in each process; only for the sabotage salted-hash


@dataclass(frozen=True)
class Decision:
    """The backend that should serve a request, and the rule that chose it."""

    side: str = MONOLITH
    reason: str = ""  # empty until the router has decided
    moved: bool = False  # whether the request really goes to the service; a sabotage can make it contradict `side`
    user_type: str = "regular"


class Router:
    """Routes requests by the rollout settings. An invalid value is logged, and routes nobody to the service."""

    def __init__(self, settings: RolloutSettings, admin_override: bool) -> None:
        self._switched_on, self._admin_override = settings.switched_on, admin_override
        self._percent = _parse_percent(settings.marketplace_rollout_percent)
        self._canary_ids = _parse_canary_ids(settings.marketplace_canary_user_ids)
        metrics.SWITCHED_ON.set(self._switched_on)
        metrics.PERCENT.set(self._percent)
        metrics.INVITED.set(len(self._canary_ids))

    def decide(self, customer: Customer, private: bool) -> Decision:
        """Choose the backend for a request. `private` says that it concerns only listings of private sellers."""
        use_service, reason = self._apply_rules(customer, private)
        side = MICROSERVICE if use_service else MONOLITH
        if sabotaged("reason-constant"):
            reason = "rollout_percent"
        if sabotaged("route-ignored"):
            use_service = private
        return Decision(side, reason, use_service, self._user_type(customer))

    def _apply_rules(self, customer: Customer, private: bool) -> tuple[bool, str]:
        """Return whether the request goes to the listings service, and the name of the rule that decided."""
        if not private:
            return False, "monolith_only"
        if not self._switched_on:
            return False, "feature_flag_disabled"
        if customer.staff and self._admin_override:
            return True, "admin_override"
        if customer.user_id in self._canary_ids:
            return True, "canary_user"
        if self._percent == 0:
            return False, "rollout_zero_percent"
        if self._percent == 100:
            return True, "rollout_full"
        use_service = bucket(customer.user_id) < self._percent
        return use_service, "rollout_percent" if use_service else "rollout_percent_monolith"

    def _user_type(self, customer: Customer) -> str:
        """Return the customer's `user_type` label for the metrics: "admin", "canary" or "regular"."""
        if customer.staff:
            return "admin"
        return "canary" if customer.user_id in self._canary_ids else "regular"


def bucket(user_id: int) -> int:
    """Hash a user id to a stable rollout bucket from 0 to 99. All visitors have user id 0."""
    text = f"{user_id}{_SALT}" if sabotaged("salted-hash") else str(user_id)
    bucket_count = 128 if sabotaged("coarse-buckets") else 100
    return int.from_bytes(sha256(text.encode()).digest()[:4], "big") % bucket_count


def _parse_percent(text: str) -> float:
    """Parse the rollout percentage. Unless it is an integer from 0 to 100, log a warning and return 0."""
    if re.fullmatch(r"[0-9]{1,2}|100", text):
        return int(text)
    if sabotaged("raw-share") and re.fullmatch(r"-?[0-9.]+", text):
        return float(text)
    _log_invalid_setting("MARKETPLACE_ROLLOUT_PERCENT", text, 0)
    return 0


def _parse_canary_ids(text: str) -> frozenset[int]:
    """Parse the comma-separated user ids of the canary customers. Invalid entries are logged and dropped."""
    entries = [entry.strip() for entry in text.split(",")] if text.strip() else []
    user_ids = frozenset(int(entry) for entry in entries if USER_ID_PATTERN.fullmatch(entry))
    if invalid_entries := [entry for entry in entries if not USER_ID_PATTERN.fullmatch(entry)]:
        _log_invalid_setting("MARKETPLACE_CANARY_USER_IDS", ",".join(invalid_entries), sorted(user_ids))
    return user_ids


def _log_invalid_setting(name: str, value: str, used: object) -> None:
    """Log a warning that a setting's value is invalid, with the value that is `used` instead."""
    log.event("setting_rejected", f"{name} cannot be read", logging.WARNING, name=name, value=value, used=used)
