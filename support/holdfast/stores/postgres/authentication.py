"""Maps PostgreSQL's authentication and authorization errors to remedies."""

from __future__ import annotations

import re

from holdfast.base.errors import AccessDenied
from holdfast.clients.sql import SqlError
from holdfast.failover.access import access_denied
from holdfast.profiles import model

FORBIDDEN = "42501"  # SQLSTATE of a missing privilege
MONITOR = "GRANT pg_monitor TO {user};"
# libpq gives no SQLSTATE for a connection that fails. The first that fits counts.
_REMEDIES = {
    # First, since libpq then tries without TLS, and tells that refusal, too.
    r"requires a valid client certificate|alert (unknown ca|decrypt error|(bad |unsupported )?certificate)": (
        "Name a client certificate that it trusts: `tls: {{certificate: <secret>/<key>, key: <secret>/<key>}}`."
    ),
    r"certificate verify failed|does not match host name|root certificate file": (
        "Name the CA of its certificate (`tls.authority`), and a host that the certificate has (`external.host`)."
    ),
    r"password authentication failed|no password supplied|SASL authentication failed": (
        "Put the password of {user} into the Secret {secret}, or correct `account.secret` and `account.user`."
    ),
    r"role .* does not exist|no such user": "CREATE ROLE {user} LOGIN PASSWORD '...'; or correct `account.user`.",
    r"not permitted to log in": "ALTER ROLE {user} LOGIN;",
    r"too many connections for role": "ALTER ROLE {user} CONNECTION LIMIT -1;",
    r"database .* does not exist|no such database": (
        "CREATE DATABASE {database} OWNER {user}; or correct `account.database`."
    ),
    r"permission denied for database": "GRANT CONNECT ON DATABASE {database} TO {user};",
    r"server does not support SSL": "Remove the key `tls` from the profile.",
    r"pg_hba\.conf|certificate|authentication (failed|method)": (
        "Put this line at the top of pg_hba.conf: host {database} {user} <the pods' CIDR> scram-sha-256"
    ),
}


def turned_away(name: str, who: str, account: model.Account, error: SqlError) -> AccessDenied | None:
    """The error to raise if a server has refused the account; None if it has failed for another reason."""
    fitting = (remedy for words, remedy in _REMEDIES.items() if re.search(words, error.error))
    remedy = MONITOR if error.sqlstate == FORBIDDEN else next(fitting, "")
    return access_denied(name, f"{who}: {error.error}", filled(remedy, account)) if remedy else None


def of_proxy(name: str, service: str, account: model.Account, error: SqlError) -> AccessDenied | None:
    """The same for a pooler, which has its own list of users and databases."""
    if not any(re.search(words, error.error) for words in (*_REMEDIES, "SSL required|md5 authentication")):
        return None
    remedy = "Let the pooler pass {user} to the database {database}: in its list of users and that of databases."
    seen = f"the Service {service}: {error.error}"
    return access_denied(name, seen, filled(remedy, account))


def filled(remedy: str, account: model.Account) -> str:
    """A remedy with the names of an account, as SQL needs them."""
    secret = account.secret or "<secret>/<key>"
    return remedy.format(user=_name(account.user), database=_name(account.database), secret=secret)


def _name(word: str) -> str:
    return word if re.fullmatch(r"[a-z_][a-z0-9_]*", word) else '"' + word.replace('"', '""') + '"'
