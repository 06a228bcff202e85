"""The restored CloudNativePG Cluster: which fields it copies, what it may connect to, and when it is rejected."""

from __future__ import annotations

import base64
import json
from typing import Any
from unittest.mock import MagicMock

import pytest
from pydantic import ValidationError

from holdfast.base.errors import Refusal, Unknown
from holdfast.base.paths import examples_dir
from holdfast.faults.copies import COPY, RESTORES, RestoredCopyFault
from holdfast.kube.errors import error_for
from holdfast.profiles import load_profile
from holdfast.stores.postgres.restore import rules
from holdfast.stores.postgres.restore.methods.cnpg.archive import PLUGIN
from holdfast.stores.postgres.restore.methods.cnpg.method import CnpgRestore
from holdfast.stores.postgres.restore.methods.cnpg.section import CLUSTERS, OBJECT_STORES, RecoverySection
from holdfast.stores.postgres.restore.restore_method import ArchiveState, CopyPlan
from support.tests.explained import raises_explained
from support.tests.fakes.api_fake import FakeApi

Json = dict[str, Any]
HOME, PLACE, NAME = "orders", "orders-restore", "holdfast-copy-1"


def keys(name: str) -> Json:
    return {"accessKeyId": {"name": name, "key": "id"}, "secretAccessKey": {"name": name, "key": "secret"}}


class Platform:
    """A live Cluster with an archive behind a Service, and a namespace for its copies."""

    def __init__(self) -> None:
        self.api = api = FakeApi()
        self.store: Json = {"destinationPath": "s3://b/", "endpointURL": "http://s3:80", "s3Credentials": keys("rw")}
        self.spec: Json = {"instances": 3, "storage": {"size": "1Gi"}, "backup": {"barmanObjectStore": self.store}}
        api.put(CLUSTERS, "orders", HOME, metadata={"namespace": HOME}, spec=self.spec, status={"image": "pg:17"})
        api.put("namespaces", HOME)
        api.put("namespaces", PLACE, metadata={"labels": {RESTORES: HOME}})
        service = {"selector": {"app": "s3"}, "ports": [{"port": 80, "targetPort": 8333}]}
        api.put("services", "s3", HOME, metadata={"namespace": HOME}, spec=service)
        endpoints = [{"addresses": ["10.0.0.1"]}]
        api.put("endpointslices", "kubernetes", "default", endpoints=endpoints, ports=[{"port": 6443}])
        self.secret("rw", HOME, id="writer", secret="w")
        self.secret("ro", PLACE, id="reader", secret="r")
        entry = load_profile(str(examples_dir() / "setups/cnpg/profile-backup.yaml")).entry("orders")
        self.database = MagicMock(entry=entry, account=entry.account)
        self.database.system.cluster, self.database.system.namespace = api.cluster(), HOME

    def secret(self, name: str, namespace: str, **values: str) -> None:
        data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
        self.api.put("secrets", name, namespace, data=data)

    def way(self, **section: Any) -> CnpgRestore:
        return CnpgRestore(self.database, RecoverySection.model_validate({"credentials": "ro", **section}))

    def plan(self, **section: Any) -> CopyPlan:
        return self.way(**section).copy(ArchiveState(""), NAME)

    def drafted(self, kind: str = "Cluster", **section: Any) -> Json:
        (found,) = (body for body in self.plan(**section).objects if body["kind"] == kind)
        return dict(found.get("spec") or found)


@pytest.fixture
def live() -> Platform:
    return Platform()


def test_the_copy_reads_the_live_folder_with_its_own_account(live: Platform) -> None:
    spec = live.drafted()
    (source,) = spec["externalClusters"]
    assert spec["bootstrap"]["recovery"]["source"] == source["name"]
    assert source["barmanObjectStore"] == {
        "destinationPath": "s3://b/",
        "endpointURL": "http://s3.orders.svc:80",
        "serverName": "orders",
        "s3Credentials": keys("ro"),
    }
    assert (spec["instances"], spec["imageName"], live.api.mutating) == (1, "pg:17", [])


