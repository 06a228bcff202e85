"""Follows a page as a reader would: pastes its YAML into a profile, and its Gherkin into a feature.

Each page starts with the shipped profile `django`. YAML with the key `promises` is a whole profile and replaces it.
YAML with `apiVersion` is a Kubernetes manifest. Any other YAML is merged into the profile, which must then load.
Gherkin must pass `holdfast test --dry-run`. To change that, put a comment such as `<!-- example: under web.shop -->`
directly above the block. Separate several markers with commas.

    under web.shop    The YAML is merged at that dotted path.
    alone             The YAML is merged and checked, but later blocks do not get it.
    profile notes     From this block on, the page starts from that shipped profile.
    github            The block is a GitHub workflow or its steps, and is checked against the action's inputs.
    gitlab            The block must equal the job in gitlab-ci.yml.
    rejected          The dry run must reject the block, and print the lines of the next block.
    file steps/a.py   The block is first written to that file of the workspace.
    excerpt a/b.yaml  The block's lines must be in that file of the repository.
    exit 1            In the tutorial, the block's commands must end with that exit code.
"""

from __future__ import annotations

import os
import re
import sys
from pathlib import Path
from typing import Any

import yaml
from kubernetes import client as kubernetes_models

from holdfast.base.errors import ExitCode
from holdfast.profiles import load_profile
from holdfast.profiles.files import file_of
from support.tests import forked
from support.tests.manual.output import lines_not_printed
from support.tests.manual.pages import DOCS, ROOT, Block

MARKERS = {"under", "alone", "profile", "github", "gitlab", "rejected", "file", "excerpt", "exit"}
_FIRST_PROFILE = "django"  # it has a website with a journey, a replicated database and a cache
_ACTION = ROOT / ".github/actions/holdfast/action.yml"


class Reader:
    """A workspace that is filled with the blocks of one page. Each `check` fails if its block would not work."""

    def __init__(self, workspace: Path) -> None:
        self._workspace = workspace
        self._profile = _shipped_profile(_FIRST_PROFILE)
        (workspace / "features").mkdir()
        (workspace / "steps").mkdir()

    def check(self, block: Block, next_block: Block | None = None) -> None:
        """Check one block. `next_block` has the error message of an example that must be rejected."""
        assert set(block.markers) <= MARKERS, f"unknown marker; choose from {sorted(MARKERS)}"
        if "profile" in block.markers:
            self._profile = _shipped_profile(block.markers["profile"])
        if "file" in block.markers:
            file = self._workspace / block.markers["file"]
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(block.text)

        if "excerpt" in block.markers:
            _check_excerpt(block.text, ROOT / block.markers["excerpt"])
        elif block.language == "yaml":
            self._check_yaml(block)
        elif block.language == "gherkin":
            self._check_gherkin(block, next_block)

    def _check_yaml(self, block: Block) -> None:
        documents = list(yaml.safe_load_all(block.text))
        if "github" in block.markers:
            _check_github(documents[0])
        elif "gitlab" in block.markers:
            assert documents[0] == yaml.safe_load((DOCS / "gitlab-ci.yml").read_text())
        elif "apiVersion" in documents[0]:
            for manifest in documents:
                _check_manifest(manifest)
        elif block.markers.get("file", "holdfast.yaml") == "holdfast.yaml":
            self._check_profile(documents[0], block.markers)

    def _check_profile(self, example: dict[str, Any], markers: dict[str, str]) -> None:
        for key in reversed(list(filter(None, markers.get("under", "").split(".")))):
            example = {key: example}
        profile = example if "promises" in example else _merged(self._profile, example)
        load_profile(str(self._save(profile)))
        if "alone" not in markers:
            self._profile = profile

    def _check_gherkin(self, block: Block, next_block: Block | None) -> None:
        self._save(self._profile)
        path = block.markers.get("file", "features/example.feature")
        (self._workspace / path).write_text(_as_feature(block))
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
        command = [sys.executable, "-m", "holdfast.cli", "test", "--dry-run", path]
        result = forked.run(command, self._workspace, inherited)
        printed = result.stdout + result.stderr
        if "rejected" in block.markers:
            assert result.returncode == ExitCode.USAGE, printed
            assert next_block, "show the error message below the example"
            shown = [line for line in next_block.text.splitlines() if not line.startswith("$ ")]
            assert lines_not_printed(shown, printed) == [], printed
        else:
            assert result.returncode == ExitCode.OK, printed
            assert "All steps are defined." in printed
        (self._workspace / path).unlink()

    def _save(self, profile: dict[str, Any]) -> Path:
        file = self._workspace / "holdfast.yaml"
        file.write_text(yaml.safe_dump(profile, sort_keys=False))
        return file


def _shipped_profile(name: str) -> dict[str, Any]:
    return dict(yaml.safe_load(file_of(name).read_text()))


def _merged(base: dict[str, Any], changes: dict[str, Any]) -> dict[str, Any]:
    """Return `base` with the keys of `changes` added or replaced, at every depth."""
    merged = dict(base)
    for key, value in changes.items():
        if isinstance(value, dict) and isinstance(merged.get(key), dict):
            merged[key] = _merged(merged[key], value)
        else:
            merged[key] = value
    return merged


def _as_feature(block: Block) -> str:
    """Return the block as a whole feature file, with the lines that the page leaves out."""
    if re.search(r"^\s*Feature:", block.text, re.MULTILINE):
        return block.text
    header = "" if "Scenario" in block.text else "@disruptive\nScenario: An example\n"
    return f"Feature: An example\n{header}{block.text}"


def _check_excerpt(text: str, source: Path) -> None:
    source_lines = {line.strip() for line in source.read_text().splitlines()}
    shown_lines = {line.strip() for line in text.splitlines()} - {"", "...", "# ..."}
    assert shown_lines - source_lines == set()


def _check_github(document: Any) -> None:
    """Check that a workflow, or a list of steps, uses holdfast's action with inputs and outputs that it has."""
    action = yaml.safe_load(_ACTION.read_text())
    steps = document
    if "jobs" in document:
        assert document.get(True), "a workflow needs `on`"  # YAML 1.1 reads that key as a boolean
        steps = []
        for job in document["jobs"].values():
            assert "runs-on" in job
            steps.extend(job["steps"])
    for step in steps:
        assert ("uses" in step) != ("run" in step), step
        if ".github/actions/holdfast" in step.get("uses", ""):
            assert set(step.get("with", {})) <= set(action["inputs"])
            used_outputs = re.findall(rf"steps\.{step.get('id')}\.outputs\.([\w-]+)", str(steps))
            assert set(used_outputs) <= set(action["outputs"])


def _check_manifest(manifest: dict[str, Any]) -> None:
    """Check a manifest's field names against the models of the Kubernetes client."""
    version = manifest["apiVersion"].rpartition("/")[2].capitalize()
    _check_fields(manifest, f"{version}{manifest['kind']}")


def _check_fields(value: Any, type_name: str) -> None:
    if isinstance(value, list):
        for item in value:
            _check_fields(item, re.sub(r"^list\[|\]$", "", type_name, flags=re.IGNORECASE))
    elif isinstance(value, dict) and re.fullmatch(r"\w*V\d\w+", type_name):
        model = getattr(kubernetes_models, type_name)
        field_types = {field: model.openapi_types[attribute] for attribute, field in model.attribute_map.items()}
        for field, field_value in value.items():
            assert field in field_types, f"{type_name} has no field {field}"
            _check_fields(field_value, field_types[field])
