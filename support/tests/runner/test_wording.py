"""Steps in people's own words: what they mean, what is rejected, and what is suggested."""

from __future__ import annotations

import json
import os
import re
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest import mock

import behave
import pytest
from behave.model import Step
from behave.parser import parse_feature

from holdfast.base.errors import ExitCode
from holdfast.base.feature_files import features_of, read
from holdfast.base.paths import shipped_dir
from holdfast.language import vocabulary
from holdfast.language.own_steps import meaning_of, readings_of, registry
from holdfast.language.wording.notation import PHRASE_NAME
from holdfast.language.wording.sentences import BUILT_IN_PHRASES
from holdfast.language.wording.table import read_table
from holdfast.language.wording.translator import Translator
from holdfast.profiles import Profile
from holdfast.profiles.overrides import ChangedLimit
from holdfast.runner.agreed_limits import apply_limits
from holdfast.runner.inapplicable_steps import find_inapplicable_steps
from holdfast.runner.reading.mistakes import steps_in_descriptions, steps_without_scenario
from holdfast.runner.step_examples import example_steps
from holdfast.runner.suggestions import Suggester
from support.tests import forked

LOAD_PROFILES = vocabulary.load_valid_profiles  # which `steps_for` replaces
DATABASE = {
    "statefulset": "db",
    "service": "db",
    "replicas": 3,
    "patroni": {},
    "account": {"secret": "db/password", "user": "shop", "database": "shop"},
}
PROFILE: dict[str, Any] = {
    "promises": ["web", "postgres"],
    "cluster": {"namespace": "shop"},
    "observer": {"image": "localhost/holdfast/observer:1"},
    "workloads": {"checkout": {"deployment": "checkout", "replicas": 2, "port": 8080}},
    "postgres": {"orders": DATABASE},
    "web": {"market": {"url": "https://shop.example.org", "workloads": ["checkout"], "uses": ["orders"]}},
}

MEANINGS = """
Given users are browsing the website => customers are looking at pages
Given the app is receiving traffic => customers are using the website
Given we keep writing to Postgres => data is being saved in the database all the time
When the primary crashes => the primary database crashes
When a checkout pod is OOM killed => a pod of the checkout runs out of memory
When a checkout pod runs out of CPU for 30s => a pod of the checkout is starved of CPU for 30 seconds
When The database's master has been killed. => the primary database is killed without warning
When we kill the leader of "orders" => the primary database is killed without warning
When the Postgres primary pod gets deleted => the primary database is shut down
When the leading database hangs for 30 seconds => the primary database hangs for 30 seconds
When we pause the db leader for up to a minute => the primary database hangs for up to 1 minute
When a standby is restarted => a replica of the database is restarted
When one checkout pod is killed => a pod of the checkout is killed without warning
When one of the site's pods freezes for 10s => a pod of the website hangs for 10 seconds
When a replica of the market is deleted => a pod of the website is shut down
When all checkout pods crash at once => every pod of the checkout crashes
When all checkout pods are deleted at once => every pod of the checkout is shut down
When a checkout pod can't reach orders for 9s => a pod of the checkout is cut off from the database for 9 seconds
When the primary runs out of disk space for 9s => the disk of the primary database is full for 9 seconds
When a rolling restart of the site is performed => a new version of the website is deployed
When we deploy a new version => a new version is deployed
When I roll out a new version of checkout => a new version of the checkout is deployed
When the node of the primary is drained => the node of the primary database is drained
When we drain a node running a checkout pod => a node with a pod of the website is drained
When we trigger a switchover => the primary database hands over to a replica
When DNS is down for ten seconds => DNS does not respond for 10 seconds
Then the site should be back in under a minute => customers are served again within 1 minute
Then checkout recovers within 30s => customers are served again within 30 seconds
Then Postgres is healthy again in 2 min => the database is healthy again within 2 minutes
Then the db fails over within 30 seconds => a new primary database is elected within 30 seconds
Then within 30s, the site responds again => customers are served again within 30 seconds
Then a replica is promoted => a new primary database is elected
Then we don't lose any confirmed writes => no data is lost
Then visitors shouldn't see any errors => no requests fail
Then fewer than 1% of requests failed => the error rate stays below 1 %
Then the error rate does not exceed 1% => at most 1 % of requests fail
Then at least 99.9% of the requests succeed => at most 0.1 % of requests fail
Then availability stays above 99% => the error rate stays below 1 %
Then downtime is under 10s => the downtime is less than 10 seconds
Then the site is down for no more than 5s => the downtime is at most 5 seconds
Then the p99 latency stays below 500ms => 99 % of the served customers waited at most 500 milliseconds
Given the team is reading the market => customers are looking at pages
Given visitors keep opening the site => customers are looking at pages
When one of the two checkout pods crashes => a pod of the checkout crashes
When both pods of the site crash => every pod of the website crashes
Then no one ever gets an error page => no requests fail
Then the market recovers on its own within 2 minutes => customers are served again within 2 minutes
Then every committed record is still there afterwards => no data is lost
Then the checkout pods have not been restarted => no pod of the checkout has restarted
Given the market is up and running => the website is healthy
Given checkout has at least two replicas => the checkout has at least 2 ready pods
Then checkout is back to 2 replicas within 3 minutes => the checkout has 2 ready pods within 3 minutes
When I open "/Issues?id=1" => a customer opens the page "/Issues?id=1"
When I send a GET request to /API/5s. => a customer opens the page "/API/5s"
When Alice visits the home page => the alice opens the page "/"
Then the site is up and running => the website is healthy
Then I get a 200 response => the response status is 200
Then it loads in less than 3 seconds => the page loads within 3 seconds
Then the page still mentions "Is <it> on / off?" => the page contains "Is <it> on / off?"
Then I shouldn't see "Error" => the page does not contain "Error"
"""

