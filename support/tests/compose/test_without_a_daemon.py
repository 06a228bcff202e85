"""Responses of Docker that the test host does not give."""

import io
import json
import subprocess
import tarfile
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Refusal
from holdfast.platforms.compose import credentials, docker, networks, platform
from holdfast.platforms.compose.docker import DockerError, NoSuchObject
from holdfast.platforms.compose.faults import lifecycle
from holdfast.platforms.compose.faults.disturbances import ContainersHung
from holdfast.platforms.compose.faults.lifecycle import ContainersCrashed
from holdfast.platforms.compose.project import Container, Project
from holdfast.profiles import Profile

LABELS = {
    "com.docker.compose.project": "shop",
    "com.docker.compose.service": "web",
    "com.docker.compose.oneoff": "False",
}


class Daemon:
    """A daemon with one container of the project shop."""

    def __init__(self):
        self.web = {
            "Id": "abc",
            "Name": "/shop-web-1",
            "Path": "serve",
            "Config": {"Labels": LABELS, "Env": []},
            "State": {"Status": "running", "Pid": 7},
            "HostConfig": {"NetworkMode": "none"},
            "NetworkSettings": {},
        }
        self.files, self.volumes, self.own, self.bridge = {}, [], {}, {}
        self.info = {}

    def require_daemon(self):
        return "29.0.0"

    def get(self, path, filters=None, **_):
        if path == "containers/json":
            role = filters["label"][0].removeprefix("holdfast.dev/role=")
            return [self.web] if role == filters["label"][0] else self.own.get(role, [])
        responses = {"containers/abc/json": self.web, "volumes": {"Volumes": self.volumes}}
        return {**responses, "networks/bridge": self.bridge, "info": self.info}[path]

    def download(self, _, /, path):
        if not path:
            raise DockerError("bad parameter: path cannot be empty", 400)
        files = {name: text for name, text in self.files.items() if f"{name}/".startswith(f"{path}/")}
        if not files:
            raise NoSuchObject(path, 404)
        content = io.BytesIO()
        with tarfile.open(fileobj=content, mode="w") as archive:
            for name, text in files.items():
                member = tarfile.TarInfo(name.removeprefix(f"{path.rpartition('/')[0]}/"))
                member.size = len(text)
                archive.addfile(member, io.BytesIO(text.encode()))
        return content.getvalue()


@pytest.fixture
def daemon(monkeypatch, tmp_path):
    daemon = Daemon()
    monkeypatch.setattr(platform, "Docker", lambda: daemon)
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    return daemon


def shop(**site):
    web = {"site": {"url": "http://web:8000", "workloads": ["web"], **site}}
    workloads = {"web": {"service": "web", "port": 8000}}
    settings = {"promises": ["web"], "compose": {"project": "shop"}, "workloads": workloads, "web": web}
    profile = Profile.model_validate(settings)
    return platform.ComposePlatform({"shop": profile}), profile


def test_a_secret_that_compose_has_copied_into_the_container_is_masked(daemon):
    daemon.files["/run/secrets/stripe"] = "sk-copied-from-a-variable\n"
    assert ("web/stripe", "sk-copied-from-a-variable") in credentials.stored_credentials(Project(daemon, "shop"))


@pytest.mark.parametrize("file", ["", "secret_key"])
def test_a_password_is_masked_although_the_variable_for_its_file_names_none(daemon, file):
    daemon.web["Config"]["Env"] = ["DB_PASSWORD=in-the-variable", f"DB_PASSWORD_FILE={file}"]
    assert ("web/DB_PASSWORD", "in-the-variable") in credentials.stored_credentials(Project(daemon, "shop"))


def test_a_container_that_a_dead_run_has_left_stopped_is_not_blamed_on_the_system(daemon):
    revert = [{"by": "docker", "action": "start", "container": "abc", "arguments": {}}]
    intent = {"name": "old-1", "kind": "stop", "target": "web", "original": "", "seconds": 5, "revert": revert}
    labels = {"lease": "lease", "run": "old", "intent": json.dumps(intent)}
    daemon.volumes = [{"Labels": {f"holdfast.dev/{name}": value for name, value in labels.items()}}]
    compose, profile = shop()
    compose.prepare(profile, [])
    daemon.web["State"]["Status"] = "exited"
    with pytest.raises(Refusal, match="The run old has died, and left shop-web-1 stopped"):
        compose.prepare(profile, [])