def test_fields_that_affect_live_systems_are_not_copied(live: Platform) -> None:
    live.spec |= {
        "inheritedMetadata": {"labels": {"app": "LIVE"}},
        "replica": {"source": "LIVE"},
        "externalClusters": [{"name": "LIVE"}],
        "serviceAccountTemplate": {"metadata": {"annotations": {"role": "LIVE"}}},
        "managed": {"services": {"additional": ["LIVE"]}},
        "priorityClassName": "LIVE",
        "envFrom": [{"secretRef": {"name": "LIVE"}}],
        "env": [{"name": "AWS_SECRET_ACCESS_KEY", "value": "LIVE"}, {"name": "TZ", "value": "UTC"}],
        "storage": {"pvcTemplate": {"volumeName": "LIVE", "resources": {"requests": {"storage": "5Gi"}}}},
        "postgresql": {
            "synchronous": {"method": "LIVE"},
            "parameters": {"archive_mode": "LIVE", "max_logical_replication_workers": "LIVE", "work_mem": "8MB"},
        },
    }
    spec = live.drafted()
    assert "LIVE" not in json.dumps(live.plan().objects)
    assert not {"backup", "plugins"} & set(spec)
    assert (spec["inheritedMetadata"], spec["storage"]) == ({"labels": COPY}, {"size": "5Gi"})
    assert (spec["env"], spec["postgresql"]["parameters"]["work_mem"]) == ([{"name": "TZ", "value": "UTC"}], "8MB")


def test_the_plugin_gets_an_object_store_that_deletes_nothing(live: Platform) -> None:
    parameters = {"barmanObjectName": "store", "serverName": "orders-v2"}
    live.spec |= {"backup": {}, "plugins": [{"name": PLUGIN, "isWALArchiver": True, "parameters": parameters}]}
    live.store["endpointCA"] = {"name": "tls", "key": "ca.crt"}
    live.secret("tls", HOME, **{"ca.crt": "public", "tls.key": "private"})
    live.api.put(OBJECT_STORES, "store", HOME, spec={"configuration": live.store, "retentionPolicy": "7d"})
    spec, store, authority = live.drafted(), live.drafted("ObjectStore"), live.drafted("Secret")
    assert spec["externalClusters"][0]["plugin"]["parameters"] == {"barmanObjectName": NAME, "serverName": "orders-v2"}
    assert ("plugins" in spec, "retentionPolicy" in store) == (False, False)
    assert store["configuration"]["s3Credentials"] == keys("ro")
    assert store["configuration"]["endpointCA"]["name"] == authority["metadata"]["name"]
    assert authority["stringData"] == {"ca.crt": "public"}


def test_egress_is_allowed_only_to_the_archive_and_the_api_server(live: Platform) -> None:
    plan = live.plan()
    archive, api_server = plan.egress
    assert (archive["to"][0]["podSelector"], archive["ports"][0]["port"]) == ({"matchLabels": {"app": "s3"}}, 8333)
    assert (api_server["to"], api_server["ports"][0]["port"]) == ([{"ipBlock": {"cidr": "10.0.0.1/32"}}], 6443)
    assert [port["port"] for rule in plan.ingress for port in rule["ports"]] == [8000]


def test_a_storage_class_that_retains_volumes_is_rejected(live: Platform) -> None:
    live.spec["walStorage"] = {"size": "1Gi", "storageClass": "kept"}
    live.api.served |= {"networkpolicies"}
    live.api.put("storageclasses", "kept", reclaimPolicy="Retain")
    live.api.put("storageclasses", "scratch", reclaimPolicy="Delete")

    def check(plan: CopyPlan) -> str:
        return RestoredCopyFault(HOME, PLACE, plan.objects, 60, [5432], plan.egress, plan.ingress).precheck(
            live.api.cluster()
        )

    with pytest.raises(Refusal, match="kept retains volumes"):
        check(live.plan())
    assert check(live.plan(storage_class="scratch")) == f"no pod ran in {PLACE}"


@pytest.mark.parametrize("url", ["", "https://s3.example.com", "https://example.com", "http://s3:9000"])
def test_an_archive_without_a_service_needs_its_networks(live: Platform, url: str) -> None:
    live.store["endpointURL"] = url
    with pytest.raises(Refusal, match=r"restore\.cnpg\.archive"):
        live.plan()
    assert live.plan(archive=[{"cidr": "192.0.2.0/24"}]).egress[0]["to"] == [{"ipBlock": {"cidr": "192.0.2.0/24"}}]


def test_a_host_name_is_rejected_as_a_cidr() -> None:
    with pytest.raises(ValidationError, match="IPv4 or IPv6 network"):
        RecoverySection.model_validate({"archive": [{"cidr": "s3.example.com"}]})


def test_unreadable_api_server_addresses_must_be_configured(live: Platform) -> None:
    live.api.failing["endpointslices"] = error_for(403, "Forbidden", "no")
    with pytest.raises(Refusal, match=r"restore\.cnpg\.api_server"):
        live.plan()
    assert live.plan(api_server=[{"cidr": "192.0.2.1", "port": 6443}]).egress[1]["ports"][0]["port"] == 6443