UNDEFINED = """
Given the database has 2 replicas
Then the database is still healthy
When she visits "/account"
Given nobody is browsing the site
Given no users are browsing the site
Given users are not browsing the site
Given fifty users are browsing the site
Given users are browsing slowly
Given users are reading nothing
Given users are reading and posting
Given users are reading from Postgres
Given users are opening accounts
Given users are placing orders
Given users are viewing the basket
Given users are viewing the home page
Given the team is reading open issues on the site
Given admins are using the website
Given clients keep reading
Then the wiki stays up
When the master node is drained
When the primary node crashes
When a web node is isolated for 30 seconds
When a node of the website is isolated for 30 seconds
Given consumers are reading events
Given a customer views the cart
When one of the three checkout pods crashes
When a pod of the store crashes
Then somebody gets an error page
Then nobody can use the site within 5 seconds
Then it is back within 5 seconds
When the primary does not crash
When the primary crashes twice
When the old primary is killed
When the replicas are killed
When the "primary" crashes
When the MySQL primary crashes
When one check pod is killed
When the database is deleted
When we delete the whole application
Then 95% of requests take less than 1s
Then no request takes longer than 2 seconds
Then requests fail
Then data is lost
Then not all requests succeed
Then the error rate stays above 1%
Then the website isn't back within 30 seconds
Then the website is back within twenty five seconds
Then the website is back within 1,5 seconds
Then the website is back within a minute and a half
Then the website responds within 2 seconds
Then the replica answers within 5 seconds
"""

AMBIGUOUS = """
When the primary goes down
When a checkout pod fails
When the primary is down for 10 seconds
When the database fails over
When the website is restarted
When the node of the primary dies
When the database primary node is isolated for 30 seconds
When the primary host is cut off from the network for 30 seconds
"""

FIRST_SUGGESTIONS = """
When the main database server goes down => the primary database crashes
When the primray crashs => the primary database crashes
When the primary hangs => the primary database hangs for 30 seconds
When the master node is drained => the node of the primary database is drained
When both replicas of the database crash => every replica of the database crashes
When a node goes down => the node of the primary database loses its power
Then the database downtime is under 9s => the database accepts writes again within 9 seconds
When a node is drained => a node with a pod of the website is drained
When we deploy a bad version => a version with a program that cannot be downloaded is deployed
Then everything is healthy => the whole system is healthy
Then the website recovers => customers are served again within 30 seconds
Then the certificate is valid for at least 14 days => browsers trust the website for at least 14 days
"""

