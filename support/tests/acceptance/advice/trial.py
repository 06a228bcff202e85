"""Tests the fixes that holdfast prints by running them on the embedded cluster, as a user would."""

from __future__ import annotations

import json
import os
import re
import shlex
from contextlib import contextmanager
from pathlib import Path

import yaml

from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.discovery import namespace as namespaces
from holdfast.discovery.changes import with_fixes
from holdfast.discovery.discover import classify_workloads
from holdfast.discovery.profile_findings import components_by_entry, findings_by_entry
from holdfast.discovery.workload import workloads
from holdfast.kube.workloads import is_ready
from holdfast.profiles import load_profile
from holdfast.programs import conda
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, within

IMAGE = "localhost/holdfast/observer:2"
SETTLE_S = 600.0
_ATTEMPTS = 3


class Trial:
    """A namespace, its profile, and a folder in which commands are run."""

    def __init__(self, run, folder, profile):
        self.run, self.folder, self.cluster = run, folder, administrator()
        self.profile = profile | {"observer": {"image": IMAGE}}
        self.namespace = profile["cluster"]["namespace"]

    @contextmanager
    def in_new_namespace(self):
        assert within(SETTLE_S, lambda: not self.cluster.list("namespaces", fields=f"metadata.name={self.namespace}"))
        metadata = {"name": self.namespace, "labels": {"holdfast.dev/faults": "allowed"}}
        self.cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        try:
            yield self
        finally:
            self.cluster.delete("namespaces", self.namespace)

    def shell(self, command, exit_codes=(0,)):
        path = f"{Path(HOLDFAST).parent}{os.pathsep}{os.environ['PATH']}"
        ran = self.run("sh", "-c", f"cd {shlex.quote(str(self.folder))} && {command}", env={"PATH": path})
        assert ran.code in exit_codes, f"{command}\n{ran.problem}"
        return ran.text

    def kubectl(self, *arguments):
        return kubectl.run(EmbeddedProvider(), ["-n", self.namespace, *arguments], within=SETTLE_S)

    def patch(self, target, spec):
        self.kubectl("patch", target, "-p", json.dumps({"spec": spec}))

    def helm(self, *arguments):
        helm = conda.Environment("helm", ["kubernetes-helm>=4,<5"], cache_dir())
        helm.install(ProgressReporter())
        self.shell(shlex.join([str(helm.bin / "helm"), "--namespace", self.namespace, *arguments]))

    def pods(self, workload):
        pods = self.cluster.list("pods", self.namespace)
        return [pod for pod in pods if pod["metadata"]["name"].startswith(f"{workload}-")]

    def wait_for(self, target):
        """Wait until the rollout is over and the old pods are gone."""
        self.kubectl("rollout", "status", target, f"--timeout={SETTLE_S:.0f}s")

        def has_settled():
            pods = self.pods(target.partition("/")[2])
            return all(is_ready(pod) and "deletionTimestamp" not in pod["metadata"] for pod in pods)

        assert within(SETTLE_S, has_settled)

    def findings(self, *codes):
        """Return the findings with these codes that the manifests show."""
        snapshot = namespaces.read_namespace(self.cluster, self.namespace)
        matching = []
        for findings in findings_by_entry(snapshot, load_profile(self._profile_file())).values():
            matching += [finding for finding in findings if finding.rule.code in codes]
        return matching

    def advice(self, *codes):
        """Return the printed steps for these findings, all of which the manifests must show."""
        findings = self.findings(*codes)
        assert {finding.rule.code for finding in findings} == set(codes)
        return suggested_fixes(findings)

    def advice_for(self, entry, finding):
        """Return the printed steps for a finding that only a run would make."""
        snapshot = namespaces.read_namespace(self.cluster, self.namespace)
        entries = components_by_entry(
            snapshot, load_profile(self._profile_file()), classify_workloads(snapshot, workloads(snapshot))
        )
        return suggested_fixes(with_fixes(entries[entry], [finding]))

    def paste(self, steps):
        for step in steps:
            assert step.copy, step.text
            assert "Untested" not in step.text
            self.shell(step.copy)

    def fix(self, *codes):
        """Paste the commands for these findings, and check that the findings are gone."""
        self.paste(self.advice(*codes))
        assert within(SETTLE_S, lambda: not self.findings(*codes))

    def assert_passes(self, *selection):
        """Run these scenarios. One that a busy host leaves inconclusive is repeated; one that fails is not."""
        for _ in range(_ATTEMPTS):
            ran = self.run(BEHAVE, *selection, env={"HOLDFAST_PROFILE": self._profile_file()})
            assert re.search(r"scenarios? passed, 0 failed", ran.text), ran.problem
            selection = set(re.findall(r"INCONCLUSIVE after .*: (\S+\.feature:\d+)", ran.text))
            if not selection:
                break
        assert ran.code == 0, ran.problem
        assert re.search(r"\b[1-9]\d* scenarios? passed, 0 failed", ran.text), ran.problem

    def _profile_file(self):
        file = self.folder / "holdfast.yaml"
        file.write_text(yaml.safe_dump(self.profile))
        return str(file)
