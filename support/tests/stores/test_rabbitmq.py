"""How the RabbitMQ store interprets the management API's responses, without a server."""

import json
import subprocess
from types import SimpleNamespace

import pytest
import yaml
from pydantic import ValidationError

from holdfast.base.errors import AccessDenied, Refusal, Unknown
from holdfast.base.waiting import Deadline
from holdfast.kube.execution import ExecResult
from holdfast.stores.rabbitmq import store as rabbitmq_store
from holdfast.stores.rabbitmq.queues import Queue, unsuitable_policy_settings
from holdfast.stores.rabbitmq.section import RabbitMqSection
from support.tests.explained import raises_explained
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import STORES_NAMESPACE, FakeStoreCluster
from support.tests.stores.test_one_database import build_world

NODES = ["rabbit@a", "rabbit@b", "rabbit@c"]
ENTRY = {"statefulset": "mq", "service": "mq", "user": "holdfast", "password": "passwords/right"}


def queue(kind="quorum", members=3, policy=None, arguments=None, **fields):
    copies = {"members": NODES[:members], "online": NODES[:members], "leader": NODES[0]} if kind == "quorum" else {}
    settings = {"arguments": arguments or {}, "effective_policy_definition": policy or {}}
    return {"name": "orders", "type": kind, "durable": True, "node": NODES[0], **copies, **settings, **fields}


def raft(*states):
    usual = {"Raft State": "follower", "Membership": "voter", "Term": 4, "Commit Index": 5000}
    return [{**usual, "Node Name": node, **state} for node, state in zip(NODES, states, strict=True)]


LEADER = {"Raft State": "leader"}
PAUSES = "cluster_partition_handling = pause_minority"


@pytest.fixture
def api():
    """Fake API responses by the last segment of the path. A callable receives the number of the queried pod."""
    return {
        "nodes": [{"name": node, "running": True, "db_dir": "/data/mq"} for node in NODES],
        "overview": lambda pod: {"node": NODES[pod]},
        "%2F": [queue()],
        "queues": [],
        "node-is-mirror-sync-critical": 406,
        "exchanges": [{"name": ""}],
        "status": raft(LEADER, {}, {}),
        "feature-flags": [{"name": "khepri_db", "state": "disabled"}],
    }


@pytest.fixture
def make_store(api, tmp_path):
    def answer(request):
        url = request["url"].partition("?")[0]
        body = api.get(url.split("/")[-2 if "policies" in url or "exchanges" in url else -1])
        if callable(body):
            body = body(int(url.split(":")[1][-1]))
        if f":15672{api.get('prefix', '')}/api/" not in url:
            body = None
        status = 404 if body is None else 200
        if isinstance(body, int):
            status = body
        return {"status": status, "text": json.dumps(body), "error": ""}

    def store(pods=3, **keys):
        cluster = FakeStoreCluster()
        cluster.add_statefulset("mq", [f"192.0.2.{number}" for number in range(pods)], {})
        entry = {**ENTRY, "replicas": pods, **keys}
        profile = {"promises": ["queue"], "cluster": {"namespace": STORES_NAMESPACE}, "rabbitmq": {"orders": entry}}
        observer = SimpleNamespace(ask_several=lambda questions, *_: [*map(answer, questions)])
        return build_world(cluster, observer, written(tmp_path, yaml.safe_dump(profile))).installation.store("queue")

    return store


@pytest.mark.parametrize(
    ("fields", "codes"),
    [
        (queue(), []),
        (queue(members=2), ["two-members"]),
        (queue(members=1), ["one-member"]),
        (queue("classic"), ["no-copy"]),
        (queue("classic", policy={"ha-mode": "all"}), ["no-copy"]),
        (queue("classic", durable=False), ["no-copy", "transient-queue"]),
        (queue(arguments={"x-max-length": 0}), ["drops-oldest"]),
        (queue(policy={"max-length-bytes": 9, "overflow": "reject-publish"}), []),
        (queue(policy={"max-length": 9, "dead-letter-exchange": ""}), []),
        (
            queue(arguments={"x-max-length": 9, "x-overflow": "reject-publish"}, policy={"overflow": "drop-head"}),
            ["drops-oldest"],
        ),
        (queue(policy={"message-ttl": 60000}), ["messages-expire"]),
        (queue(policy={"max-length": 9, "dead-letter-exchange": "missing"}), ["drops-oldest"]),
        (queue(policy={"max-length": 9, "overflow": "reject-publish-dlx"}), ["drops-oldest"]),
        (queue("classic", policy={"max-length": 9, "overflow": "reject-publish-dlx"}), ["no-copy"]),
        (queue(policy={"expires": 60000, "dead-letter-exchange": ""}), ["queue-expires"]),
        (queue(policy={"expires": 86_400_000}), []),
        (queue(state="live"), []),
    ],
)
def test_each_unsafe_setting_is_a_finding_and_leaves_the_queue_settled(api, make_store, fields, codes):
    api["%2F"], api["status"] = [fields], None
    store = make_store(persistent=True)
    assert [finding.rule.code for finding in [*store.risks(Deadline(1)), *store.other_risks()]] == [
        f"rabbitmq-{code}" for code in codes
    ]
    assert store.unsettled(Deadline(1)) == []


