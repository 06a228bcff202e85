"""What a write concern is worth in one configuration of a replica set. No I/O."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from importlib import import_module
from types import ModuleType

from holdfast.plugin.store import Finding
from holdfast.stores.mongodb.member import Json


@dataclass(frozen=True, slots=True)
class Durability:
    """`config`: that of the replica set, empty without one. `default`: the reply to `getDefaultRWConcern`."""

    config: Json
    default: Json
    named: Json  # the write concern of the profile
    fills_in: bool = False  # whether a write that names only `j` gets the default's `w`; else it gets 1

    @property
    def concern(self) -> Json:
        """The one that applies."""
        old = self.config.get("settings", {}).get("getLastErrorDefaults", {})  # before MongoDB 5.0
        usual = self.default.get("defaultWriteConcern") or old
        return {"w": usual.get("w", 1) if self.fills_in else 1, **(self.named or usual)}

    @property
    def title(self) -> str:
        """The concern, and whose it is."""
        told = ", ".join(f"{key}: {self.concern[key]}" for key in ("w", "j") if key in self.concern)
        told = told.replace("True", "true").replace("False", "false")
        return f"the write concern {{{told}}} ({'from the profile' if self.named else 'the default of the server'})"

    @property
    def voters(self) -> list[Json]:
        """The members of the configuration that have a vote."""
        return [member for member in self.config.get("members", ()) if member.get("votes", 1)]

    @property
    def members_with_data(self) -> list[Json]:
        """The members of the configuration that are not arbiters."""
        return [member for member in self.config.get("members", ()) if not member.get("arbiterOnly")]

    @property
    def majority(self) -> int:
        """The number of votes that elect a primary."""
        return len(self.voters) // 2 + 1

    # Released methods, which holdfast no longer calls.

    def losses(self) -> Iterator[Finding]:
        yield from _rules().detect_write_loss(self)

    def weak_default(self) -> Iterator[Finding]:
        yield from _rules().detect_weak_default(self)

    def stalls(self) -> Iterator[Finding]:
        yield from _rules().detect_stalls(self)


def _rules() -> ModuleType:
    """Load rules.py for the released methods. It imports this module, so it cannot be imported at the top."""
    return import_module("holdfast.stores.mongodb.rules")
