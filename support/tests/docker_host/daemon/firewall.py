"""The host's nftables table, which limits the traffic between the host and the daemon's network namespace."""

from __future__ import annotations

from holdfast.programs.commands import run

from ..layout import APT_RELAY_PORT, DAEMON_ADDRESS, DAEMON_PORT, NAME

PROXY_GID = 64_999  # of docker-proxy; Debian gives this number to no ordinary group
_DELETE_TABLE = f"add table inet {NAME}\ndelete table inet {NAME}\n"


def install(user_id: int) -> None:
    """Create the table. Only root and this user may use the daemon's TCP port, which has no authentication."""
    table = f"""
        table inet {NAME} {{
            chain input {{
                type filter hook input priority filter;
                iifname != "{NAME}" accept
                ct state established,related accept
                tcp dport {APT_RELAY_PORT} accept
                reject
            }}
            chain forward {{
                type filter hook forward priority filter;
                iifname "{NAME}" drop
                oifname "{NAME}" drop
            }}
            chain output {{
                type filter hook output priority filter;
                oifname != "{NAME}" accept
                ct state established,related accept
                ip daddr {DAEMON_ADDRESS} tcp dport {DAEMON_PORT} meta skuid != {{ 0, {user_id} }} reject
                ip daddr {DAEMON_ADDRESS} accept
                meta skgid {PROXY_GID} accept
                reject
            }}
        }}
    """
    run(["nft", "--file", "-"], stdin=(_DELETE_TABLE + table).encode())


def remove() -> None:
    """Delete the table, if it exists."""
    run(["nft", "--file", "-"], stdin=_DELETE_TABLE.encode())
