"""The patterns by which discovery recognises the images, charts and operators of PostgreSQL."""

from __future__ import annotations

import re

# Matched against "<image name> <container name> <command>".
SERVERS = re.compile(
    r"^(postgres(ql)?(-\d+(-\w+)?)?|postgis|spilo(-\d+)?|timescaledb(-ha)?|pgvector|patroni|postgresql-repmgr"
    r"|crunchy-postgres\S*|pg_auto_failover)\s",
    re.MULTILINE,
)
# Variables, with or without _FILE. A superuser's comes first.
PASSWORD_VARIABLES = (
    "PATRONI_SUPERUSER_PASSWORD|PGPASSWORD_SUPERUSER|POSTGRES(QL)?_POSTGRES_PASSWORD|POSTGRESQL_ADMIN_PASSWORD",
    "POSTGRES(QL)?_PASSWORD",
    "PGPASSWORD|STKEEPER_PG_SU_PASSWORD(FILE)?",
)
SUPERUSER_VARIABLES = re.compile(".*(SUPERUSER|_POSTGRES_PASSWORD|ADMIN|_SU_).*")
DATABASE_VARIABLES = re.compile("POSTGRES_DB|POSTGRES(QL)?_DATABASE")
WITHOUT_PASSWORD = {"POSTGRES_HOST_AUTH_METHOD": "trust", "ALLOW_EMPTY_PASSWORD": "yes"}
# Secrets of operators that no pod of the database refers to: PGO and Percona, KubeDB, StackGres, KubeBlocks.
OPERATOR_SECRETS = (".*-pguser-postgres", ".*-pguser-.*", ".*-(auth|superuser|account-postgres)")
# Failover manager -> a pattern in the image, the owner's kind, the variables' names or the configuration.
_MANAGERS = {
    "repmgr": "repmgr",
    "Stolon": "stolon|STKEEPER_",
    "pg_auto_failover": "pg_auto_?(failover|ctl)",
    "Kubegres": "(?i)kubegres",
    "KubeDB": "kubedb",
}
WITNESS = re.compile("^REPMGR_NODE_TYPE=witness$", re.MULTILINE)
SYNCHRONOUS = re.compile(r"NUM_SYNCHRONOUS_REPLICAS=[1-9]|synchronous_standby_names\s*=\s*'?\w")
# Variables that name the only user that a pooler accepts.
POOLER_USER_VARIABLES = re.compile("PGPOOL_POSTGRES_USERNAME|POSTGRESQL_USERNAME|DB_USER")


def manager_in(text: str) -> str:
    """Return the name of the failover manager that the text of a workload shows, or an empty string."""
    return next((name for name, pattern in _MANAGERS.items() if re.search(pattern, text)), "")
