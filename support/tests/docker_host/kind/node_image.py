"""Builds the stand-in for kind's node image, and the network on which kind creates its nodes."""

from __future__ import annotations

import re
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda
from holdfast.programs.commands import run

from .. import debian
from ..daemon.programs import docker
from ..images.building import Files, build_context, image_id, inputs_tag
from ..images.public import DEBIAN_IMAGE
from ..layout import KIND_SUBNET, cache
from . import compiled, network_manifest

KUBERNETES = "1.34.3"
NODE_IMAGE = f"localhost/kindest/node:v{KUBERNETES}"
_HERE = Path(__file__).parent
_NODE = _HERE / "node.Containerfile"
_PRELOADED = _HERE / "preloaded.Containerfile"
_SPECS = (f"kubernetes-server={KUBERNETES}", f"kubernetes-client={KUBERNETES}", "coredns=1.8.4", "traefik=3.7")


def prebuilt_programs(progress: ProgressReporter) -> Path:
    """Return the folder with Kubernetes, CoreDNS and Traefik from conda-forge, downloading them if necessary."""
    environment = conda.Environment("kind", _SPECS, cache())
    environment.install(progress)
    return environment.bin


def create_network() -> None:
    """Create the network `kind` inside the host's address range. kind uses it if it exists."""
    if docker("network", "inspect", "kind", check=False).returncode:
        docker("network", "create", f"--subnet={KIND_SUBNET}", "kind")


def build(prebuilt: Path, from_go: Path, progress: ProgressReporter) -> None:
    """Build the node image from the results of `prebuilt_programs` and `compiled.build`."""
    constants = compiled.node_image_constants(from_go / "kind")
    kind_files = from_go / "kind" / "images" / "base" / "files"
    components = ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "coredns")
    preloaded_files: Files = {
        **{name: prebuilt / name for name in components},
        "etcd": debian.unpacked("trixie", ("etcd-server",)) / "usr/bin/etcd",
        "local-path-provisioner": from_go / "bin" / "local-path-provisioner",
        "wrappers": _HERE / "wrappers",
        "kindnetd.py": _HERE / "kindnetd.py",
        "netpol": network_manifest.POLICY_AGENT,
    }
    node_files: Files = {
        **{name: prebuilt / name for name in ("kubeadm", "kubelet", "kubectl")},
        "crictl": from_go / "bin" / "crictl",
        "kind-files": kind_files,
        "version": f"v{KUBERNETES}",
        "default-cni.yaml": network_manifest.render(constants["defaultCNIManifest"], constants["kindnetdImage"]),
        "default-storage.yaml": constants["defaultStorageManifest"],
    }
    tag = inputs_tag(_NODE, {**node_files, **preloaded_files, "preloaded": _PRELOADED}, DEBIAN_IMAGE)
    if not image_id(tag):
        names = [
            *run(
                [prebuilt / "kubeadm", "config", "images", "list", f"--kubernetes-version={KUBERNETES}"]
            ).stdout.split(),
            *re.findall(r'sandbox_image = "(.*)"', (kind_files / "etc/containerd/config.toml").read_text()),
            *(constants[name] for name in ("kindnetdImage", "storageProvisionerImage", "storageHelperImage")),
        ]
        with progress.step(f"building {NODE_IMAGE}", usually_s=90), build_context(_NODE, node_files) as context:
            _save_preloaded_images(names, preloaded_files, context / "images.tar")
            docker("build", "--tag", tag, context)
    docker("tag", tag, NODE_IMAGE)


def _save_preloaded_images(names: list[str], files: Files, archive: Path) -> None:
    """Build the stage for each image name, and move the images from the daemon into an archive."""
    with build_context(_PRELOADED, files) as context:
        for name in names:
            stage = name.rpartition("/")[2].partition(":")[0]
            docker("build", f"--target={stage}", "--tag", name, context)
    docker("save", "--output", archive, *names)
    docker("rmi", *names)