def test_a_missing_effective_policy_is_derived_from_the_policy_lists(api, make_store):
    def policy(pattern, priority, definition, to="all"):
        return {"pattern": pattern, "priority": priority, "definition": definition, "apply-to": to}

    del api["%2F"][0]["effective_policy_definition"]
    api["policies"] = [policy("^ord", 1, {"max-length": 9}), policy(".*", 0, {"overflow": "reject-publish"})]
    api["policies"] += [policy("^mails", 5, {}), policy(".*", 5, {}, "exchanges"), policy(".*", 5, {"ha-mode": "all"})]
    api["operator-policies"] = [policy(".*", 0, {"max-length": 7})]
    assert [*map(str, make_store().risks(Deadline(1)))] == ["orders drops its oldest messages beyond max-length 7"]


def test_an_auto_delete_queue_in_the_profile_is_a_finding(api, make_store):
    api["orders"], api["nodes"] = queue("classic", auto_delete=True), api["nodes"][:1]
    (finding,) = make_store(1, queues=["orders"], persistent=True).risks(Deadline(1))
    assert finding.rule.code == "rabbitmq-queue-expires"


@pytest.mark.parametrize("check", ["quorum", "mirror-sync"])
def test_a_critical_node_with_a_pre_stop_hook_is_not_evicted(api, make_store, check):
    store = make_store()
    spec = store.system.cluster.objects["pods", STORES_NAMESPACE, "mq-0"]["spec"]
    spec["terminationGracePeriodSeconds"], spec["containers"][0]["lifecycle"] = 604800, {"preStop": {}}
    store.demand_evictable(store.pods())
    api[f"node-is-{check}-critical"] = 503
    with pytest.raises(Refusal, match="mq-0 was not evicted"):
        store.demand_evictable(store.pods())


def test_feature_flags_that_only_an_administrator_sees_mean_no_khepri(api, make_store):
    api["feature-flags"] = 401
    assert [*map(str, make_store().split_risks())] == ["cluster_partition_handling cannot be read in mq-0"]


def test_without_statistics_an_alarm_in_effect_stops_the_senders(api, make_store):
    assert make_store().space_shortages() == []
    api["alarms"] = 503
    with pytest.raises(Refusal, match="alarm may be active"):
        make_store().write()


@pytest.mark.parametrize("late", [1, 2])
@pytest.mark.parametrize(("folder", "findings"), [("/data/mq", 0), ("/elsewhere", 1)])
def test_a_node_that_has_just_started_is_judged_by_its_first_statistics(
    make_store, monkeypatch, late, folder, findings
):
    store, answers = make_store(), iter([[]] * late)
    monkeypatch.setattr(store, "data_folders", lambda _: next(answers, [folder]))
    assert len(store.risks(Deadline(1))) == findings


def test_without_statistics_the_data_folder_comes_from_mounts_or_variables(api, make_store, monkeypatch):
    monkeypatch.setattr(rabbitmq_store, "_FIRST_STATISTICS_S", 0)
    api["nodes"], store = [{"name": node, "running": True} for node in NODES], make_store()
    servers = [
        store.system.cluster.objects["pods", STORES_NAMESPACE, pod.name]["spec"]["containers"][0]
        for pod in store.pods()
    ]
    with raises_explained(Unknown, headline="mq-0 does not report its data directory"):
        store.risks(Deadline(1))
    for server in servers:
        server["volumeMounts"] = [{"name": "data", "mountPath": "/var/lib/rabbitmq"}]
    assert store.risks(Deadline(1)) == []
    for server in servers:
        server["env"] = [{"name": "RABBITMQ_MNESIA_BASE", "value": "/elsewhere"}]
    assert "not on a persistent volume" in str(store.risks(Deadline(1))[0])


def test_an_api_with_a_path_prefix_needs_management_path(api, make_store):
    api["prefix"] = "/rabbit"
    with raises_explained(AccessDenied, remedy="management_path"):
        make_store().unsettled(Deadline(1))
    assert make_store(management_path="/rabbit").unsettled(Deadline(1)) == []


def test_a_single_server_is_safe_only_once_its_messages_are_known_to_be_persistent(api, make_store):
    api["%2F"], api["nodes"] = [queue("classic")], api["nodes"][:1]
    assert make_store(1, persistent=True).risks(Deadline(1)) == []
    assert "not written to disk" in make_store(1, persistent=False).risks(Deadline(1))[0].text
    with raises_explained(Unknown, remedy="`persistent: true` or `false`"):
        make_store(1).risks(Deadline(1))


