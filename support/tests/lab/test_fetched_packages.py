"""An image may include packages from conda-forge or Maven Central, which are downloaded only when it is needed."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast_lab.embedded import maven, system_images
from holdfast_lab.systems import SETUPS
from support.tests import pins

# Stands in for Maven: notes its call, and leaves the request as the one jar.
COPIES = 'echo >> "${0%/*}/calls"; for last; do :; done; to=${last#*=}; mkdir "$to"; cp pom.xml "$to/a.jar"'
FAILS = 'for last; do :; done; mkdir "${last#*=}"; printf "[ERROR] %s\\n" "no kafka_2.13" 1 2 3 4 5 6; exit 1'


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOLDFAST_CACHE", str(tmp_path / "cache"))


def _maven_that(script: str, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (folder / maven.CLIENT).write_text(f"#!/bin/sh\n{script}\n")
    (folder / maven.CLIENT).chmod(0o755)
    monkeypatch.setenv("PATH", str(folder), prepend=os.pathsep)


@pytest.mark.parametrize(("setup", "client"), [("rabbitmq", "micromamba"), ("kafka", "apt-get install maven")])
def test_a_missing_package_client_suggests_installing_it(setup, client, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(Refusal, match=f"{setup} cannot be fetched .* the PATH") as refused:
        system_images.of_system(SETUPS / setup, ProgressReporter())
    assert client in refused.value.remedy
    assert "holdfast down" not in refused.value.remedy, "which would not help"
    assert refused.value.exit_code == ExitCode.BUILD_FAILED


@pytest.mark.process
def test_the_image_and_the_host_get_the_same_jars_by_one_download(tmp_path, monkeypatch):
    _maven_that(COPIES, tmp_path, monkeypatch)
    (kafka,) = system_images.of_system(SETUPS / "kafka", ProgressReporter())
    jars = kafka.recipes[0].downloads["maven"].prefix
    assert jars == system_images.packages_of("kafka")
    assert "<artifactId>kafka_2.13</artifactId><version>4." in (jars / "a.jar").read_text()
    assert (tmp_path / "calls").read_text() == "\n"


@pytest.mark.process
def test_an_image_is_rebuilt_only_when_its_packages_change(tmp_path, monkeypatch):
    def key():
        return system_images.of_system(SETUPS / "kafka", ProgressReporter())[0].key()

    _maven_that(COPIES, tmp_path, monkeypatch)
    first, jars = key(), system_images.packages_of("kafka")
    (jars / "server.log").write_text("of a server that has run on the host")
    assert key() == first
    (jars / "a.jar").rename(jars / "b.jar")
    assert key() != first


@pytest.mark.process
def test_a_failed_download_names_its_cause_and_is_tried_again(tmp_path, monkeypatch):
    _maven_that(FAILS, tmp_path, monkeypatch)
    with pytest.raises(Refusal, match=r"no kafka_2\.13"):
        system_images.packages_of("kafka")
    _maven_that(COPIES, tmp_path, monkeypatch)
    assert (system_images.packages_of("kafka") / "a.jar").exists()


def test_the_pin_check_lists_all_packages_without_downloading_them(tmp_path):
    assert {"single", "seaweedfs", "rabbitmq"} <= set(pins.image_package_specs("conda"))
    assert set(pins.image_package_specs("maven")) == {"kafka"}
    assert not (tmp_path / "cache").exists()
