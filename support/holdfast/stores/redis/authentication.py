"""Maps the authentication and ACL errors of Redis and Sentinel to remedies."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial

from holdfast.plugin.store import AccessDenied, RespError, access_denied, collect_all_problems

TLS_REMEDY = (
    "If the server uses TLS, set `{keys}tls: true` in the profile. "
    "If it requires a client certificate, set `certificate` and `key` under `{keys}tls`."
)
_USER_REMEDY = "If the ACL user `default` is disabled, set `{keys}user` to another user{permissions}."
_SERVER_PERMISSIONS = " who may run INFO, GET, MGET, SET and WAIT on the keys under `key_prefix`"  # not for Sentinels
# A pattern for an error reply -> its meaning and its remedy. The first match wins.
_ACCESS_ERRORS = {
    r"NOAUTH": (
        "requires a password",
        "Set `{keys}password` in the profile to the Secret that holds it, as <secret>/<key>. " + _USER_REMEDY,
    ),
    r"WRONGPASS|ERR invalid password": (
        "does not accept the password",
        "Set `{keys}password` in the profile to the Secret with the correct one, as <secret>/<key>. " + _USER_REMEDY,
    ),
    r"ERR .*(without any password configured|no password is set)": (
        "has no password configured",
        "Remove `{keys}password` from the profile.",
    ),
    r"NOPERM.*\bkeys?\b": (
        "denies access to holdfast's test keys",
        "Set `key_prefix` in the profile to a prefix that the ACL user {user} may use.",
    ),
    r"NOPERM": ("forbids a command that holdfast needs", "Allow it: ACL SETUSER {user} +{command}"),
    r"DENIED": (
        "is in protected mode",
        "Set `requirepass` on the server, and set `{keys}password` in the profile to the Secret with that password.",
    ),
    r"ERR No such master": (
        "monitors no master of this name",
        "Set `sentinel.master` in the profile to the name that SENTINEL MASTERS shows.",
    ),
    r"ERR unknown command .(?i:sentinel)": (
        "is not a Sentinel",
        "Set `sentinel.port` in the profile to the port of the Sentinels.",
    ),
    r"ERR This instance has cluster support disabled": ("is not in Cluster mode", "Remove `cluster` from the profile."),
    r"ERR [Uu]nknown (sentinel )?(sub)?command": (
        "does not recognise a command that holdfast needs",
        "Remove the `rename-command` directive for that command.",
    ),
}


def raise_if_access_denied(
    store_name: str, server_name: str, profile_prefix: str, error: RespError, *, has_responded: bool, user: str = ""
) -> None:
    """Raise AccessDenied if an error reply means that holdfast's login or permissions are wrong.

    Nothing is raised if `has_responded`, which means that every server has accepted holdfast before. A server that
    rejects it now has restarted with different settings, and that is the platform's failure.
    """
    if not has_responded and (access_error := to_access_error(store_name, server_name, error, user, profile_prefix)):
        raise access_error from error


def raise_all_denials(store_name: str, server_name: str, errors: Sequence[RespError], user: str) -> None:
    """Raise one AccessDenied with the remedies for all error replies that are about access, if there are any."""
    check = partial(raise_if_access_denied, store_name, server_name, "", has_responded=False, user=user)
    collect_all_problems(*(partial(check, error) for error in errors))


def to_access_error(
    store_name: str, server_name: str, error: RespError, user: str, profile_prefix: str = ""
) -> AccessDenied | None:
    """Convert an error reply into an AccessDenied with a remedy. Return None if the error is not about access.

    `profile_prefix` goes before the profile keys in the remedy: "sentinel." for a Sentinel, and empty for a server.
    """
    command = re.search(r"run the '([^']+)' command", str(error))
    for pattern, (meaning, template) in _ACCESS_ERRORS.items():
        if re.match(pattern, str(error)):
            remedy = template.format(
                keys=profile_prefix,
                user=user or "default",
                command=command[1] if command else "<command>",
                permissions="" if profile_prefix else _SERVER_PERMISSIONS,
            )
            return access_denied(store_name, f"{server_name} {meaning} ({error})", remedy)
    return None
