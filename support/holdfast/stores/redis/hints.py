"""The patterns by which discovery recognises the images, charts and operators of Redis."""

from __future__ import annotations

import re

SERVERS = re.compile(
    r"^(redis|redis-stack|redis-stack-server|redis-cluster|valkey|valkey-cluster|keydb|dragonfly)\s(?!.*sentinel)",
    re.MULTILINE,
)
SENTINELS = re.compile(r"^(redis|valkey)\S*\s.*sentinel", re.MULTILINE)
PASSWORD_VARIABLES = (
    "(REDIS|VALKEY|KEYDB)_PASSWORD|DFLY_(requirepass|PASSWORD)|REQUIREPASS",
    "AUTH|(REDIS|VALKEY)CLI_AUTH|(REDIS|VALKEY)_(MASTER_|PRIMARY_)?PASS(WORD)?",
)
# redis-ha and others have a separate Sentinel password; Bitnami reuses the servers'.
SENTINEL_PASSWORD_VARIABLES = ("SENTINELAUTH|(REDIS_|VALKEY_)?SENTINEL_PASS(WORD)?", "(REDIS|VALKEY)_PASSWORD")
USER_VARIABLES = re.compile("(REDIS|VALKEY)_USER(NAME)?")
CLUSTER_MODE = re.compile(
    r"""cluster-enabled[\s"']+yes|(REDIS|VALKEY)_NODES=|(REDIS|VALKEY)_CLUSTER_ENABLED=yes|SETUP_MODE=cluster"""
    r"|^\S*(redis|valkey)-cluster\s",
    re.MULTILINE,
)
REPLICAS_PER_SHARD = r'(?:REDIS|VALKEY)_CLUSTER_REPLICAS="?(\d+)'
MASTER_NAME = r'MASTER_(?:NAME|SET|GROUP|GROUP_NAME)="?([\w.-]+)"?$|PRIMARY_SET="?([\w.-]+)"?$'
TLS = re.compile(r"(REDIS|VALKEY)(_SENTINEL)?_TLS_ENABLED=yes|TLS_MODE=true|^\s*port\s+0\s*$", re.MULTILINE)
# Matched only against the command: scripts pass such options to redis-cli even when TLS is off.
TLS_ARGUMENTS = re.compile(r"^(?!.*-cli\b).*(--port[\s=]+0\b|--tls(=true)?(\s|$))", re.MULTILINE)
WITHOUT_PASSWORD = re.compile("^ALLOW_EMPTY_PASSWORD=yes$", re.MULTILINE)
# Names of files that only the Sentinel reads, and only the server, where both mount one ConfigMap.
SENTINEL_FILES = re.compile("sentinel")
SERVER_FILES = re.compile(
    r"^(redis|valkey|master|primary|replica)\.conf$|^start-(node|master|primary|replica)", re.MULTILINE
)
