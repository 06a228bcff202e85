"""Works out the effective write concern and the voting majority of a replica set, without I/O."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.stores.mongodb.member import Json


@dataclass(frozen=True, slots=True)
class Durability:
    """The settings that determine whether a confirmed write survives a failure."""

    config: Json  # the replica set's configuration; empty for a standalone server
    default: Json  # the reply to `getDefaultRWConcern`
    profile_concern: Json
    inherits_default_w: bool = False  # whether a write that names only `j` gets the default's `w`; else it gets 1

    @property
    def concern(self) -> Json:
        """The effective write concern: the one in the profile, or else the server's default."""
        legacy_default = self.config.get("settings", {}).get("getLastErrorDefaults", {})  # before MongoDB 5.0
        server_default = self.default.get("defaultWriteConcern") or legacy_default
        return {
            "w": server_default.get("w", 1) if self.inherits_default_w else 1,
            **(self.profile_concern or server_default),
        }

    @property
    def title(self) -> str:
        """A description of the effective write concern and its origin, for messages."""
        options = ", ".join(f"{key}: {self.concern[key]}" for key in ("w", "j") if key in self.concern)
        options = options.replace("True", "true").replace("False", "false")
        origin = "from the profile" if self.profile_concern else "the default of the server"
        return f"the write concern {{{options}}} ({origin})"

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