WITHOUT_EQUIVALENT = """
Given 50 people are using the site
Given users are placing orders
When two checkout pods are killed
When two database pods are killed
When the primary crashes twice
When the primary is OOM killed
When the database is deleted
When PgBouncer is restarted
Then the error rate of the basket stays below 2.5%
Then the checkout has 2 ready pods for 30 seconds
Then the database is still healthy
Then users can still pay
Then no connections are lost
Then requests fail
"""


@contextmanager
def steps_for(**sections: Any) -> Iterator[None]:
    """Load the steps for the profile above, with these sections replaced."""
    profile = Profile.model_validate(PROFILE | sections)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(vocabulary, "load_valid_profiles", lambda _: {"ours": profile})
        with vocabulary.temporary_scope(vocabulary.scope_of([])):
            yield


@pytest.fixture(scope="module", autouse=True)
def _steps() -> Iterator[None]:
    with steps_for():
        yield


def step(line: str, file: str = "/shop/features/my.feature") -> Step:
    keyword, text = line.split(" ", 1)
    return Step(file, 1, keyword, keyword.lower(), text)


def meanings(line: str) -> list[str]:
    return [reading.text for reading in readings_of(step(line))]


def rows(table: str) -> list[list[str]]:
    return [line.split(" => ") for line in table.strip().splitlines()]


def of_team(*_: object, **__: object) -> None:
    """Stands for a team's step."""


@pytest.mark.parametrize(("line", "meaning"), rows(MEANINGS))
def test_a_step_means_what_it_says(line: str, meaning: str) -> None:
    assert meanings(line) == [meaning]
    assert readings_of(step(line))[0].is_supported()


@pytest.mark.parametrize("line", UNDEFINED.strip().splitlines())
def test_no_negation_number_or_qualifier_is_overlooked(line: str) -> None:
    assert meanings(line) == []


@pytest.mark.parametrize("line", AMBIGUOUS.strip().splitlines())
def test_an_ambiguous_step_has_no_match_and_its_readings_can_be_pasted(line: str) -> None:
    assert registry.find_match(step(line)) is None
    problem, _, *readings = Suggester(registry).describe(step(line)).splitlines()
    assert "is ambiguous" in problem
    assert len(readings) > 1
    assert all(registry.find_match(step(reading.strip())) for reading in readings)


@pytest.mark.parametrize(("line", "suggestion"), rows(FIRST_SUGGESTIONS))
def test_the_first_suggestion_is_what_the_author_meant(line: str, suggestion: str, tmp_path: Path) -> None:
    assert meanings(line) == []
    assert Suggester(registry, tmp_path).similar_steps(step(line))[:1] == [suggestion]


@pytest.mark.parametrize("line", WITHOUT_EQUIVALENT.strip().splitlines())
def test_a_step_that_would_check_less_is_not_suggested(line: str, tmp_path: Path) -> None:
    assert meanings(line) == []
    assert Suggester(registry, tmp_path).similar_steps(step(line)) == []


def test_a_latency_of_all_requests_is_suggested_with_the_step_that_counts_failures(tmp_path: Path) -> None:
    assert Suggester(registry, tmp_path).describe(step("Then 95% of requests take less than 1s")).splitlines()[2:] == [
        "    Then 95 % of the served customers waited at most 1 second",
        "    And no requests fail",
    ]


def test_an_action_is_suggested_only_in_the_form_that_was_written(tmp_path: Path) -> None:
    actions = {
        "signs in": {"post": "/login", "sign_in": True},
        "saves a bookmark": {"post": "/b", "json": {"title": "{id}"}, "confirmed_by": "finds the bookmark"},
        "finds the bookmark": {"get": "/b/{id}"},
    }
    expected = {
        "Given Maria is logged in": ["Maria signs in"],
        "Given Maria keeps saving bookmarks": ["again and again Maria saves a bookmark"],
        "Given Maria saves a bookmark every second": ["again and again Maria saves a bookmark"],
        "Given users are saving bookmarks": ["again and again the customer saves a bookmark"],
        "Then Maria can still find her bookmark within 5s": ["Maria finds the bookmark within 5 seconds"],
        "Then Maria is still signed in": ["no customer was signed out"],
        "Then Maria is signed in": ["no customer was signed out"],
        "Then no bookmarks are lost": ["no data is lost"],
        "Then Maria has signed in": [],
        "Then Maria cannot find the bookmark": [],
        "When Maria saves 3 bookmarks": [],
        "Then no uploads are lost": [],
    }
    with steps_for(web={"market": PROFILE["web"]["market"] | {"actions": actions}}):
        similar = Suggester(registry, tmp_path).similar_steps
        assert {line: similar(step(line)) for line in expected} == expected


