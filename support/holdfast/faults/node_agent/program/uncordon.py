"""Uncordons a node when the drain expires or this pod is deleted, if the node still has that drain's annotation.

uncordon PLAN    logs "armed" or "impossible: REASON", and waits
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import ssl
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Mapping
from http.client import HTTPException
from pathlib import Path
from typing import Any

from holdfast.faults.node_agent.program.agent import ARMED, IMPOSSIBLE, LINGER_S, PATIENCE_S

MARK = "holdfast.dev/cordoned-by"  # a node annotation with the name of this Job
ADDED = "holdfast.dev/added-with-cordon"  # a node annotation that lists which of `KEEP_NODE` holdfast has added
# A cordon does not keep node autoscalers from removing a node that has become empty or underused.
KEEP_NODE = ("karpenter.sh/do-not-disrupt", "cluster-autoscaler.kubernetes.io/scale-down-disabled")
_MANAGER = "holdfast"  # the field manager of the run's writes
_CREDENTIALS = Path("/var/run/secrets/kubernetes.io/serviceaccount")
_REQUEST_TIMEOUT_S, _POLL_INTERVAL_S = 5.0, 1.0
_REQUEST_ERRORS = (OSError, HTTPException, ValueError)


def cordon_patch(node: Mapping[str, Any], job_name: str) -> dict[str, Any]:
    """Return the merge patch that cordons a node for this Job, and keeps autoscalers from removing the node.

    It applies only to this resourceVersion of the node, and keeps the annotations that others have set.
    """
    annotations = node["metadata"].get("annotations") or {}
    added = [key for key in KEEP_NODE if key not in annotations or key in _added_annotations(annotations)]
    new_annotations = {MARK: job_name, ADDED: ",".join(added), **dict.fromkeys(added, "true")}
    metadata = {"resourceVersion": node["metadata"]["resourceVersion"], "annotations": new_annotations}
    return {"metadata": metadata, "spec": {"unschedulable": True}}


def _added_annotations(annotations: Mapping[str, str]) -> list[str]:
    """Return the keys of the autoscaler annotations that holdfast added with its cordon."""
    return [key for key in KEEP_NODE if key in annotations.get(ADDED, "").split(",")]


def uncordon_patch(node: Mapping[str, Any], job_name: str) -> dict[str, Any] | None:
    """Return the merge patch that removes this Job's cordon, or None if the node does not have it.

    It applies only to this resourceVersion of the node.
    """
    annotations = node["metadata"].get("annotations") or {}
    if annotations.get(MARK) != job_name:
        return None
    removed = dict.fromkeys([MARK, ADDED, *_added_annotations(annotations)])
    metadata = {"resourceVersion": node["metadata"]["resourceVersion"], "annotations": removed}
    return {"metadata": metadata, "spec": {} if _is_taken_over(node) else {"unschedulable": None}}


def _is_taken_over(node: Mapping[str, Any]) -> bool:
    """Return whether somebody else has since cordoned the node. kubectl would leave holdfast's annotation in place."""
    other_managers = (
        entry for entry in node["metadata"].get("managedFields") or [] if entry.get("manager") != _MANAGER
    )
    return any("f:unschedulable" in entry.get("fieldsV1", {}).get("f:spec", {}) for entry in other_managers)


class NodeClient:
    """A minimal API client that reads and patches one node."""

    def __init__(self, name: str) -> None:
        host, port = os.environ["KUBERNETES_SERVICE_HOST"], os.environ["KUBERNETES_SERVICE_PORT"]
        if ":" in host:
            host = f"[{host}]"
        self._url = f"https://{host}:{port}/api/v1/nodes/{name}"
        tls = ssl.create_default_context(cafile=str(_CREDENTIALS / "ca.crt"))
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT  # accept the same CAs as kubectl
        tls.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        direct = urllib.request.ProxyHandler({})  # ignore proxy variables that the cluster may have injected
        self._opener = urllib.request.build_opener(direct, urllib.request.HTTPSHandler(context=tls))

    def send(self, patch: Mapping[str, Any] | None = None, query: str = "") -> Any:
        """Apply a merge patch to the node, or only read it if `patch` is None. Return the node."""
        token = (_CREDENTIALS / "token").read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/merge-patch+json"}
        body, method = (None, "GET") if patch is None else (json.dumps(patch).encode(), "PATCH")
        request = urllib.request.Request(self._url + query, body, headers, method=method)  # noqa: S310
        with self._opener.open(request, timeout=_REQUEST_TIMEOUT_S) as response:
            return json.load(response)


def wait(node: NodeClient, job_name: str, seconds: float) -> None:
    """Block until this Job's cordon has lasted `seconds`, has been removed, or has failed to appear in time."""
    deadline = time.monotonic() + PATIENCE_S
    was_cordoned = False
    while time.monotonic() < deadline:
        with contextlib.suppress(*_REQUEST_ERRORS):
            is_cordoned = bool(uncordon_patch(node.send(), job_name))
            if was_cordoned and not is_cordoned:
                deadline = 0.0
            elif is_cordoned and not was_cordoned:
                deadline = time.monotonic() + seconds
                was_cordoned = True
        time.sleep(_POLL_INTERVAL_S)


def uncordon_node(node: NodeClient, job_name: str) -> None:
    """Remove this Job's cordon, retrying until that succeeds or the node is gone."""
    while True:
        try:
            if patch := uncordon_patch(node.send(), job_name):
                node.send(patch)
            return
        except _REQUEST_ERRORS as error:
            if isinstance(error, urllib.error.HTTPError) and error.code == 404:
                return
            time.sleep(_POLL_INTERVAL_S / 4)


def run(node: NodeClient, plan: Mapping[str, Any]) -> None:
    """Check that the node can be patched, log "armed", and uncordon the node on expiry or SIGTERM."""
    try:
        node.send()
        node.send({}, "?dryRun=All")
    except _REQUEST_ERRORS as error:
        os.write(1, f"{IMPOSSIBLE}its Job cannot patch the node ({error})\n".encode())
        time.sleep(LINGER_S)  # for its log to be read
        sys.exit(1)  # get restarted, because an earlier container may have been armed and its cordon may remain
    try:
        os.write(1, f"{ARMED}\n".encode())
        wait(node, plan["name"], plan["seconds"])
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        uncordon_node(node, plan["name"])


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    job_plan = json.loads(sys.argv[1])
    run(NodeClient(job_plan["node"]), job_plan)
