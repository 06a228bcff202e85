"""Maps PostgreSQL's authentication and authorization errors to remedies."""

from __future__ import annotations

import re

from holdfast.plugin.store import AccessDenied, Account, ClientTls, SqlError, access_denied

INSUFFICIENT_PRIVILEGE = "42501"  # SQLSTATE of a missing privilege
GRANT_MONITOR = "GRANT pg_monitor TO {user};"
# libpq gives no SQLSTATE for a failed connection, so these patterns match its message. The first match wins.
_REMEDIES = {
    # This comes first because libpq then retries without TLS, and reports that error as well.
    r"requires a valid client certificate|alert (unknown ca|decrypt error|(bad |unsupported )?certificate)": (
        "Set a client certificate that the server trusts: `tls: {{certificate: <secret>/<key>, key: <secret>/<key>}}`."
    ),
    r"certificate verify failed|does not match host name|root certificate file": ClientTls.UNTRUSTED_REMEDY,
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
    r"server does not support SSL": (
        "Enable TLS on the server. To send the password without TLS, set `tls: false` in the profile."
    ),
    r"pg_hba\.conf|certificate|authentication (failed|method)": (
        "Put this line at the top of pg_hba.conf: host {database} {user} <the pods' CIDR> scram-sha-256"
    ),
}


def explain_server_rejection(name: str, host: str, account: Account, error: SqlError) -> AccessDenied | None:
    """Return an AccessDenied with a remedy if the database `name` rejected the account, or None for other errors."""
    remedies = (remedy for pattern, remedy in _REMEDIES.items() if re.search(pattern, error.error))
    remedy = GRANT_MONITOR if error.sqlstate == INSUFFICIENT_PRIVILEGE else next(remedies, "")
    return access_denied(name, f"{host}: {error.error}", format_remedy(remedy, account)) if remedy else None


def explain_pooler_rejection(name: str, service: str, account: Account, error: SqlError) -> AccessDenied | None:
    """Return an AccessDenied with a remedy if a connection pooler rejected the account, or None for other errors.

    A pooler has its own lists of users and databases, so the remedy differs from that for a server.
    """
    if not any(re.search(pattern, error.error) for pattern in (*_REMEDIES, "SSL required|md5 authentication")):
        return None
    remedy = "Add the user {user} and the database {database} to the pooler's configuration."
    observation = f"the Service {service}: {error.error}"
    return access_denied(name, observation, format_remedy(remedy, account))


def format_remedy(remedy: str, account: Account) -> str:
    """Fill the account's user, database and Secret into a remedy template, quoting the names for SQL."""
    secret = account.secret or "<secret>/<key>"
    return remedy.format(
        user=_quote_identifier(account.user), database=_quote_identifier(account.database), secret=secret
    )


def _quote_identifier(name: str) -> str:
    return name if re.fullmatch(r"[a-z_][a-z0-9_]*", name) else '"' + name.replace('"', '""') + '"'
