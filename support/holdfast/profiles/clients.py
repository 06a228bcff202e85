"""The section `clients` of a profile: a team's own programs, which holdfast repeats as traffic."""

from __future__ import annotations

import re
from typing import Annotated

from pydantic import AfterValidator, Field, model_validator

from holdfast.profiles.section import Section
from holdfast.profiles.watch import Command


def _validate_name(name: str) -> str:
    if not re.fullmatch(r"[a-z][a-z0-9-]{0,39}", name):
        raise ValueError("name a client with lower-case letters, digits and hyphens, such as npm-publish")
    return name


ClientName = Annotated[str, AfterValidator(_validate_name)]


class Client(Section):
    """A command that runs again and again on the machine that runs holdfast. Exit code 0 is a success.

    Each run has a unique id of lower-case letters and digits. It replaces `{id}` in the arguments, and is in the
    environment variable HOLDFAST_ID.
    """

    run: Command = Field(repr=False)
    """the command, as a list of arguments, such as [grpcurl, -plaintext, "localhost:9000", notes.Notes/List]"""
    confirmed_by: Command | None = Field(default=None, repr=False)
    """the command that reads back what `run` has written. It must fail, or not print the id, if the record is
    missing"""
    undone_by: Command | None = Field(default=None, repr=False)
    """the command that removes what `run` has written. Without it, a client that writes needs `allow.test_data`"""
    read_only: bool = False
    """whether `run` stores nothing"""
    timeout_s: float | None = Field(default=None, ge=0.5, le=120)
    """the seconds after which a command is killed and has failed. The default is 5, or four times as long as a trial
    run takes if that is more"""
    at_once: int = Field(default=10, ge=1, le=100)
    """how many runs may be under way at once. So that all of them can hang, at most this many start within one
    timeout"""

    @model_validator(mode="after")
    def _reject_read_only_with_writes(self) -> Client:
        if self.read_only and (self.confirmed_by or self.undone_by):
            raise ValueError("a client with `confirmed_by` or `undone_by` writes: leave out `read_only`")
        return self

    @property
    def commands(self) -> list[list[str]]:
        """All of its commands."""
        return [command for command in (self.run, self.confirmed_by, self.undone_by) if command]
