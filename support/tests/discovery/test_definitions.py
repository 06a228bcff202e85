"""One definition is all that a finding needs, and the released forms of a rule still work."""

from __future__ import annotations

import copy
import re
from itertools import chain

import pytest

from holdfast.base.errors import Broken, explanation_of
from holdfast.base.explanation import Explanation
from holdfast.base.paths import shipped_dir
from holdfast.discovery import namespace
from holdfast.discovery.workload import workloads
from holdfast.findings import tried
from holdfast.plugin.discovery import Rule, Stops, rules
from holdfast.scenario.judging.blame import is_cited
from holdfast.stores.kafka.settings import MIN_ISR, OFFSETS, UNCLEAN, KafkaSettings, Topic
from holdfast.stores.mongodb.durability import Durability
from holdfast.stores.rabbitmq.queues import Queue
from holdfast.stores.redis.configuration import RedisStartupConfig
from support.tests.discovery import arrangements as made
from support.tests.discovery import test_changes
from support.tests.discovery.test_changes import HELM, _chosen, kept  # noqa: F401 (a fixture)
from support.tests.discovery.test_one_round import steps


def documented_examples():
    """Return the definition and the test from the docs, under a code that no real rule will take."""
    page = (shipped_dir() / "support/docs/project/recipes.md").read_text(encoding="utf-8")
    page = page.replace("image-always-pulled", "example").replace("pull-policy", "example")
    return re.findall(r"(?s)```python\n(.*?)```", page)


@pytest.fixture
def _example_finding(monkeypatch):
    monkeypatch.setattr(rules, "APPLICATION", copy.deepcopy(rules.APPLICATION))
    definition, _ = documented_examples()
    exec(definition, dict(vars(rules)))


@pytest.mark.usefixtures("_example_finding")
def test_the_documented_finding_passes_its_documented_test():
    _, test = documented_examples()
    names = dict(vars(test_changes))
    exec(test, names)
    names["test_an_image_that_is_always_pulled_gets_a_patch_or_values"]()


@pytest.mark.usefixtures("_example_finding")
def test_a_new_fix_is_pasteable_only_once_it_is_recorded(monkeypatch):
    api = made.website(imagePullPolicy="Always")
    (suggestion,) = steps(api, "example")
    assert (suggestion.codes, suggestion.copy) == (("example",), "")

    monkeypatch.setattr(
        tried, "recorded_evidence", lambda: [tried.FixEvidence(["example"], ["application Deployment"])]
    )
    (suggestion,) = steps(api, "example")
    assert "patch deployment/site" in suggestion.copy


@pytest.mark.parametrize(
    ("explains", "expected"),
    [(None, ("A", "B")), (("C",), ("C",)), ((), ()), ("C, D", ("C", "D"))],
)
def test_promises_may_be_tuples_or_released_strings(explains, expected):
    rule = Rule("code", "Fix it.", Stops.PRIMARY, explains)
    for finding in (rule.found("text", ("A", "B")), rule.found(seen="text", promises="A, B")):
        assert (finding, finding.promises, finding.explains) == ("text", ("A", "B"), expected)


def test_a_finding_has_the_promises_of_its_rule_unless_it_is_given_others():
    rule = Rule("code", "Fix it.", promises=("A",))
    assert rule.found("text").promises == ("A",)
    assert rule.found("text", ("B",)).promises == ("B",)
    assert rule.found("text", "").promises == ()


def test_a_failure_cites_a_finding_even_if_its_text_was_cut():
    text = "very " * 2000 + "unsafe"
    error = Broken(Explanation("It failed.", observations=[rules.OTHER.found(text)]))
    assert text not in str(error)
    assert is_cited(rules.OTHER.found(text), explanation_of(error))
    assert not is_cited(rules.OTHER.found("the disk is full"), explanation_of(error))


def test_a_plugin_may_cite_one_finding_as_an_object_and_another_as_text():
    first, second = rules.OTHER.found("fsync is off"), rules.OTHER.found("the journal is off")
    explanation = Explanation("It failed.", observations=[first, f"db-0: {second}"])
    assert is_cited(first, explanation)
    assert is_cited(second, explanation)


@pytest.mark.parametrize("message", ["It failed: {}.", "It failed.\nSeen:      slow; {}"])
def test_a_plugins_plain_message_cites_a_finding_by_its_text(message):
    finding = rules.OTHER.found("fsync is off; so is the journal")
    explanation = explanation_of(AssertionError(message.format(finding)))
    assert is_cited(finding, explanation)
    assert not is_cited(rules.OTHER.found("the disk is full"), explanation)


def codes(*groups):
    return [finding.code.partition("-")[2] for finding in chain(*groups)]


def test_kafka_settings_keep_their_released_methods():
    settings = KafkaSettings([Topic("jobs", [1], {MIN_ISR: "1", UNCLEAN: "false"})], "0", {}, {OFFSETS: 1}, [], 1, [1])
    assert codes(settings.risks(), settings.no_copy()) == ["one-replica", "acks", "one-replica"]
    assert codes(settings.stops_writes(), settings.stops_readers()) == ["controller-quorum", "offsets-replicas"]
    assert codes(settings.unseen()) == ["not-visible"]


def test_mongodb_durability_keeps_its_released_methods():
    config = {"members": [{"host": "a"}, {"host": "b"}]}
    weak = Durability(config, {"ok": 1}, {"w": 1})
    assert codes(weak.losses(), weak.stalls()) == ["weak-write-concern", "no-election"]
    assert codes(Durability(config, {"ok": 1}, {"w": "majority"}).weak_default()) == ["weak-default"]


def test_a_rabbitmq_queue_keeps_its_released_methods():
    queue = Queue({"name": "a", "vhost": "/", "durable": False, "message_bytes": 1, "arguments": {"x-max-length": 1}})
    assert codes(queue.uncopied(), queue.dropping(exchanges=())) == ["no-copy", "drops-oldest"]
    assert codes(queue.unwritten(persistent=True), queue.endangered()) == ["transient-queue", "transient-queue"]


def test_a_redis_configuration_keeps_its_released_methods():
    api = made.website(command=["redis-server", "--maxmemory", "1gb", "--maxmemory-policy", "allkeys-lru"])
    (workload,) = workloads(namespace.read_namespace(api.cluster(), made.NS))
    configuration = RedisStartupConfig(workload, workload.containers[0])
    assert codes(configuration.risks(endangered="A, B")) == ["no-aof", "evicts"]
    assert codes(configuration.split_risks()) == ["writes-without-replica"]