@pytest.mark.parametrize(
    ("states", "expected"),
    [
        ((LEADER, {"Commit Index": 10}, {}), "its member on mq-1 is not up to date"),
        ((LEADER, {}, {"Raft State": "noproc", "Term": ""}), "its member on mq-2 is not up to date (noproc"),
        ((LEADER, {"Membership": "promotable"}, {}), "promotable"),
        (({}, {}, {}), "led by no member"),
        ((LEADER, LEADER, {}), "led by mq-0, mq-1"),
    ],
)
def test_a_member_that_cannot_take_over_is_named(api, make_store, states, expected):
    api["status"] = raft(*states)
    (message,) = make_store().unsettled(Deadline(1))
    assert expected in message


def test_servers_that_each_formed_a_cluster_of_their_own_are_named(api, make_store):
    api["nodes"] = lambda pod: [{"name": NODES[pod], "running": True}]
    assert "orders: mq-0 is not connected to mq-1, mq-2" in make_store().unsettled(Deadline(1))


@pytest.mark.process
@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"rabbitmq.conf": "default_pass = secret\ncluster_partition_handling = pause_minority"}, ""),
        ({"advanced.config": "[{rabbit, [\n  {cluster_partition_handling, {pause_if_all_down, [a], ignore}}]}]."}, ""),
        ({"rabbitmq.conf": PAUSES, "conf.d/90.conf": "cluster_partition_handling=autoheal"}, "is autoheal"),
        ({"rabbitmq.conf": f"# {PAUSES}"}, "is ignore"),
        ({"rabbitmq.conf": None}, "cannot be read"),
    ],
)
def test_partition_handling_matters_only_without_khepri(api, make_store, tmp_path, files, message):
    def run(_, command):
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert "secret" not in done.stdout
        return ExecResult(done.stdout, done.stderr, done.returncode)

    (tmp_path / "conf.d").mkdir()
    for name in filter(files.get, files):
        (tmp_path / name).write_text(files[name])
    api["nodes"][0]["config_files"] = [str(tmp_path / name) for name in files]
    store = make_store()
    store.system.cluster.answer = run
    assert [message in str(risk) for risk in store.split_risks()] == ([True] if message else [])
    api["feature-flags"][0]["state"] = "enabled"
    assert not store.split_risks()


def test_the_test_queue_copies_storage_settings_but_no_limits_or_dead_lettering():
    arguments = {"x-max-length": 5, "x-message-ttl": 1, "x-dead-letter-exchange": "theirs", "x-max-priority": 3}
    copy = Queue(queue("classic", policy={"queue-version": 2}, arguments=arguments)).arguments_for_test_queue(
        "holdfast.a"
    )
    assert copy == {
        "x-queue-type": "classic",
        "x-max-priority": 3,
        "x-expires": 3_600_000,
        "x-dead-letter-exchange": "",
        "x-dead-letter-routing-key": "holdfast.a.nowhere",
    }


def test_only_low_limits_and_federation_make_a_policy_unsuitable():
    assert (
        unsuitable_policy_settings({"max-length": 10**6, "delivery-limit": -1, "dead-letter-exchange": "theirs"}) == []
    )
    assert unsuitable_policy_settings({"max-length": 1000, "federation-upstream-set": "all"}) == [
        "max-length 1000",
        "federation-upstream-set",
    ]


@pytest.mark.parametrize(
    ("keys", "remedy"),
    [
        ({"user": ""}, "one of `user` and `user_from`"),
        ({"service": ""}, "set `service`"),
        ({"queues": [""]}, "of a queue"),
    ],
)
def test_an_incomplete_entry_is_refused(keys, remedy):
    with pytest.raises(ValidationError, match=remedy):
        RabbitMqSection.model_validate(ENTRY | keys)


@pytest.mark.parametrize(("key", "value"), [("queue-version", 1), ("queue-mode", "lazy")])
def test_the_test_queue_has_no_storage_setting_that_newer_servers_reject(key, value):
    for original in (queue("classic", policy={key: value}), queue("classic", arguments={f"x-{key}": value})):
        assert f"x-{key}" not in Queue(original).arguments_for_test_queue("holdfast.a")


def test_a_server_that_rejects_the_quorum_status_path_still_has_a_leader(api, make_store):
    api["status"] = 400  # as RabbitMQ 3.10 does
    assert make_store().unsettled(Deadline(1)) == []


def test_any_other_rejected_request_is_named_with_its_path(api, make_store):
    api["%2F"] = 400
    assert "GET /api/queues/%2F?disable_stats=true returned 400" in make_store().unsettled(Deadline(1))[0]