@pytest.mark.parametrize("words", ["a pod of the users are browsing ", "1", '" 5 '])
def test_a_huge_step_is_rejected_at_once(words: str, tmp_path: Path) -> None:
    huge = step("Given " + words * (52_000 // len(words)))
    started = time.process_time()
    assert "is undefined" in Suggester(registry, tmp_path).describe(huge)
    assert time.process_time() - started < 5


def test_neither_the_opposite_nor_a_missing_part_is_suggested(tmp_path: Path) -> None:
    similar = Suggester(registry, tmp_path).similar_steps
    assert "no requests fail" not in similar(step("Then some requests fail"))
    assert similar(step("When the primary database never crashes")) == []
    assert "cache" not in str(similar(step("When the primary cache server explodes")))
    assert "shop" not in str(similar(step("Then no request ever reaches a shop")))


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("Given users are placing orders", "`journey`"),
        ("When a customer pays the bill", "`actions`"),
        ("When I wait for 5 seconds", "no step to wait"),
        ("Then the error rate of the basket stays below 2.5%", "Try `holdfast steps "),
        ("Given users are viewing the basket", "`actions`"),
        ("Given 20 users are browsing the website", "cannot set the number of users"),
        ('When I run "helm upgrade shop ./chart"', "under `commands`"),
        ("When PgBouncer is restarted", "only what the profile names: checkout, orders"),
    ],
)
def test_a_step_that_holdfast_lacks_gets_a_hint(line: str, hint: str, tmp_path: Path) -> None:
    assert hint in Suggester(registry, tmp_path).describe(step(line))


def test_a_hosts_first_label_names_the_website_only_if_there_is_no_other() -> None:
    web = {"www.acme.org": PROFILE["web"]["market"]}
    with steps_for(web=web):
        assert meanings("When an Acme pod crashes") == ["a pod of the website crashes"]
    with steps_for(web=web | {"docs.acme.org": {"url": "https://docs.acme.org"}}):
        assert meanings("Given users are browsing the docs") == meanings("Then the portal stays up") == []


def test_a_step_under_the_wrong_keyword_is_pointed_out(tmp_path: Path) -> None:
    assert "exists as a When step" in Suggester(registry, tmp_path).describe(step("Given the primary crashes"))


def test_a_store_that_the_profile_lacks_is_pointed_out(tmp_path: Path) -> None:
    assert 'no store of the kind "redis"' in Suggester(registry, tmp_path).describe(step("When Valkey crashes"))


def test_the_primary_is_not_guessed_among_several_stores() -> None:
    cache = {"statefulset": "redis", "service": "redis"}
    with steps_for(redis={"sessions": cache}):
        assert len(meanings("When the primary crashes")) == 2
        assert meanings("When the Redis master crashes") == ["the primary cache server crashes"]
    with steps_for(postgres={"orders": DATABASE, "db": DATABASE | {"statefulset": "other"}}):
        text = "Feature: A\nScenario: B\nGiven users browse\nWhen the primary crashes\nAnd the leading database crashes"
        errors = find_inapplicable_steps(parse_feature(text, filename="/shop/my.feature").scenarios, registry)
        assert ['When the primary database "orders" crashes' in error for error in errors] == [True, True]
        assert len(meanings("When the Postgres primary crashes")) == 2
        assert meanings("When the db primary crashes") == ['the primary database "db" crashes']


def errors_in(line: str) -> list[str]:
    feature = parse_feature(f"Feature: A\nScenario: B\nGiven users browse\n{line}", filename="/shop/my.feature")
    return find_inapplicable_steps(feature.scenarios, registry)


