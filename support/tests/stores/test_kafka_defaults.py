"""A real broker whose dynamic default overrides its configuration file."""

import subprocess

import pytest
from kafka.protocol import admin, metadata

from support.tests.stores.kafka_lab import OPEN, _java, asked, node, roles, stores
from support.tests.stores.lab import address, until

pytestmark = pytest.mark.stores
NODE = 21


def test_the_finding_stays_until_the_dynamic_default_is_changed_too(tmp_path):
    settings = roles(NODE, "broker,controller", NODE) | {"default.replication.factor": 3}
    with node(tmp_path, NODE, settings):
        until(lambda: asked(NODE, metadata.MetadataRequest[9](topics=[])).brokers, "the broker is up")
        asked(NODE, admin.CreateTopicsRequest[5](topics=[("orders", 1, 1, [], [])]))

    with node(tmp_path, NODE, settings | {"min.insync.replicas": 2}), stores(tmp_path, [NODE]) as store:

        def unsafe_defaults():
            return [risk for risk in store(replicas=3).other_risks() if risk.rule.code == "kafka-topic-defaults"]

        until(unsafe_defaults, "the restarted broker reports its defaults")
        assert unsafe_defaults()[0].endswith(": min.insync.replicas is 1")

        command = ["kafka.admin.ConfigCommand", "--bootstrap-server", f"{address(NODE)}:{OPEN}", "--alter"]
        default = ["--entity-type", "brokers", "--entity-default", "--add-config", "min.insync.replicas=2"]
        subprocess.run([*_java(), *command, *default], check=True)
        until(lambda: not unsafe_defaults(), "the finding is gone")
