"""What would only fail in a cluster: the files of the image, the archive of workloads, the pods."""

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
    return list(yaml.safe_load_all((HOME / name).read_text()))


def test_the_image_copies_what_it_is_given_and_nothing_else() -> None:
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
        files = {one.name: file.read() for one in archive if (file := archive.extractfile(one))}
    for image in json.loads(files["manifest.json"]):
        described = json.loads(files[image["Config"]])
        digests = [f"sha256:{hashlib.sha256(files[layer]).hexdigest()}" for layer in image["Layers"]]
        assert described["rootfs"]["diff_ids"] == digests
        with tarfile.open(fileobj=io.BytesIO(files[image["Layers"][0]])) as layer:
            assert {described["config"]["Cmd"][0].lstrip("/"), "bin/sh", "www/cgi-bin/env"} <= set(layer.getnames())


def test_every_certificate_that_a_pod_mounts_is_made_at_delivery() -> None:
    mounted = re.findall(r"secret: \{name: ([\w-]+)\}", "".join(one.read_text() for one in HOME.glob("manifests/*")))
    assert mounted
    assert set(mounted) <= documents("secrets.yaml")[0].keys()


def test_the_agent_is_told_what_it_needs_and_shares_the_socket_of_its_engine() -> None:
    agent, engine = documents("manifests/servers.yaml")[1]["spec"]["template"]["spec"]["containers"]
    told = {one["name"] for one in agent["env"]} | documents("manifests/settings.yaml")[1]["data"].keys()
    assert {name.upper() for name, field in Agent.model_fields.items() if field.is_required()} <= told
    socket = Path(Agent.model_fields["engine_socket"].default)
    shared = {"name": "socket", "mountPath": str(socket.parent)}
    assert shared in agent["volumeMounts"]
    assert shared in engine["volumeMounts"]
    assert f"socket={socket}\n" in (HOME / "images" / "engine-start.sh").read_text()
