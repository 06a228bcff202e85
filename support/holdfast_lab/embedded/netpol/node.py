"""Reads the pod addresses on the agent's node, and updates the node's nftables."""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from .table import TABLE, Ruleset, base_table_commands, base_table_marker

# The container runtime's CNI results. A pod's file exists from before its first process starts until after its last one
# exits. The agent shares the node's PID namespace, so it can read them through PID 1.
CNI_RESULTS_DIR = Path("/proc/1/root/var/lib/cni/results")
_NFT = ("nsenter", "--target", "1", "--mount", "--", "nft")  # the node's own program
_MTIME_MARGIN_NS = 1_000_000_000  # far more than the resolution of file timestamps (4 ms)
_NFT_TIMEOUT_S = 20.0  # a transaction usually takes 0.02 s


class PodAddresses:
    """Reads the IP addresses of this node's pods from the CNI result files. Each file is read only once."""

    def __init__(self, folder: Path = CNI_RESULTS_DIR) -> None:
        self._folder = folder
        # File name -> (pod uid, addresses), or None if the file has no pod address.
        self._results: dict[str, tuple[str, tuple[str, ...]] | None] = {}
        self._cached_mtime_ns = -1  # the folder's mtime when it was last read completely
        self._uids_by_address: dict[str, str] = {}

    def read(self) -> dict[str, str]:
        """Return the pod uid for each IP address on this node.

        This is called twenty times a second, so the result is cached until the folder changes.
        """
        try:
            mtime_ns = self._folder.stat().st_mtime_ns
            if mtime_ns == self._cached_mtime_ns:
                return self._uids_by_address
            files = {path.name: path for path in self._folder.iterdir()}
        except FileNotFoundError:  # no pod has been started yet
            mtime_ns, files = -1, {}
        unread: list[str] = []
        results = {name: entry for name, entry in self._results.items() if name in files}
        for name in files.keys() - results.keys():
            try:
                results[name] = _read_cni_result(files[name])
            except (OSError, ValueError):  # deleted, or still being written
                unread.append(name)
        self._results = results
        # File timestamps are coarse: a second change within the same tick would leave the mtime unchanged.
        settled = time.time_ns() - mtime_ns > _MTIME_MARGIN_NS
        self._cached_mtime_ns = mtime_ns if settled and not unread else -1
        self._uids_by_address = {}
        for entry in results.values():
            if entry:
                uid, addresses = entry
                self._uids_by_address.update(dict.fromkeys(addresses, uid))
        return self._uids_by_address


def _read_cni_result(path: Path) -> tuple[str, tuple[str, ...]] | None:
    """Return the pod uid and IP addresses in a CNI result file, or None if it has no pod address (as for loopback).

    Raises OSError or ValueError if the file is missing or incomplete.
    """
    record = json.loads(path.read_text(encoding="utf-8"))
    if record.get("ifName") == "lo":
        return None
    arguments = dict(record.get("cniArgs") or [])
    addresses = tuple(str(ip["address"]).partition("/")[0] for ip in record.get("result", {}).get("ips", []))
    uid = arguments.get("K8S_POD_UID", "")
    return (uid, addresses) if uid and addresses else None


class Nft:
    """Applies rulesets with nft. A failed transaction changes nothing, and raises subprocess.CalledProcessError."""

    def __init__(self, program: Iterable[str] = _NFT) -> None:
        self._program = tuple(program)

    def put(self, ruleset: Ruleset) -> None:
        """Create the base table if it is missing, and switch all pods to the new rules atomically."""
        existing_chains = self.chains()
        if base_table_marker() not in existing_chains:
            existing_chains = []
            self._run("-f", "-", text=base_table_commands())
        self._run("-f", "-", text=ruleset.add_chain_commands(existing_chains))
        self._run("-f", "-", text=ruleset.switch_commands(existing_chains))

    def chains(self) -> list[str]:
        """Return the names of the chains in the agent's nftables table, or an empty list if it does not exist."""
        entries = json.loads(self._run("-j", "list", "chains"))["nftables"]
        chains: list[dict[str, Any]] = [entry["chain"] for entry in entries if "chain" in entry]
        return [chain["name"] for chain in chains if f"{chain['family']} {chain['table']}" == TABLE]

    def _run(self, *arguments: str, text: str = "") -> str:
        """Run nft with `text` as its stdin, and return its output."""
        result = subprocess.run(
            [*self._program, *arguments],
            input=text,
            capture_output=True,
            text=True,
            timeout=_NFT_TIMEOUT_S,
            check=False,
        )
        if result.returncode:
            raise subprocess.CalledProcessError(result.returncode, " ".join(arguments), result.stdout, result.stderr)
        return result.stdout
