"""What one team's installation does to an observer or a janitor that others use, or have used."""

from __future__ import annotations

import pytest

from holdfast.faults import janitor
from holdfast.observer.install import NAMESPACE
from holdfast.observer.instances import users_of
from holdfast.observer.observer import ObserverError
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.nodes_fake import FULL, READY, Nodes
from support.tests.observer.test_installation import GOOD, NEVER, OTHER, install, team


@pytest.fixture
def api() -> Nodes:
    return Nodes(8)


def test_another_teams_agent_on_a_node_that_is_off_is_kept_with_its_records(api: Nodes) -> None:
    observer = install(api, team(api, "shop", "n004"))
    install(api, team(api, "blog", "n005"))
    before = api.agents()
    api.node("n005", status={})
    api.all("pods")[before["n005"]]["status"] = {}
    with pytest.raises(ObserverError, match="ready on n005"):
        observer.ask_dns("localhost", node="n005")
    assert api.agents() == before


def test_an_agent_that_another_run_has_asked_for_meanwhile_is_kept(api: Nodes) -> None:
    other, shop, looks = install(api, team(api, "blog", "n005")), team(api, "shop", "n004"), []
    api.status_of = lambda _, node: FULL if node == "n004" else READY

    def meanwhile(method: str, path: str) -> None:
        if path.endswith(f"/{NAMESPACE}/pods") and "n004" in api.agents() and not looks:
            looks.append(method)
            other.ask_dns("localhost", node="n007")

    api.before = meanwhile
    install(api, shop)
    assert sorted(api.agents()) == ["n000", "n001", "n005", "n007"]


def test_deleted_namespaces_release_their_nodes_and_versions(api: Nodes) -> None:
    for number, image in enumerate([GOOD, OTHER, OTHER], 4):
        install(api, last := team(api, f"preview-{number}", f"n00{number}"), image)
        if number < 6:
            api.cluster().delete("namespaces", f"preview-{number}")
    assert [[*users_of(daemon_set)] for daemon_set in api.all("daemonsets").values()] == [["preview-6"]]
    install(api, last, OTHER)
    assert sorted(api.agents()) == ["n000", "n001", "n006"]


def test_a_janitor_goes_when_its_last_two_teams_upgrade_at_once(api: Nodes) -> None:
    for name in ("shop", "blog"):
        team(api, name)
        first = janitor.ensure(api.cluster(), ObserverSection(image=GOOD), name, NEVER)

    def overtake(method: str, path: str) -> None:
        if method == "PATCH" and path.endswith(f"/deployments/{first}"):
            api.before = lambda *_: None
            del api.all("deployments")[first]["metadata"]["annotations"]["users.holdfast.dev/blog"]

    api.before = overtake
    second = janitor.ensure(api.cluster(), ObserverSection(image=OTHER), "shop", NEVER)
    assert [*api.all("deployments")] == [second]


def test_a_run_goes_on_when_an_autoscaler_has_replaced_all_nodes_of_its_agents(api: Nodes) -> None:
    observer = install(api, team(api, "shop", "n004"))
    for node, pod in api.agents().items():
        api.drop("nodes", node, None)
        api.drop("pods", pod, NAMESPACE)
    api.status_of = lambda _, node: READY if node in api.all("nodes", None) else None
    observer.ask_dns("localhost")
    assert observer.nodes() == ["n002", "n003"]