def test_no_reading_or_advice_silently_changes_the_store_or_website(tmp_path: Path) -> None:
    stores = {"orders": DATABASE, "stock": DATABASE | {"statefulset": "other"}}
    with steps_for(postgres=stores, web=PROFILE["web"] | {"admin": {"url": "https://admin.example.org"}}):
        describe = Suggester(registry, tmp_path).describe
        assert meanings("When a pod of stock crashes") == ['one database "stock" crashes']
        assert 'the primary database "stock" crashes' in errors_in("When the stock database crashes")[-1]
        assert "Only a When step can name" in describe(step("Then no data is lost in the stock database"))
        assert "features/web/admin/" in describe(step("Then the admin site stays up"))
        assert "every" not in describe(step("When the inventory database crashes"))


def test_a_workloads_name_is_not_taken_for_a_store_or_a_negation(tmp_path: Path) -> None:
    workloads = {name: {"deployment": name, "port": 80} for name in ("checkout", "cache-warmer", "notes")}
    with steps_for(workloads=workloads):
        assert errors_in("When a pod of the cache-warmer crashes") == []
        assert Suggester(registry, tmp_path).similar_steps(step("When the database does not crash")) == []


def test_a_step_full_of_synonyms_is_given_up_early() -> None:
    definition = mock.Mock(**{"match.return_value": None})
    assert Translator({"when": [definition]}, []).readings("when", "an instance " * 10) == []
    assert definition.match.call_count < 1000


def test_the_names_in_a_profile_are_not_synonyms() -> None:
    workloads = {name: {"deployment": name, "port": 80} for name in ("checkout", "app", "proxy", "front", "node")}
    with steps_for(workloads=workloads):
        for name in workloads:
            assert meanings(f"When a pod of the {name} is deleted") == [f"a pod of the {name} is shut down"]


def test_a_teams_step_wins_over_every_wording() -> None:
    lines = ["When the primary crashes", "When a new version is deployed", "When the leading database crashes"]
    with steps_for():
        behave.step("{anything}")(of_team)
        assert [line for line in lines if registry.find_match(step(line)).func is of_team] == lines
        shipped = step("When the primary database crashes", str(shipped_dir() / "features/postgres/a.feature"))
        assert registry.find_match(shipped).func is not of_team


def test_a_journey_action_wins_over_a_shipped_step() -> None:
    actions = {"recovers": {"get": "/"}, "is healthy again": {"get": "/"}}
    with steps_for(web={"market": PROFILE["web"]["market"] | {"actions": actions}}):
        for action in actions:
            assert readings_of(step(f"Then the website {action} within 5 seconds"))[0].values["action"] == action


def test_every_example_is_read_as_what_it_was_made_from() -> None:
    examples = example_steps()
    assert "the primary database hangs for 30 seconds" in [example.text for example in examples]
    for example in examples:
        assert meanings(f"{example.step_type} {example.text}") == [example.text]


def first_column(page: str, heading: str) -> list[str]:
    """Return the code spans in the first column of the table that has this first heading."""
    table = page.split(f"\n| {heading} |")[1].split("\n\n")[0]
    return re.findall(r"`(.*?)`", "".join(re.findall(r"(?m)^\|(.*?)\|", table)))


def test_the_steps_in_the_guide_are_understood() -> None:
    guide = (shipped_dir() / "support/docs/scenarios.md").read_text()
    lines = re.findall(r"(?m)^(?:Given|When|Then) .*", "".join(re.findall(r"(?s)```gherkin\n(.*?)```", guide)))
    lines = [line for line in lines if "cache" not in line]  # this profile has none; test_common_steps.py covers it
    lines += [f"When {target} crashes" for target in first_column(guide, "target") if target != "the database"]
    lines += [f"When a pod of the checkout {fault}" for fault in first_column(guide, "fault")]
    lines += [f"When {text}" for text in first_column(guide, "step")]
    assert len(lines) > 40
    assert [line for line in lines if len(meanings(line)) != 1] == []


def test_a_shipped_step_means_the_same_when_a_team_copies_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(vocabulary, "load_valid_profiles", LOAD_PROFILES)
    shipped = set()
    for _, feature in features_of(shipped_dir() / "features"):
        for scenario in feature.walk_scenarios():
            shipped.update(scenario.all_steps)
    with vocabulary.all_steps_loaded():
        for original in shipped:
            assert meanings(f"{original.step_type} {original.name}") == [meaning_of(original)]
        assert meanings("Given users are looking at goods") == ["customers are looking at goods"]


