"""Static checks of the image, the workload archive and the manifests, whose errors would only show in a cluster."""

from __future__ import annotations

import hashlib
import io
import json
import re
import runpy
import tarfile
from pathlib import Path
from typing import Any

import pytest
import yaml
from persys_cloud.settings import Agent

HOME = Path(__file__).parents[1]


def documents(name: str) -> list[Any]:
    """Return the documents of a YAML file in the example's folder."""
    return list(yaml.safe_load_all((HOME / name).read_text()))


def test_the_containerfile_copies_exactly_the_declared_files() -> None:
    (entry,) = documents("images.yaml")[0]
    lines = re.findall(r"^COPY (?:--\S+ )?(.*) \S+$", (HOME / entry["containerfile"]).read_text(), re.MULTILINE)
    assert {word for line in lines for word in line.split()} == {*entry["files"], "packages"}
    assert all((HOME / source).exists() for source in entry["files"].values())


@pytest.mark.process
def test_the_archive_of_workloads_has_every_layer_under_its_digest(tmp_path: Path) -> None:
    (busybox := tmp_path / "busybox").write_text("#!/bin/sh\necho busybox sh httpd")
    busybox.chmod(0o755)
    packed = runpy.run_path(str(HOME / "images" / "pack_workloads.py"))["archive_of"](
        busybox, HOME / "images" / "workloads"
    )
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        files = {member.name: file.read() for member in archive if (file := archive.extractfile(member))}
    for image in json.loads(files["manifest.json"]):
        config = json.loads(files[image["Config"]])
        digests = [f"sha256:{hashlib.sha256(files[layer]).hexdigest()}" for layer in image["Layers"]]
        assert config["rootfs"]["diff_ids"] == digests
        with tarfile.open(fileobj=io.BytesIO(files[image["Layers"][0]])) as layer:
            assert {config["config"]["Cmd"][0].lstrip("/"), "bin/sh", "www/cgi-bin/env"} <= set(layer.getnames())


def test_every_mounted_certificate_is_generated_at_deployment() -> None:
    mounted = re.findall(
        r"secret: \{name: ([\w-]+)\}", "".join(manifest.read_text() for manifest in HOME.glob("manifests/*"))
    )
    assert mounted
    assert set(mounted) <= documents("secrets.yaml")[0].keys()


def test_the_agent_gets_its_required_settings_and_shares_the_engine_socket() -> None:
    agent, engine = documents("manifests/servers.yaml")[1]["spec"]["template"]["spec"]["containers"]
    provided = {variable["name"] for variable in agent["env"]} | documents("manifests/settings.yaml")[1]["data"].keys()
    assert {name.upper() for name, field in Agent.model_fields.items() if field.is_required()} <= provided
    socket = Path(Agent.model_fields["engine_socket"].default)
    shared = {"name": "socket", "mountPath": str(socket.parent)}
    assert shared in agent["volumeMounts"]
    assert shared in engine["volumeMounts"]
    assert f"socket={socket}\n" in (HOME / "images" / "engine-start.sh").read_text()
