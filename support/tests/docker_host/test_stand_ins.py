"""The parts of the Docker test host that can be checked without a daemon."""

import pytest
import yaml

from .daemon import apt_relay
from .kind import network_manifest


@pytest.fixture(autouse=True)
def mirror(monkeypatch):
    monkeypatch.setattr(apt_relay, "_mirror", lambda archive: f"http://mirror.test/apt/{archive}")


@pytest.mark.parametrize("path", ["debian/dists/bookworm/InRelease", "debian-security/pool/main/g/gcc/g%2b%2b_12.deb"])
def test_the_relay_takes_debians_files_from_the_mirror(path):
    assert apt_relay.mirror_url(f"http://deb.debian.org/{path}") == f"http://mirror.test/apt/{path}"


@pytest.mark.parametrize(
    "url",
    [
        "http://other.test/debian/dists/bookworm/InRelease",
        "http://deb.debian.org.other.test/debian/dists/bookworm/InRelease",
        "http://deb.debian.org/other/pool/file",
        "http://deb.debian.org/debian/pool/%2e%2e/%2e%2e/other",
    ],
)
def test_the_relay_rejects_everything_else(url):
    assert apt_relay.mirror_url(url) is None


def test_the_policy_agent_needs_nothing_but_kindnets_image():
    kindnet = "containers:\n      - name: kindnet-cni\n        resources:\n          requests: {cpu: 100m}\n---\n"
    first, *_, policy_agent = yaml.safe_load_all(network_manifest.render(kindnet, "kindnetd:1"))
    assert first["containers"][0]["resources"]["limits"] == {"cpu": "100m", "memory": "50Mi"}
    pod = policy_agent["spec"]["template"]["spec"]
    assert [container["image"] for container in pod["containers"]] == ["kindnetd:1"]
    assert "volumes" not in pod
