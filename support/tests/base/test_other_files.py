"""Reading catalogues and kubeconfigs with typical mistakes and in different encodings."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.kubeconfig import read

CATALOGUE = "requirements:\n- id: WB-900\n  title: It works.\n"
KUBECONFIG = """\
current-context: shop
contexts: [{name: shop, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://127.0.0.1:1", insecure-skip-tls-verify: no}}]
users: [{name: u, user: {token: 01234}}]
"""
DEEP = "a: " + "[" * 100_000


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (CATALOGUE.replace("It works", "Checkout: it works"), "line 3 has a colon inside a value"),
        (CATALOGUE.replace("title", "Title"), "WB-900 has the key 'Title': write 'title'"),
        (CATALOGUE + "  ham: disruptive", "write 'harm'"),
        (CATALOGUE + "  harm: some", "use one of: none, disruptive, destructive"),
        (CATALOGUE + "- {id: WB-900, title: Again.}", "WB-900 occurs twice"),
        (CATALOGUE + "  id: WB-901", "the key 'id' twice, in lines 2 and 4"),
        (CATALOGUE + "- title: No id.", "promise number 2 lacks 'id'"),
        (CATALOGUE + "- WB-901", "promise number 2 needs keys"),
        (CATALOGUE + "document: {Goals: {Speed: WB-900}}", "needs a list of ids"),
        (CATALOGUE + "document: {Goals: {Speed: [WB-901]}}", "WB-901, which is not the id of any promise"),
        ("", "needs the key `requirements`"),
        pytest.param(DEEP, "maximum nesting depth", id="deep"),
    ],
)
def test_a_catalogue_error_names_the_file_and_the_mistake(tmp_path: Path, text: str, expected: str) -> None:
    (tmp_path / "web.yaml").write_text(text)
    with pytest.raises(Refusal) as refusal:
        promises(tmp_path)
    assert str(refusal.value).startswith(f"The catalogue {tmp_path / 'web.yaml'} has a mistake: ")
    assert expected in str(refusal.value)
    assert refusal.value.exit_code == ExitCode.USAGE


def test_a_catalogue_is_text_and_may_have_notes(tmp_path: Path) -> None:
    (tmp_path / "web.yaml").write_text(
        CATALOGUE + "  limit: 1.50\n  source: no\n  tests: null\n  owner: Ann\n---\n", "utf-16"
    )
    (tmp_path / "._web.yaml").write_bytes(b"\0\5\26\7")  # as macOS leaves one on another file system
    assert [(promise.limit, promise.source, promise.tests) for promise in promises(tmp_path).values()] == [
        ("1.50", "no", "")
    ]


@pytest.mark.parametrize(
    ("content", "context"),
    [
        (KUBECONFIG.encode("utf-16"), "shop"),
        (f"{KUBECONFIG}---\n".encode(), "shop"),
        (KUBECONFIG.replace("verify: no", 'verify: "false"').encode(), "shop"),
        (KUBECONFIG.replace("01234", "!!binary MDEyMzQ=").encode(), "shop"),
        (KUBECONFIG.replace("\n", "\t\n").encode(), "shop"),
        (json.dumps(yaml.safe_load(KUBECONFIG.replace("01234", "'01234'")), indent="\t").encode(), "shop"),
        *((KUBECONFIG.replace("shop", name).encode(), name) for name in ("2026-13-01", "1.10", "010", "on")),
    ],
)
def test_a_kubeconfig_is_read_however_it_was_saved(tmp_path: Path, content: bytes, context: str) -> None:
    (tmp_path / "config").write_bytes(content)
    access = read([tmp_path / "config"]).resolve_context()
    assert (access.context, access.user) == (context, {"token": "01234"})
    assert access.cluster["insecure-skip-tls-verify"] is False


@pytest.mark.parametrize(
    ("token", "expected"),
    [
        *(("*secret", "alias"), ("!secret a", "tag"), ('"secret', "not YAML"), ("a, exec: secret", "`exec`")),
        pytest.param(DEEP.removeprefix("a: "), "maximum nesting depth", id="deep"),
    ],
)
def test_a_kubeconfig_error_shows_no_credential(tmp_path: Path, token: str, expected: str) -> None:
    (tmp_path / "config").write_text(KUBECONFIG.replace("01234", token))
    with pytest.raises(Refusal, match=expected) as refusal:
        read([tmp_path / "config"])
    assert "secret" not in str(refusal.value)


def test_an_empty_kubeconfig_is_skipped_if_there_is_another(tmp_path: Path) -> None:
    (tmp_path / "empty").touch()
    (tmp_path / "config").write_text(KUBECONFIG.replace("verify: no", "verify: true"))
    assert read([tmp_path / "empty", tmp_path / "config"]).resolve_context().cluster["insecure-skip-tls-verify"] is True
