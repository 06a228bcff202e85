"""A real broker whose dynamic default overrides its configuration file."""

import subprocess

import pytest
from kafka.protocol import admin, metadata

from support.tests.stores.kafka_lab import OPEN, _java, admin_request, role_settings, running_node, store_factory
from support.tests.stores.lab import address, wait_until

pytestmark = pytest.mark.stores
NODE = 21


def test_the_finding_stays_until_the_dynamic_default_is_changed_too(tmp_path):
    settings = role_settings(NODE, "broker,controller", NODE) | {"default.replication.factor": 3}
    with running_node(tmp_path, NODE, settings):
        wait_until(lambda: admin_request(NODE, metadata.MetadataRequest[9](topics=[])).brokers, "the broker is up")
        admin_request(NODE, admin.CreateTopicsRequest[5](topics=[("orders", 1, 1, [], [])]))

    with running_node(tmp_path, NODE, settings | {"min.insync.replicas": 2}), store_factory(tmp_path, [NODE]) as store:

        def unsafe_defaults():
            return [risk for risk in store(replicas=3).other_risks() if risk.rule.code == "kafka-topic-defaults"]

        wait_until(unsafe_defaults, "the restarted broker reports its defaults")
        assert unsafe_defaults()[0].text.endswith(": min.insync.replicas is 1")

        command = ["kafka.admin.ConfigCommand", "--bootstrap-server", f"{address(NODE)}:{OPEN}", "--alter"]
        default = ["--entity-type", "brokers", "--entity-default", "--add-config", "min.insync.replicas=2"]
        subprocess.run([*_java(), *command, *default], check=True)
        wait_until(lambda: not unsafe_defaults(), "the finding is gone")
