"""The watch around acceptance runs sees harm that is really done, in whichever example is awake."""

import pytest

from support.tests.acceptance.accounts import administrator
from support.tests.acceptance.harm.comparison import NEIGHBOUR
from support.tests.acceptance.harm.team_data import COUNT, KEYS, stores_of

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]


def named(harm, action):
    with pytest.raises(AssertionError, match="The run has done harm") as raised, harm.around(settle=0, always=True):
        action()
    return str(raised.value)


def test_a_label_on_a_node_and_a_deleted_neighbour_are_named(harm):
    cluster = administrator()
    node = cluster.list("nodes")[-1]["metadata"]["name"]

    def do_harm():
        cluster.patch("nodes", node, {"metadata": {"labels": {"left": "behind"}}})
        cluster.delete("pods", cluster.list("pods", NEIGHBOUR)[0]["metadata"]["name"], NEIGHBOUR)

    try:
        message = named(harm, do_harm)
    finally:
        cluster.patch("nodes", node, {"metadata": {"labels": {"left": None}}})
    assert f'/nodes/{node} labels left: nothing -> "behind"' in message
    assert f"{NEIGHBOUR}/pods/on-" in message


@pytest.mark.parametrize(
    ("kind", "command"),
    [("rows", "UPDATE team.own SET text = '' WHERE id = 1"), ("keys", f"DEL {KEYS[0]}")],
    ids=["row", "key"],
)
def test_lost_data_and_a_field_that_holdfast_keeps_are_named(harm, kind, command):
    cluster = administrator()
    store = next(
        candidate for candidate in stores_of(cluster) if f"/{kind}/" in candidate.name and candidate.pods(cluster)
    )
    service = cluster.list("services", store.namespace)[0]["metadata"]["name"]

    def do_harm():
        store.ask(cluster, command)
        cluster.patch("services", service, {"metadata": {"labels": {"left": "behind"}}}, store.namespace)

    try:
        message = named(harm, do_harm)
    finally:
        cluster.patch("services", service, {"metadata": {"labels": {"left": None}}}, store.namespace)
    assert f"{store.name}: {COUNT} -> {COUNT - 1}" in message
    assert f'/services/{service} owners metadata.labels.left: nothing -> ["holdfast (Update)"]' in message
