"""Maps the authentication and ACL errors of Redis and Sentinel to remedies."""

from __future__ import annotations

import re

from holdfast.base.errors import AccessDenied
from holdfast.failover.access import access_denied
from holdfast.observer.observer import RespError

PLAIN = "If it speaks TLS, say so: `{keys}tls: true`, or with `certificate` and `key` if it wants a client's."
_USER = "If the ACL user `default` is off, name another (key `{keys}user`){needs}."
_NEEDS = ", who may run INFO, GET, MGET, SET and WAIT on the keys of `key_prefix`"  # at a server, not at a Sentinel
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
    r"NOPERM.*\bkeys?\b": ("forbids the suite's keys", "Name a prefix that {user} may use (key `key_prefix`)."),
    r"NOPERM": ("forbids a command", "Allow it: ACL SETUSER {user} +{command}"),
    r"DENIED": ("is in protected mode", "Set `requirepass`, and name its Secret (key `{keys}password`)."),
    r"ERR No such master": (
        "monitors no master of this name",
        "Put in the name that SENTINEL MASTERS shows (key `sentinel.master`).",
    ),
    r"ERR unknown command .(?i:sentinel)": ("is no Sentinel", "Name the port of the Sentinels (key `sentinel.port`)."),
    r"ERR This instance has cluster support disabled": ("is not in Cluster mode", "Remove the key `cluster`."),
    r"ERR [Uu]nknown (sentinel )?(sub)?command": ("does not know a command", "Take back its `rename-command`."),
}


def demand(name: str, who: str, keys: str, error: RespError, *, proven: bool, user: str = "") -> None:
    """AccessDenied: if an error says that the suite may not ask. `keys`: what stands before its keys in the profile.

    `proven`: all have let it in before, so that a server which refuses now has come back with other settings.
    """
    if not proven and (found := denial(name, who, error, user, keys)):
        raise found from error


def denial(name: str, who: str, error: RespError, user: str, keys: str = "") -> AccessDenied | None:
    """What an error means for the suite's access; None if it is about something else."""
    named = re.search(r"run the '([^']+)' command", str(error))
    filled = {"user": user or "default", "command": named[1] if named else "<command>", "needs": "" if keys else _NEEDS}
    for words, (meaning, remedy) in _REFUSALS.items():
        if re.match(words, str(error)):
            return access_denied(name, f"{who} {meaning} ({error})", remedy.format(keys=keys, **filled))
    return None