def test_a_website_at_localhost_needs_an_address(daemon):
    compose, profile = shop(url="http://localhost:8080", address="web:8000")
    compose.prepare(profile, [])
    compose, profile = shop(url="http://localhost:8080")
    with pytest.raises(Refusal, match="localhost is not your machine"):
        compose.prepare(profile, [])


def test_a_run_of_another_user_of_the_daemon_is_alive(daemon):
    daemon.own["observer"] = [{"Names": ["/observer"], "Labels": {"holdfast.dev/run": "theirs"}}]
    compose, profile = shop()
    assert compose.live_runs(profile, "ours") == {"ours", "theirs"}


@pytest.mark.parametrize("fault", [ContainersCrashed, ContainersHung])
@pytest.mark.parametrize(("apparmor", "unconfined"), [("", False), ("docker-default", False), ("unconfined", True)])
def test_a_helper_leaves_apparmor_only_for_a_target_that_it_could_not_reach(daemon, fault, apparmor, unconfined):
    target = Container({**daemon.web, "AppArmorProfile": apparmor})
    helper = fault("shop", [target.name], 5).helper_for(Project(daemon, "shop"), target)
    assert ("--security-opt=apparmor=unconfined" in helper._options) == unconfined


def test_the_host_is_found_although_the_bridge_lists_no_gateway(daemon):
    daemon.web["NetworkSettings"] = {"Networks": {"host": {}}}
    daemon.bridge = {"IPAM": {"Config": [{"Subnet": "172.17.0.0/16"}]}}
    project = Project(daemon, "shop")
    project._networks["host"] = {}
    assert networks.address_of(project, Container(daemon.web)) == "172.17.0.1"


@pytest.mark.parametrize(
    ("message", "is_gone"),
    [
        ("Error response from daemon: No such container: abc", True),
        ("dial unix /var/run/docker.sock: connect: no such file or directory", False),
    ],
)
def test_a_missing_socket_is_not_a_missing_container(monkeypatch, message, is_gone):
    monkeypatch.setattr(docker, "run", lambda command, **_: subprocess.CompletedProcess(command, 1, "", message))
    with pytest.raises(DockerError) as raised:
        docker.Docker().run("stop", "abc")
    assert isinstance(raised.value, NoSuchObject) == is_gone


@pytest.mark.parametrize(("other_need", "built"), [("needs.growth", []), ("needs.web", ["vegeta"])])
@pytest.mark.usefixtures("daemon")
def test_vegeta_is_not_compiled_for_a_scenario_about_kubernetes(monkeypatch, other_need, built):
    names = []
    monkeypatch.setattr(platform.optional, "try_build", lambda name, *_: names.append(name))
    monkeypatch.setattr(Project, "follow_health", lambda _: None)
    compose, profile = shop()
    compose.begin_run({"shop": profile}, [{"needs.load_generator", other_need}], "run")
    assert names == built


@pytest.mark.parametrize(("restarts", "started_after_s", "overrun_s"), [(1, 32, 30), (1, 1, 0), (4, 32, 0)])
def test_a_slow_restart_is_dockers_delay_but_a_crash_loop_is_not(
    daemon, monkeypatch, restarts, started_after_s, overrun_s
):
    clock = SimpleNamespace(now=lambda: 100.0)
    monkeypatch.setattr(lifecycle, "SYSTEM_CLOCK", clock)
    fault = ContainersCrashed("shop", ["shop-web-1"], 0.0)
    fault.containers = [Container({**daemon.web, "RestartCount": 0})]
    fault.inject(SimpleNamespace(project=Project(daemon, "shop")))

    clock.now = lambda: 140.0
    daemon.info["SystemTime"] = "2026-01-01T00:00:40Z"
    daemon.web["RestartCount"] = restarts
    daemon.web["State"]["StartedAt"] = f"2026-01-01T00:00:{started_after_s:02}Z"
    assert fault.overrun_s == overrun_s
