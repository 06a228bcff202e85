"""`halt` works with an invalid profile, and validating a profile needs no cluster."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import pytest

from holdfast import cli
from holdfast.base import catalogue
from holdfast.base.errors import ExitCode
from holdfast.kube.errors import error_for
from support.tests.fakes.small_api import SmallApi, small_api

SITE = "promises: [web]\ncluster:\n  namespace: site\n  context: staging\nweb: {site: {url: 'http://site'}}\n"
Apis = dict[str, SmallApi]


@pytest.fixture(autouse=True)
def nothing_set(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    own = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "HOLDFAST_STATE": str(tmp_path / "state")}
    with mock.patch.dict(os.environ, own, clear=True):
        yield


@pytest.fixture
def apis(tmp_path: Path) -> Iterator[Apis]:
    """Two clusters, of which production is the current one."""
    with small_api() as production, small_api() as staging:
        found = {"production": production, "staging": staging}
        body = {
            "current-context": "production",
            "contexts": [{"name": name, "context": {"cluster": name, "user": "u"}} for name in found],
            "clusters": [{"name": name, "cluster": {"server": api.url}} for name, api in found.items()],
            "users": [{"name": "u", "user": {"token": "good"}}],
        }
        (tmp_path / "config").write_text(json.dumps(body))
        os.environ["KUBECONFIG"] = str(tmp_path / "config")
        yield found


def halted(apis: Apis, text: str, *words: str) -> list[str]:
    Path("own.yaml").write_text(text)
    assert cli.main(["--profile", "own.yaml", *words, "halt"]) == ExitCode.OK
    return [name for name, api in apis.items() if api.seen]


PROFILES = {
    "sound": SITE,
    "unknown key": SITE + "oven: 1",
    "misspelt": SITE.replace("context", "Contxt").replace("cluster", "clutser"),
    "no YAML": f"a: [\n# context: production\n{SITE}own: {{context: production}}",
    "tabs": SITE.replace("  ", "\t"),
    "carriage returns": f"# own\n{SITE}a: [".replace("\n", "\r"),
    "curly quotes": SITE.replace("staging", "\u201cstaging\u201d"),
    "outdented": "cluster:\n  namespace: shop\ncontext: staging",
    "equals sign": "cluster:\n  context=staging",
    "anchor": "cluster:\n  context: &name staging",
    "folded": "cluster:\n  context: >-\n    staging",
    "no space": SITE.replace(": staging", ":staging"),
    "older format": "system: jewelry-shop\nkube: {context: staging, namespace: shop}",
    "cut JSON": '{"promises": ["web"], "cluster": {"context": "staging", "names',
    "too large": "# comment\n" * 200_000 + SITE,
    "variables": SITE.replace("staging", "${WHERE}") + "variables: {WHERE: staging, UNSET: }",
    "variables and no YAML": SITE.replace("staging", "${WHERE}") + "variables: {WHERE: staging}\na: [",
}


@pytest.mark.parametrize("kind", PROFILES)
def test_halt_goes_to_the_cluster_of_the_profile(apis: Apis, kind: str) -> None:
    assert halted(apis, PROFILES[kind]) == ["staging"]


def test_halt_goes_to_each_cluster_that_may_be_meant(apis: Apis) -> None:
    assert halted(apis, SITE + "cluster: {context: production}") == ["production", "staging"]


def test_the_context_option_overrides_the_profile(apis: Apis) -> None:
    assert halted(apis, SITE + "a: [", "--context", "production") == ["production"]


def test_halt_says_when_it_found_no_context(apis: Apis, capsys: pytest.CaptureFixture[str]) -> None:
    assert halted(apis, "a: [") == ["production"]
    assert "name it with --context" in capsys.readouterr().err


def test_halt_needs_no_catalogue(
    apis: Apis, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (folder := tmp_path / "requirements").mkdir()
    (folder / "web.yaml").write_text("requirements:\n- id: WB-900\n  title: Checkout: it works.\n")
    monkeypatch.setattr("holdfast.profiles.promises", lambda: catalogue.promises(folder))
    assert halted(apis, SITE) == ["staging"]
    assert f"The catalogue {folder / 'web.yaml'} has a mistake: line 3" in capsys.readouterr().err


@pytest.mark.process
@pytest.mark.parametrize(
    ("words", "code"),
    [
        ("profile check own.yaml", ExitCode.NO_PLATFORM),
        ("--kubeconfig missing profile check own.yaml --offline", ExitCode.OK),
        ("--kubeconfig missing profile check own.yaml", ExitCode.NO_PLATFORM),
        ("test --dry-run --profile own.yaml features/web", ExitCode.OK),
    ],
)
def test_a_file_is_checked_without_a_cluster(words: str, code: int, capfd: pytest.CaptureFixture[str]) -> None:
    Path("own.yaml").write_text(SITE.replace("  context: staging\n", ""))
    assert cli.main(words.split()) == code
    told = "".join(capfd.readouterr())
    assert "own.yaml is valid" in told
    assert ("All steps are defined" if "--dry-run" in words else "not compared with a cluster") in told
    Path("own.yaml").write_text(SITE + "oven: 1")
    assert cli.main(words.split()) == ExitCode.USAGE


def test_halt_survives_any_error_in_loading_a_profile(apis: Apis, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.profiles.own_sections", mock.Mock(side_effect=SyntaxError))
    assert halted(apis, SITE) == ["staging"]


def test_halt_goes_on_when_one_cluster_refuses_it(
    apis: Apis, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    refused = error_for(403, "Forbidden", "configmaps is forbidden")
    monkeypatch.setattr("holdfast.faults.intents.read_all", mock.Mock(side_effect=[refused, []]))
    Path("own.yaml").write_text(SITE + "cluster: {context: production}")
    assert cli.main(["--profile", "own.yaml", "halt"]) == ExitCode.MISSING_RIGHT
    told = capsys.readouterr()
    assert "Faults may still be active in context staging" in told.err
    assert "no fault is active in context production" in told.out


@pytest.mark.parametrize("words", [("profile", "check", "", "--offline"), ("discover", "-n", "..")])
def test_an_invalid_name_is_rejected(apis: Apis, words: tuple[str, ...]) -> None:
    assert cli.main(words) == ExitCode.USAGE


def test_the_file_may_follow_an_option(apis: Apis, capsys: pytest.CaptureFixture[str]) -> None:
    Path("own.yaml").write_text(SITE)
    assert cli.main(["profile", "check", "--offline", "own.yaml"]) == ExitCode.OK
    assert "own.yaml is valid" in capsys.readouterr().out
