"""Whole runs of `holdfast test` with faults, against the shop."""

import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from support.tests.compose.faults.lab import IMAGE, Lab, soon
from support.tests.compose.projects import docker
from support.tests.compose.slow import WHOLE, slow

PROFILE = """
promises: [web, postgres]
workloads: {app: {service: web, replicas: 2, port: 8000, health: /healthz}}
postgres:
  database: {service: db, replicas: 1, account: {user: shop, database: shop, secret: db/POSTGRES_PASSWORD}}
web: {shop: {url: "http://web:8000", workloads: [app], uses: [database]}}
"""
FEATURE = """
@disruptive
Feature: Faults
  Scenario: A fault
    Given {traffic}
    When {fault}
    Then {promise}
"""
WRITES, PAGES = "data is being saved in the database all the time", "customers are looking at pages"
SERVED = "customers are served again within 20 seconds after the failure has ended"


def run(shop, folder, traffic, fault, promise):
    profile = yaml.safe_load(PROFILE) | {"compose": {"project": shop.name}, "observer": {"image": IMAGE}}
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(profile))
    (folder / "fault.feature").write_text(FEATURE.format(traffic=traffic, fault=fault, promise=promise))
    command = [Path(sys.executable).with_name("holdfast"), "test", "fault.feature"]
    result = subprocess.run(
        command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400
    )
    lab = Lab(shop.name)
    assert soon(lambda: not lab.left_behind()), result.stdout
    assert all(container.is_ready for container in lab.project.containers()), result.stdout
    return result


@pytest.mark.parametrize(
    ("traffic", "fault", "promise"),
    [
        (WRITES, "the primary database crashes", "the data that the database has confirmed is still there"),
        slow(PAGES, "the database is stopped for 5 seconds", SERVED),
        slow(PAGES, "every pod of the website hangs for 5 seconds", SERVED),
        slow(PAGES, "the application is cut off from the database for 5 seconds", SERVED),
    ],
)
def test_the_shop_survives(shop, tmp_path, traffic, fault, promise):
    result = run(shop, tmp_path, traffic, fault, promise)
    assert result.returncode == 0, result.stdout


@WHOLE
def test_a_database_without_a_restart_policy_breaks_the_promise_and_is_started_again(shop, tmp_path):
    database = f"{shop.name}-db-1"
    docker("update", "--restart=no", database)
    try:
        promise = "the database accepts writes again within 3 seconds"
        result = run(shop, tmp_path, WRITES, "the primary database crashes", promise)
    finally:
        docker("update", "--restart=unless-stopped", database)
    output = " ".join(result.stdout.split())
    assert result.returncode == 1, result.stdout
    assert "the service db has no restart policy" in output, result.stdout
    assert "restart: unless-stopped" in output, result.stdout
