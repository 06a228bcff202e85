"""Runs the cloud's scenarios against local processes, with the example's optional features off in the profile."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from holdfast.base.errors import Refusal, Skipped, Unknown
from holdfast.kube.errors import ApiError
from holdfast.profiles import load_profile
from holdfast_examples.common.tests.local_system import PASSED, Json, LocalSystem
from holdfast_examples.common.tests.local_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.scenario_coverage import promises_by_coverage, published, scenarios, unmet_needs
from holdfast_examples.persys_cloud.binding import cloud as cloud_binding
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.engines import Engines
from holdfast_examples.persys_cloud.binding.installation import PersysCloud
from holdfast_examples.persys_cloud.binding.operating import leader_election
from holdfast_examples.persys_cloud.binding.workloads import kinds
from holdfast_examples.persys_cloud.tests.real_cloud import Cloud, create_certificate
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
EXAMPLE, PUBLISHED = load_profile("persys-cloud"), published("persys-cloud")
# These need the DNS server, the pods' metrics or their exec, which local processes lack. PC-H-05 runs them.
NEEDS_CONTAINERS = {"PC-101", "PC-801", "id.304", "id.330"}
HARMLESS = [
    pytest.param(scenario, tags, id=scenario.name)
    for scenario, tags in scenarios("persys-cloud")
    if not tags & {"disruptive", *NEEDS_CONTAINERS}
]
NO_IMAGE = "the engine lacks an image"


@pytest.fixture(scope="module")
@marks_tests("servers")
def near() -> Iterator[LocalSystem]:
    """Start the cloud as local processes, and yield a runner for scenarios against it."""
    with tempfile.TemporaryDirectory(prefix="cloud-") as folder, ExitStack() as exit_stack:
        cloud = Cloud(Path(folder), exit_stack)
        scheduler = cloud.schedulers[0].settings
        ports = {
            "api-gateway:8551": cloud.gateway_port,
            "prow-scheduler:8085": int(scheduler["SECURE_PORT"]),
            "etcd:2379": int(scheduler["ETCD_ENDPOINTS"].rpartition(":")[2]),
        }
        secrets = {"persys-ca/ca.crt": (cloud.authority / "tls.crt").read_text()}
        for secret, name in {
            "customer": "customer",
            "operator": "persys-operator",
            "expired": "a",
            "server-only": "b",
        }.items():
            cert_dir = create_certificate(Path(folder), name, cloud.authority)
            secrets |= {f"{secret}-tls/{file}": (cert_dir / file).read_text() for file in ("tls.crt", "tls.key")}
        yield LocalSystem(ports, {"api-gateway": cloud.gateway}, secrets)


def as_published(request: Json, response: Json) -> Json:
    """Pass on the responses for lists and from the database, and fail the test on any other request."""
    if not request["url"].endswith(("/nodes", "/workloads", "/github/list/repos", "/v3/kv/range")):
        pytest.fail(f"unexpected request: {request['method']} {request['url']}")
    return response


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_no_scenario_orders_from_servers_that_lack_the_test_images(
    near: LocalSystem, scenario: Any, tags: set[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Engines, "missing_images", Mock(return_value=[NO_IMAGE]))
    reasons = set(map(PUBLISHED.unmet_need, unmet_needs(PUBLISHED, tags)))
    outcome = near.play(scenario, PUBLISHED, as_published)
    assert outcome in (reasons or {PASSED}) or outcome.endswith(NO_IMAGE)


@pytest.mark.parametrize("error", [Unknown("does not respond"), ApiError(400, "BadRequest", "no such container")])
def test_an_engine_that_fails_skips_a_scenario_only_if_the_profile_names_none(error: Exception) -> None:
    cloud = Mock(own=Mock(model_fields_set={"engine"}))
    cloud.engines.missing_images.side_effect = error
    with pytest.raises(type(error)):
        cloud_binding.Cloud._require_prepared_servers(cloud)
    cloud.own = Mock(model_fields_set=set())
    with pytest.raises(Skipped, match=r"own\.engine"):
        cloud_binding.Cloud._require_prepared_servers(cloud)


def test_the_health_check_after_each_scenario_uses_no_disabled_feature(near: LocalSystem) -> None:
    assert near.begin(PUBLISHED, as_published).installation.client_errors() == []


def test_the_health_check_notices_a_gateway_that_reaches_no_scheduler(near: LocalSystem) -> None:
    world = near.begin(PUBLISHED, lambda _, response: response | {"status": 500, "text": '{"error": "no scheduler"}'})
    (error,) = world.installation.client_errors()
    assert "no list of workloads" in error


@pytest.mark.parametrize(
    ("feature", "use"),
    [
        ("workload_routes", lambda cloud: cloud.send_request(cloud.gateway.build_request("DELETE", "/workloads/hf-1"))),
        (
            "stop_and_start",
            lambda cloud: cloud.send_request(cloud.gateway.build_request("PUT", "/workloads/hf-1/desired-state")),
        ),
        ("output", lambda cloud: cloud.send_request(cloud.gateway.build_request("GET", "/workloads/hf-1/logs?tail=1"))),
        ("repair_statistics", lambda cloud: cloud.get_json_field("/reconciliation/stats", "stats")),
        ("example_servers", kinds.KINDS["a job that takes more memory than was ordered"]),
        ("leader", leader_election.find_leader_pod),
        ("repositories", kinds.KINDS["another branch of a repository"]),
        ("cloud_telemetry", lambda cloud: cloud.read_log_events("scheduler")),
    ],
)
def test_using_a_disabled_feature_skips_the_scenario(
    near: LocalSystem, feature: str, use: Callable[[PersysCloud], object]
) -> None:
    profile = EXAMPLE.model_copy(update={"own": EXAMPLE.own | {feature: False}})
    with pytest.raises(Skipped, match=rf"\(profile key own\.{feature}\)"):
        use(cloud_of(near.begin(profile, as_published)))


def test_a_profile_that_enables_a_feature_without_its_setting_is_rejected(tmp_path: Path) -> None:
    text = (HOME / "profiles" / "published.yaml").read_text().replace("repositories: false", "repositories: true")
    (file := tmp_path / "profile.yaml").write_text(text)
    with pytest.raises(Refusal, match="`repositories` is true, which needs `github`"):
        load_profile(str(file))


def test_the_number_of_promises_that_each_profile_can_check() -> None:
    assert tuple(map(len, promises_by_coverage(EXAMPLE))) == (42, 0, 0)
    assert tuple(map(len, promises_by_coverage(PUBLISHED))) == (5, 30, 7)
