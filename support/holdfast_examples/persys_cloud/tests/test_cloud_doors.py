"""The cloud's scenarios against its real processes, with the example's doors shut."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from real_cloud import Cloud, certify

from holdfast.base.errors import Refusal, Skipped
from holdfast.profiles import load_profile
from holdfast_examples.common.tests.near_system import PASSED, Json, NearSystem
from holdfast_examples.common.tests.near_system import shipped_steps as shipped_steps
from holdfast_examples.common.tests.shut_doors import promises_by_reach, published, scenarios, shut_for
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.installation import PersysCloud
from holdfast_examples.persys_cloud.binding.operating import leading, order_flow
from holdfast_examples.persys_cloud.binding.workloads import kinds
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1]
EXAMPLE, PUBLISHED = load_profile("persys-cloud"), published("persys-cloud")
# Not those of PC-101: they need Kubernetes' own objects, or the DNS server.
HARMLESS = [
    pytest.param(one, tags, id=one.name)
    for one, tags in scenarios("persys-cloud")
    if not tags & {"disruptive", "PC-101"}
]


@pytest.fixture(scope="module")
@marks_tests("servers")
def near() -> Iterator[NearSystem]:
    with tempfile.TemporaryDirectory(prefix="cloud-") as folder, ExitStack() as ending:
        cloud = Cloud(Path(folder), ending)
        scheduler = cloud.schedulers[0].settings
        ports = {"api-gateway:8551": cloud.door, "prow-scheduler:8085": int(scheduler["SECURE_PORT"])}
        secrets = {"persys-ca/ca.crt": (cloud.authority / "tls.crt").read_text()}
        for secret, name in {
            "customer": "customer",
            "operator": "persys-operator",
            "expired": "a",
            "server-only": "b",
        }.items():
            own = certify(Path(folder), name, cloud.authority)
            secrets |= {f"{secret}-tls/{file}": (own / file).read_text() for file in ("tls.crt", "tls.key")}
        yield NearSystem(ports, {}, secrets)


def as_published(question: Json, answer: Json) -> Json:
    """Fails the test at anything but the lists of servers and workloads."""
    if question["method"] != "GET" or not question["url"].endswith(("/nodes", "/workloads")):
        pytest.fail(f"{question['method']} {question['url']} was asked")
    return answer


@pytest.mark.parametrize(("scenario", "tags"), HARMLESS)
def test_it_passes_or_is_skipped_for_a_door_of_its_tags(near: NearSystem, scenario: Any, tags: set[str]) -> None:
    reasons = set(map(PUBLISHED.lacking, shut_for(PUBLISHED, tags)))
    assert near.play(scenario, PUBLISHED, as_published) in (reasons or {PASSED})


def test_the_check_after_each_scenario_uses_no_shut_door(near: NearSystem) -> None:
    assert near.begin(PUBLISHED, as_published).installation.unserved() == []


@pytest.mark.parametrize(
    ("door", "use"),
    [
        ("workload_routes", lambda cloud: cloud.ask(cloud.gateway.to("DELETE", "/workloads/hf-1"))),
        ("stop_and_start", lambda cloud: cloud.ask(cloud.gateway.to("PUT", "/workloads/hf-1/desired-state"))),
        ("output", lambda cloud: cloud.ask(cloud.gateway.to("GET", "/workloads/hf-1/logs?tail=1"))),
        ("repair_statistics", lambda cloud: cloud.shown("/reconciliation/stats", "stats")),
        ("answer_fields", lambda cloud: cloud.reason("it contains a mistake")),
        ("answer_fields", order_flow.DOING["ordering workloads"]),
        ("leader", leading.leader),
        ("repositories", kinds.repository),
        ("cloud_telemetry", lambda cloud: cloud.lines("scheduler")),
    ],
)
def test_each_door_skips_by_itself(near: NearSystem, door: str, use: Callable[[PersysCloud], object]) -> None:
    one_shut = EXAMPLE.model_copy(update={"own": EXAMPLE.own | {door: False}})
    with pytest.raises(Skipped, match=rf"\(profile key own\.{door}\)"):
        use(cloud_of(near.begin(one_shut, as_published)))


def test_an_open_door_without_its_key_is_a_mistake_of_the_profile(tmp_path: Path) -> None:
    text = (HOME / "profiles" / "published.yaml").read_text().replace("repositories: false", "repositories: true")
    (file := tmp_path / "profile.yaml").write_text(text)
    with pytest.raises(Refusal, match="`repositories` is true, which needs `github`"):
        load_profile(str(file))


def test_so_many_promises_need_what_only_the_example_has() -> None:
    assert tuple(map(len, promises_by_reach(EXAMPLE))) == (42, 0, 0)
    assert tuple(map(len, promises_by_reach(PUBLISHED))) == (0, 2, 40)