@pytest.mark.parametrize(
    ("name", "expected"),
    [("", "has no account"), ("absent", "is missing"), ("half", "lacks a key"), ("same", "account that writes")],
)
def test_the_copy_needs_an_account_of_its_own(live: Platform, name: str, expected: str) -> None:
    live.secret("half", PLACE, id="reader")
    live.secret("same", PLACE, id="writer", secret="w")
    with pytest.raises(Refusal, match=expected):
        live.plan(credentials=name)


def test_workload_identity_needs_no_secret(live: Platform) -> None:
    live.store["s3Credentials"] = {"inheritFromIAMRole": True}
    spec = live.drafted(credentials="", identity={"role": "reader"})
    assert spec["serviceAccountTemplate"] == {"metadata": {"annotations": {"role": "reader"}}}


def test_an_image_of_a_catalog_keeps_its_version(live: Platform) -> None:
    live.spec["imageCatalogRef"] = {"kind": "ClusterImageCatalog", "name": "all", "major": 17}
    assert live.drafted()["imageCatalogRef"] == {"kind": "ImageCatalog", "name": NAME, "major": 17}
    assert live.drafted("ImageCatalog") == {"images": [{"major": 17, "image": "pg:17"}]}


def test_only_an_account_that_would_be_shut_out_gets_a_new_password(live: Platform) -> None:
    assert (live.plan().account, live.drafted()["bootstrap"]["recovery"]["owner"]) == (None, "holdfast_copy")
    live.database.account = live.database.account.model_copy(update={"user": "postgres"})
    plan = live.plan()
    login, cluster = plan.objects
    assert plan.account
    assert login["stringData"] == {"username": "postgres", "password": plan.account.password}
    assert cluster["spec"]["superuserSecret"] == {"name": login["metadata"]["name"]}


@pytest.mark.parametrize("plugins", [[], [{"name": PLUGIN, "enabled": False, "parameters": {"barmanObjectName": "a"}}]])
def test_a_cluster_without_an_object_store_has_no_backup(live: Platform, plugins: list[Json]) -> None:
    live.spec |= {"backup": {}, "plugins": plugins}
    live.api.put(OBJECT_STORES, "a", HOME, spec={"configuration": live.store})
    assert [finding.rule for finding in live.way().pin().missing] == [rules.NOT_ARCHIVED]


def test_an_unsupported_archiver_is_rejected(live: Platform) -> None:
    live.spec |= {"backup": {}, "plugins": [{"name": "other.example.com", "isWALArchiver": True}]}
    with pytest.raises(Refusal, match=r"`restore\.manifest`"):
        live.way().pin()


def test_wal_archived_after_the_cut_off_does_not_count(live: Platform) -> None:
    live.database.writer_sql.ask.return_value = [{"wal": "0" * 23 + "7", "mode": "on", "failing": None}]
    pin = live.way().pin()
    assert (pin.wal[-1], pin.exact) == ("7", False)


def test_archive_failures_are_distinguished_from_setup_errors(live: Platform) -> None:
    way, first = live.way(), "error while checking the presence of first needed WAL in the archive"
    assert [finding.rule for finding in way.why("while restoring cluster: no target backup found")] == [rules.NO_BACKUP]
    assert [finding.rule for finding in way.why(first)] == [rules.WAL_GAP]
    with raises_explained(Unknown, headline="refuses the copy's account"):
        way.why(f"An error occurred (AccessDenied)\n{first}")
    with raises_explained(Unknown, headline="not reach.*archive"):
        way.why("Could not connect to the endpoint URL")


def test_the_copy_runs_as_an_existing_service_account(live: Platform) -> None:
    assert "serviceAccountName" not in live.drafted()
    live.api.put("serviceaccounts", "reader", HOME)
    with pytest.raises(Refusal, match=f"no ServiceAccount reader in {PLACE}"):
        live.plan(service_account="reader")
    live.api.put("serviceaccounts", "reader", PLACE)
    spec = live.drafted(service_account="reader")
    assert spec["serviceAccountName"] == "reader"
    assert "serviceAccountTemplate" not in spec
    with pytest.raises(ValidationError, match="not both"):
        live.way(service_account="reader", identity={"role": "reader"})


def test_a_refused_identity_names_the_service_account_key(live: Platform) -> None:
    with raises_explained(Unknown, headline=r"restore\.cnpg\.service_account"):
        live.way().why("Unable to locate credentials")
