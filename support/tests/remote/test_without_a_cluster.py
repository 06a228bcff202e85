"""The parts of a run without a cluster that need no server: the profile, left test data, and changes of containers."""

import subprocess
import sys
from dataclasses import replace
from types import SimpleNamespace

import pytest
from pydantic import ValidationError

from holdfast.platforms.instances import Pod, WorkloadState
from holdfast.platforms.local_leftovers import LocalBook
from holdfast.profiles import Profile
from holdfast.watch.changes.instances import InstanceRecorder

SITE = {"promises": [], "web": {"notes": {"url": "http://127.0.0.1:1"}}}
WEB = Pod("web-1", "a", "10.0.0.1", "", ready=True, revision="", labels={}, restarts=0, leaving=False, problem="")
WRITER = f"""
from holdfast.observer.leftovers import Leftover, LeftoverCounter, LeftoverTracker
from holdfast.platforms.local_leftovers import LocalBook
from holdfast.profiles import Profile
tracker = LeftoverTracker(LocalBook(Profile(**{SITE})), "r1", Leftover("the site", "notes", "hf1", "Remove them."))
tracker.shares.append(LeftoverCounter(lambda: (2, 2)))
tracker.write()
LocalBook(Profile(**{SITE})).join("r1")
print(flush=True)
input()
"""


@pytest.mark.parametrize(
    ("keys", "platform", "namespace"),
    [
        ({"cluster": {"namespace": "a"}, "workloads": {"app": {"deployment": "app"}}}, "kubernetes", "a"),
        ({"compose": {"project": "a_b"}, "workloads": {"app": {"service": "My_App"}}}, "compose", "a_b"),
        ({}, "remote", ""),
    ],
)
def test_the_profile_names_its_platform(keys, platform, namespace):
    profile = Profile.model_validate(SITE | keys)
    assert (profile.platform, profile.home_namespace) == (platform, namespace)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"cluster": {"namespace": "a"}, "compose": {"project": "a"}}, "keep either `cluster` or `compose`"),
        ({"cluster": {"namespace": "a"}, "workloads": {"app": {"service": "app"}}}, "name one of deployment"),
        ({"compose": {"project": "a"}, "workloads": {"app": {"deployment": "app"}}}, "deployment is for Kubernetes"),
        ({"workloads": {"app": {"deployment": "app"}}}, "the profile needs `cluster"),
        ({"redis": {"cache": {"external": {"host": "a"}, "password": "a/b"}}}, "write env:<VARIABLE>"),
    ],
)
def test_keys_of_another_platform_are_rejected(keys, message):
    with pytest.raises(ValidationError, match=message):
        Profile.model_validate(SITE | keys)


@pytest.mark.process
def test_the_data_of_a_run_is_reported_once_it_was_killed(tmp_path, monkeypatch):
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    book = LocalBook(Profile.model_validate(SITE))
    with subprocess.Popen([sys.executable, "-c", WRITER], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as writer:
        writer.stdout.readline()
        assert (book.join("r2"), book.notices()) == ({"r1", "r2"}, [])
        writer.kill()
    assert book.join("r2") == {"r2"}
    (notice,) = book.notices()
    assert notice.startswith("Test data in the site, left by the killed run r1")
    assert (book.forget(lambda _: True), book.notices()) == (1, [])


def test_a_replaced_container_has_settled_once_it_is_ready_and_nothing_changes():
    pods, clock = [WEB], SimpleNamespace(now=lambda: 0.0)
    state = WorkloadState("app", "web", True, 1, 1, True, "", (), None)
    reader = SimpleNamespace(namespace="a", states=lambda: [replace(state, pods=[*pods])])
    recorder = InstanceRecorder(reader, has_instances=True, clock=clock)
    recorder.read_baseline()
    assert recorder.log.no_change_notes() == ["No change was seen in the profile's containers."]

    def is_settled_at(now, *current):
        pods[:], clock.now = current, lambda: now
        recorder.poll()
        return recorder.settlement(since=0.0).is_settled

    new = replace(WEB, uid="b")
    assert not is_settled_at(10)
    assert not is_settled_at(20, replace(new, ready=False))
    assert not is_settled_at(30, replace(new, ready=False))
    assert not is_settled_at(40, new)
    assert is_settled_at(45, new)
    assert recorder.log.summary() == ["Service web: 1 container created, 1 ready, 1 gone"]
