"""However people type and save a profile, it loads like a clean one or gets an error that names the cause."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import shipped_dir
from holdfast.kube.kinds import kind_of
from holdfast.profiles import Profile, load_profile, profile_names
from holdfast.profiles.overrides import PER_HOST_OPT_INS, Allow, Lacks
from support.tests.patience import cpu_seconds

SITE = """\
promises: [web]
cluster: {namespace: site}
workloads:
  server: {deployment: site, replicas: 2}
web:
  site:
    url: http://site
    workloads: [server]
"""
STORE = SITE + "postgres:\n  orders:\n    statefulset: o\n    account: {secret: a/b}\n"
WRITE = SITE + "    write:\n      path: /n/{id}\n      read: /n\n      body:\n        key: "


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def loaded(content: str | bytes, name: str = "own.yaml") -> Profile:
    Path(name).write_bytes(content.encode() if isinstance(content, str) else content)
    return load_profile(name)


def refused(content: str | bytes) -> str:
    with pytest.raises(Refusal) as refusal:
        loaded(content)
    assert refusal.value.exit_code == ExitCode.USAGE
    return str(refusal.value)


@pytest.mark.parametrize("word", ['"no"', "no", "No.", "false", "'off'", "yes", "true", "0", "'0'", '" "', ""])
def test_yes_or_no_is_rejected_as_a_reason(word: str) -> None:
    keys = [f"{key}:\n    db.example.org" if key in PER_HOST_OPT_INS else key for key in Allow.model_fields]
    keys[keys.index("data_loss")] += ":\n    server"
    keys[keys.index("faults_on")] += ":\n    data/orders-db"
    places = [f"allow:\n  {key}: " for key in keys] + [f"lacks:\n  {key}: " for key in Lacks.model_fields]
    assert [place for place in places if "write a reason in words" not in refused(SITE + place + word)] == []


@pytest.mark.parametrize("words", ["not allowed", "Forbidden", "No, this is production", "no data loss", "n/a"])
def test_a_denial_is_rejected_under_allow_but_accepted_under_lacks(words: str) -> None:
    assert "write a reason in words" in refused(f"{SITE}allow:\n  data_loss: {words}")
    assert loaded(f"{SITE}lacks:\n  exec: {words}").unmet_need("exec") == f"not possible here: {words}"


@pytest.mark.parametrize("words", ["${WHY}", "$WHY", "$(WHY)", "{{ .Values.why }}", "<reason>", "TODO"])
def test_a_placeholder_switches_no_guard_off(words: str) -> None:
    assert re.search("placeholder|it contains a variable", refused(f'{SITE}allow: {{data_loss: "{words}"}}'))


def test_an_impossible_date_is_reported() -> None:
    assert "2027-02-30 is not a valid date" in refused(SITE + "expected: {WB-103: {reason: slow, until: 2027-02-30}}")


@pytest.mark.parametrize("reason", ["No customers here.", "Data loss is acceptable.", "#4711", "テスト用", ""])
def test_a_real_reason_is_accepted(reason: str) -> None:
    assert loaded(f'{SITE}allow: {{data_loss: "{reason}"}}').allow.data_loss.get("server", "") == reason


@pytest.mark.parametrize(
    "content",
    [
        *(SITE.encode(encoding) for encoding in ("utf-8-sig", "utf-16")),
        f"\ufeff{SITE}".encode("utf-16-be"),
        f"---\n{SITE}---\n",
        SITE.replace("\n", "\t\r\n"),
        json.dumps(yaml.safe_load(SITE), indent="\t"),
        SITE.replace("{deployment: site, ", "{<<: [{deployment: site, replicas: 9}, {deployment: other}], "),
        SITE.replace("replicas: 2", "replicas: 02"),
        SITE + "redis:\nallow:\n",
    ],
)
def test_another_way_to_save_it_changes_nothing(content: str | bytes) -> None:
    assert loaded(content) == loaded(SITE)


@pytest.mark.parametrize("name", ["P.YAML", "site.json", "profile"])
def test_a_file_may_have_any_name(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    assert loaded(SITE, name).cluster.namespace == "site"
    monkeypatch.setenv("HOLDFAST_PROFILE", name)
    assert profile_names() == [str(Path(name).absolute())]


def test_a_pipe_is_named() -> None:
    os.mkfifo("pipe")
    with pytest.raises(Refusal, match=r"it is a pipe.*save it as a file"):
        load_profile("./pipe")


def test_a_bare_key_names_a_section_and_null_does_not() -> None:
    assert loaded(STORE + "    patroni:\n") == loaded(STORE + "    patroni: {}\n")
    assert loaded(STORE + "    patroni: null\n").postgres["orders"].patroni is None


@pytest.mark.parametrize(
    ("typed", "sent"),
    [
        *((text, text) for text in ("NO", "on", "01234", "12:30", "2027-01-01", "+4930123", ".inf", "1_000")),
        *(("-12", -12), ("1.5", 1.5), ("true", True), ("null", None), ("", None)),
    ],
)
def test_a_body_is_sent_as_it_was_typed(typed: str, sent: object) -> None:
    write = loaded(WRITE + typed).site.write
    assert write
    assert json.dumps(write.body) == json.dumps({"key": sent})


@pytest.mark.parametrize("word", ["no", '"no"', "off", "false"])
def test_a_switch_of_a_system_is_off(word: str) -> None:
    shop = (shipped_dir() / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text()
    assert not loaded(shop).unmet_need("own.receipts")
    assert loaded(shop.replace("  receipts: true", f"  receipts: {word}")).unmet_need("own.receipts")


def test_a_percentage_needs_no_space() -> None:
    assert loaded(SITE + 'limits: {WB-103: {"1%": "5%", reason: n/a}}').limits["WB-103"].words == {"1 %": "5 %"}


def test_a_time_may_have_a_fraction_but_not_be_zero() -> None:
    limit = SITE + "limits: {WB-103: {1 second: %s, reason: slow}}"
    assert loaded(limit % "1.5 seconds").limits["WB-103"].words == {"1 second": "1.5 seconds"}
    assert "is not a duration" in refused(limit % "0 seconds")


@pytest.mark.parametrize("text", ["Sale \U0001f600", r"\ud83d\ude00"])
def test_json_may_escape_any_letter(text: str) -> None:
    body = yaml.safe_load(SITE)
    body["web"]["site"]["contains"] = text
    assert loaded(json.dumps(body)).site.contains == text


@pytest.mark.parametrize(
    ("content", "told"),
    [
        *(
            (f"{SITE}expected: {{WB-101: {{reason: x, until: {day}}}}}", "expected.WB-101.until: ")
            for day in ("2027-31-03", "2027-02-30", "0")
        ),
        *(
            (f'{SITE}limits: {{WB-103: {{"1 %": "{new}", reason: slow}}}}', 'in the form of "1 %"')
            for new in ("5", "five percent", "0,5 %", "500 %", "3 seconds")
        ),
        (SITE.replace("replicas: 2", "replicas: -1"), "replicas: it cannot be negative"),
        (SITE.replace("replicas: 2", "replicas: true"), "replicas: write a number, not true or false"),
        (SITE.replace("replicas: 2", "autoscaler: {name: a, min: 5, max: 2, cpu_percent: 50}"), "min 5 is more than"),
        (SITE.replace("replicas: 2", "volume: {claim: a, size: 1 GB, path: /a}"), "not a Kubernetes quantity"),
        (SITE.replace("namespace: site", "namespace: a, times: {pod_ready_s: -5}"), "it cannot be negative"),
        (SITE.replace("namespace: site", "namespace: a, times: {pod_ready_s: inf}"), "finite number"),
        (SITE + "    contains: \u201cWelcome\u201d", "line 9 has curly quotes"),
        (SITE + "    contains:\u00a0Welcome\n", "line 9 has a no-break space"),
        (SITE + "    contains: Sale: today\n", "line 9 has a colon inside a value"),
        (SITE + "    contains: 2024", "in quotes"),
        (SITE + "    contains: #1 shop", "contains: it has no value; text that begins with # needs quotes"),
        (SITE.replace("url: ", "url:"), "line 7 needs an ordinary space after its colon"),
        (SITE.replace("promises: ", "promises:\u00a0"), "line 1 needs an ordinary space after its colon, not a no"),
        (f"```yaml\n{SITE}```", "line 1 is a Markdown code fence"),
        (WRITE + "{id}", 'line 13 has {id} without quotes, which YAML reads as a key: write "{id}"'),
        (SITE + "    write: {path: /n/{id}, read: /n}", "line 9 has {id} inside brackets"),
        (SITE + 'limits: {WB-103: {"1 %": , reason: slow}}', '"1 %" needs its replacement text'),
        (SITE + 'limits: {WB-103: {"": a, reason: slow}}', 'no step contains ""'),
        (SITE.replace("namespace: site", "namespace: Site"), "'Site' is not a valid namespace name"),
        (SITE.replace("namespace: site", 'namespace: "${NS}"'), "replaced only if it is listed under `variables`"),
        (STORE + "    patroni: {scope: ..}", "patroni.scope: "),
        (SITE + "    contains: !Ref a", "line 9 has a tag"),
        (SITE + "    contains: {{ .Values.a }}", "line 9 has brackets where a key belongs"),
        (SITE + "    contains: \x1b", "line 9 has the control character U+001B"),
        ((SITE + "    contains: Grüße").encode("cp1252"), "line 9 is not UTF-8: save the file as UTF-8"),
        (SITE.replace("    url", "\turl"), "line 7 is indented with a tab"),
        (f"{SITE}---\n{SITE}", "a second document begins in line 10"),
        (SITE + "own: &a {b: *a}", "inside its own anchor"),
        (SITE + "own: 5", "own: "),
        (
            SITE.replace("deployment: site", 'deployment: "../../x y?z#"'),
            "deployment: '../../x y?z#' is not a valid Kubernetes",
        ),
        (SITE.replace("replicas: 2", "service: [a, b/c]"), "'b/c' is not a valid Kubernetes name"),
        (STORE + "    backup: {cronjob: ..}", "'..' is not a valid Kubernetes name"),
        (STORE.replace("a/b", "../b"), "account.secret: the value has the wrong format"),
        (SITE.replace("namespace: site", "namespace: ${NS}"), "line 2 has a variable inside brackets"),
        (SITE + "variables: [NOWHERE_SET]", "NOWHERE_SET is not set, and has no default"),
        (SITE + "    contains: ${HOME}\nvariables: {}", "web.site.contains: ${HOME} is not among `variables`"),
    ],
)
def test_a_mistake_is_named(content: str | bytes, told: str) -> None:
    assert told in refused(content)


def test_a_name_stays_one_part_of_an_api_path() -> None:
    assert kind_of("pods").path("a/b", "../x y?z#") == "/api/v1/namespaces/a%2Fb/pods/..%2Fx%20y%3Fz%23"
    with pytest.raises(ValueError, match="not valid names"):
        kind_of("pods").path("a", "..")


def test_variables_are_replaced_only_where_a_profile_asks_for_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("WORDS", "a: [b] # ${COUNT}")
    text = SITE + "    contains: ${WORDS} $${KEPT}\n"
    assert loaded(text).site.contains == "${WORDS} $${KEPT}"
    asking = loaded(text.replace("replicas: 2", 'replicas: "${COUNT}"') + "variables: {WORDS: unused, COUNT: 3}")
    assert (asking.site.contains, asking.entry("server").replicas) == ("a: [b] # ${COUNT} ${KEPT}", 3)
    assert asking.variables == {"WORDS": "a: [b] # ${COUNT}", "COUNT": "3"}


def entries(number: int, key: str = "deployment") -> str:
    return SITE.replace("workloads:\n", "workloads:\n" + "".join(f"  w{n}: {{{key}: a}}\n" for n in range(number)))


BEYOND = {
    "aliases": (
        "a0: &a0 [1]\n" + "".join(f"a{n + 1}: &a{n + 1} [{f'*a{n},' * 9}]\n" for n in range(9)),
        "100,000 keys",
    ),
    "chain": ("a0: &a0 [1]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}]\n" for n in range(99)), "50 levels"),
    "long aliases": (f"a: &a {'x' * 100_000}\nb: [{'*a,' * 1000}]", "1 MB, with aliases"),
    "variables": (f"variables: {{A: {'x' * 500_000}}}\nb: {'${A}' * 100_000}", "limit of 1 MB"),
    "levels": ("a: " + "[" * 100_000 + "]" * 100_000, "maximum nesting depth"),
    "size": ("# comment\n" * 200_000, "1 MB"),
    "entries": (entries(30_000), "100,000 keys"),
    "mistakes": (entries(3000, "deploymnet"), "more than 50 mistakes"),
}


@pytest.mark.parametrize("kind", BEYOND)
def test_an_oversized_profile_is_rejected_within_a_second(kind: str) -> None:
    loaded(SITE)  # what every profile needs is loaded once
    told = list[str]()
    assert cpu_seconds(lambda: told.append(refused(BEYOND[kind][0]))) < 1
    assert BEYOND[kind][1] in told[0]


def test_many_entries_take_linear_time() -> None:
    def load(count: int) -> None:
        assert len(loaded(entries(count)).workloads) == count + 1

    load(1)
    # Ten times as many. Comparing each name with all others would take forty times as long, or more.
    assert cpu_seconds(load, 20_000) < 25 * cpu_seconds(load, 2_000)


def test_own_flags_use_their_defaults_and_skip_with_their_description() -> None:
    shop = (shipped_dir() / "support/holdfast_examples/jewelry_shop/profile.yaml").read_text()
    assert ("platform_api" in shop, loaded(shop).unmet_need("own.platform_api")) == (False, "")
    told = loaded(shop.replace("  receipts: true", "  receipts: false")).unmet_need("own.receipts")
    assert told.startswith("runs only where receipts are created in the background")
    assert told.endswith("(profile key own.receipts)")
