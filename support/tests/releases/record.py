"""Run by freeze.sh in the checkout of a release: stores what that release writes and knows."""

import argparse
import dataclasses
import json
import os
import subprocess
import sys
from pathlib import Path

from holdfast import cli, profiles
from holdfast.base.catalogue import promise_ids_by_tag, promises
from holdfast.faults import intents
from holdfast.report import changes, report
from holdfast.runner import tags
from holdfast.runner.conclusion import finalize_run

run = Path("reports/runs/20260101T000000Z-old").absolute()
formatter = ["-f", "holdfast.report.formatter:HoldfastFormatter", "-o", "unused"]
variables = os.environ | {"HOLDFAST_RUN_DIR": str(run)}
subprocess.run([sys.executable, "-m", "behave", *formatter], cwd="support/tests/mixture", env=variables, check=False)
for file in run.glob("results/*"):  # tracebacks name where the packages are installed
    file.write_bytes(file.read_bytes().replace(sys.prefix.encode(), b".venv"))
report.build(run / "results", Path("unused.html"), run_name="old")  # which writes the history
changes.compare_and_store(run / "results")
finalize_run(run)  # writes results.json and metrics.prom

remedies = [
    intents.InContainer("shop", "db-0", "uid-1", "postgres", ["kill", "-CONT", "1"]),
    intents.ByPlatform("power_on", "node-2"),
    intents.ByPatch("shop", "deployments", "web", "uid-2", [{"op": "replace", "path": "/spec/replicas", "value": 3}]),
    intents.ByItself("it is replaced"),
    intents.ByDeletion("shop", "app=web"),
    intents.ByJob("holdfast", "fault-1"),
    intents.ByRemoval("copies", [("batch/v1/jobs", "restore-1")], derived=True),
]
fault = intents.Intent("fault-1", "old", "freeze", "pod db-0", "running", 45, remedies)

commands = next(action for action in cli._parser()._actions if isinstance(action, argparse._SubParsersAction)).choices
lines = []
for command, parser in commands.items():
    words = {
        action: [str(next(iter(action.choices or ["https://x" if action.dest == "notify" else 1])))]
        * (action.nargs != 0)
        for action in parser._actions
        if action.dest != "help"
    }
    needed = [
        word for action, value in words.items() if action.required for word in (*action.option_strings[:1], *value)
    ]
    options = [[name, *value] for action, value in words.items() for name in action.option_strings]
    lines += [[command, *needed, *option] for option in ([], *options)]

examples = Path("support/holdfast_examples")
files = [file for place in ("*/profile", "setups/*/profile", "*/profiles/*") for file in examples.glob(f"{place}.yaml")]
known = {
    "fault": {"record": fault.body(), "meaning": dataclasses.asdict(fault)},
    "commands": lines,
    "tags": [tag.name.replace("NNN", "1") for tag in tags.REGISTRY] + list(promises()),
    "selections": list(promise_ids_by_tag()),
    "profiles": {str(file): profiles.load_profile(str(file)).model_dump(mode="json") for file in files},
}
Path("known.json").write_text(json.dumps(known, indent=1))