def test_the_table_has_balanced_brackets_and_only_known_phrases() -> None:
    table = read_table("synonyms")
    text = str([table[section] for section in ("phrases", "given", "when", "then")])
    used_by_code = ("about the website", "about the platform", "about a command", "about a rate", "actor")
    supplied = {*registry.translator.grammar.profile_phrases, *BUILT_IN_PHRASES}
    assert {*PHRASE_NAME.findall(text), *used_by_code} == {*table["phrases"], *supplied}
    assert (text.count("("), text.count("[")) == (text.count(")"), text.count("]"))


def test_a_profiles_limit_applies_to_a_step_in_other_words() -> None:
    feature = parse_feature("Feature: A\n@WB-101\nScenario: B\nThen the site is back in half a minute\n")
    apply_limits(feature, {"WB-101": ChangedLimit(words={"30 seconds": "9 seconds"}, reason="Our contract says so.")})
    assert meaning_of(feature.scenarios[0].steps[0]) == "customers are served again within 9 seconds"


@pytest.mark.parametrize(
    ("lines", "warnings"), [("no requests fail", 0), ("When the primary crashes\nThen no requests fail", 2)]
)
def test_a_description_may_use_the_words_of_a_step(lines: str, warnings: int, tmp_path: Path) -> None:
    (tmp_path / "my.feature").write_text(f"Feature: A\n{lines}\n")
    feature = read(tmp_path / "my.feature")
    assert bool(list(steps_in_descriptions([feature], registry))) is bool(warnings)
    assert len(list(steps_without_scenario(feature, registry))) == warnings


def dry_run(folder: Path, scenarios: str, *options: str) -> Any:
    """Run plain behave in a new workspace."""
    for name in ("features", "steps"):
        (folder / name).mkdir()
    (folder / "holdfast.yaml").write_text(json.dumps(PROFILE))
    (folder / "environment.py").write_text("from holdfast.runner.hooks import *")
    (folder / "features/my.feature").write_text(f"Feature: Mine\n{scenarios}")
    variables = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    command = [sys.executable, "-m", "behave", "--dry-run", *options, "features/my.feature"]
    return forked.run(command, cwd=folder, env=variables)


@pytest.mark.process
def test_behaves_formatters_show_the_authors_words(tmp_path: Path) -> None:
    lines = ["Given users browse the site", "When we kill the db master", "Then the app is back in 30 seconds"]
    formats = ["pretty", "json", "steps.usage"]
    options = " ".join(f"-f {name} -o {name}.txt" for name in formats).split()
    ended = dry_run(tmp_path, "\n".join(["@disruptive", "Scenario: One", *lines]), *options)
    assert ended.returncode == ExitCode.OK, ended.stdout + ended.stderr
    for name in formats:
        assert all(step(line).name in (tmp_path / f"{name}.txt").read_text() for line in lines), name


@pytest.mark.process
def test_one_run_reports_every_kind_of_mistake(tmp_path: Path) -> None:
    scenario = """Scenario: No tag
        Given users browse the site
        When we kill the primary
        And the primary goes down
        And the leading cache server crashes
        Then pigs fly
    """
    ended = dry_run(tmp_path, scenario)
    output = ended.stdout + ended.stderr
    assert ended.returncode == ExitCode.USAGE, output
    assert set(re.findall(r"my\.feature:(\d+): ", output)) == {"4", "5", "6", "7"}, output


def test_the_readings_of_an_ambiguous_fault_keep_its_target() -> None:
    readings = Suggester(registry).describe(step("When one of the checkout pods dies")).splitlines()[2:]
    assert len(readings) == 3
    assert all("a pod of the checkout" in reading for reading in readings)


@pytest.mark.parametrize(("data", "name"), [("| path |\n| /a |", "table"), ('"""\ntext\n"""', "doc string")])
def test_data_below_a_step_that_would_ignore_it_is_rejected(data: str, name: str) -> None:
    (error,) = errors_in(f"When a user opens the website\n{data}")
    assert f"takes no {name}" in error
