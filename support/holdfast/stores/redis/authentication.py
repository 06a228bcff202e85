"""Maps the authentication and ACL errors of Redis and Sentinel to remedies."""

from __future__ import annotations

import re

from holdfast.observer.observer import RespError
from holdfast.stores.access import access_denied

PLAIN = "The suite speaks no TLS to Redis: open a plain port beside `tls-port`, and name it in the profile."
_USER = "The suite signs in as the ACL user `default`, which must be on."
# What the server answers -> what that means, and the remedy. The first that fits counts.
_REFUSALS = {
    r"NOAUTH": ("wants a password", "Name the Secret that has it, as <secret>/<key> (key `{keys}password`). " + _USER),
    r"WRONGPASS|ERR invalid password": (
        "does not accept the password",
        "Name the Secret that has the right one, as <secret>/<key> (key `{keys}password`). " + _USER,
    ),
    r"ERR .*(without any password configured|no password is set)": (
        "wants no password",
        "Remove the key `{keys}password` from the profile.",
    ),
    r"NOPERM": ("forbids a command", "Allow the command that it names: ACL SETUSER default +<command>"),
    r"DENIED": ("is in protected mode", "Set `requirepass`, and name its Secret (key `{keys}password`)."),
    r"ERR No such master": (
        "monitors no master of this name",
        "Put in the name that SENTINEL MASTERS shows (key `sentinel.master`).",
    ),
    r"ERR unknown command .(?i:sentinel)": ("is no Sentinel", "Name the port of the Sentinels (key `sentinel.port`)."),
    r"ERR [Uu]nknown (sentinel )?(sub)?command": (
        "does not know a command",
        "Take back its `rename-command`; Sentinels must be of Redis 6.2 or later.",
    ),
}


def demand(name: str, who: str, keys: str, error: RespError, *, proven: bool) -> None:
    """AccessDenied: if an error says that the suite may not ask. `keys`: what stands before its keys in the profile.

    `proven`: all have let it in before, so that a server which refuses now has come back with other settings.
    """
    for words, (meaning, remedy) in _REFUSALS.items():
        if not proven and re.match(words, str(error)):
            raise access_denied(name, f"{who} {meaning} ({error})", remedy.format(keys=keys)) from error
