"""Replaces both ways in which the lab reaches a cluster with one fake kubectl."""

import json

from holdfast_lab import api, kubectl


def fake_cluster_access(monkeypatch, fake):
    """Send kubectl's commands to `fake`. A list request to the API reaches it as the equivalent `kubectl get`."""

    def list_objects(_kubeconfig, kinds, namespace=None, fields="", **_):
        scope = ["--namespace", namespace] if namespace else ["-A"]
        selector = [f"--field-selector={fields}"] if fields else []
        return json.loads(fake(None, ["get", ",".join(kinds), *scope, *selector, "-o", "json"]))["items"]

    monkeypatch.setattr(kubectl, "run", fake)
    monkeypatch.setattr(api, "list_objects", list_objects)
