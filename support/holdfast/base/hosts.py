"""Formats host names and IP addresses for URLs."""

from __future__ import annotations


def bracket_ipv6(host: str) -> str:
    """Put an IPv6 address in brackets. Return any other host, with or without a port, unchanged."""
    return f"[{host}]" if host.count(":") > 1 and not host.startswith("[") else host


def with_port(host: str, port: int) -> str:
    """Return `host:port`, with an IPv6 address in brackets."""
    return f"{bracket_ipv6(host)}:{port}"


def with_default_port(address: str, port: int | None) -> str:
    """Return an address as it is written in a URL, with `port` added unless it has its own."""
    address = bracket_ipv6(address)
    has_port = ":" in address.rpartition("]")[2]
    return f"{address}:{port}" if port and not has_port else address


def is_ip_address(hostname: str) -> bool:
    """Return whether a host, given without brackets or port, is an IP address."""
    return ":" in hostname or hostname.replace(".", "").isdigit()
