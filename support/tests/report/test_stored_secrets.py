"""The values of a namespace's Secrets are masked in what its pods print, and ordinary words are masked nowhere else."""

from __future__ import annotations

import base64
from typing import Any

import pytest
from behave.parser import parse_file

from holdfast.base.paths import shipped_dir
from holdfast.base.public_text import PublicText
from holdfast.checks import diagnosis
from holdfast.facts import stored_secrets
from holdfast.facts.redaction import MASK, Redactor, redact
from holdfast.kube.errors import Forbidden
from holdfast.report import feature_text
from holdfast.report.diagnostics import collect_diagnostics
from support.tests.controls.control import fake
from support.tests.fakes.platforms import on_cluster
from support.tests.report.test_diagnostics import FakeCluster, event, named, pod

LINE = "ERROR: cannot connect with shop_app:{}@tcp(db:3306)/shop"
FORBIDDEN = Forbidden(403, "Forbidden", "secrets is forbidden")


def secrets(**values: str) -> list[dict[str, Any]]:
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return [{"metadata": {"name": "db"}, "data": data}]


def cluster_that_prints(password: str, stored: object) -> FakeCluster:
    line = LINE.format(password)
    crashed = pod("site-0", restarts=1, lastState={"terminated": {"reason": "Error", "message": line}})
    return FakeCluster(pods=[crashed], log=line, previous=line, secrets=stored)


@pytest.mark.parametrize("password", ["made-up-4711", "sesame"])
@pytest.mark.parametrize("stored_as", ["{}", "mysql://shop_app:{}@db/shop", "shop_app:{}@tcp(db)/x", "a: 1\npass: {}"])
def test_a_secret_is_masked_in_logs_events_and_termination_messages(password: str, stored_as: str) -> None:
    cluster = cluster_that_prints(password, secrets(value=stored_as.format(password), username="shop_app"))
    cluster.answers["events"] = [event(1, "Unhealthy", message=LINE.format(password))]
    attachments = named(collect_diagnostics(cluster, "shop"))
    for name in ("log of site-0 / main", "log of site-0 / main before its restart", "pods", "events, in order"):
        assert LINE.format(MASK) in attachments[name]


def test_logs_are_left_out_if_the_secrets_cannot_be_read() -> None:
    attachments = named(collect_diagnostics(cluster_that_prints("made-up-4711", FORBIDDEN), "shop"))
    assert "made-up-4711" not in str(attachments)
    assert "secrets is forbidden" in attachments["logs left out"]
    assert "main was Error" in attachments["pods"]


@pytest.mark.parametrize(
    ("stored", "expected"),
    [(secrets(password="sesame"), [f"front has logged {LINE.format(MASK)}"]), (FORBIDDEN, [])],
)
def test_an_error_is_quoted_from_a_log_only_masked(stored: object, expected: list[str]) -> None:
    profile = fake(entries={"front": fake(container="main")}, namespace_of=lambda _: "shop")
    parts = fake(ready_pods=lambda _: [fake(name="site-0")])
    cluster = cluster_that_prints("sesame", stored)
    system = fake(profile=profile, parts=parts, cluster=cluster, platform=on_cluster(cluster))
    assert diagnosis.logged_errors(system) == expected


def test_a_password_in_a_pod_spec_is_masked_in_its_log_even_if_php_has_cut_it() -> None:
    variables = [{"name": "SMTP_PASSWORD", "value": "kestrel-over-the-hill"}, {"name": "MODE", "value": "production"}]
    masker = stored_secrets.log_masker(
        FakeCluster(secrets=[]), "shop", [{"spec": {"containers": [{"env": variables}]}}]
    )
    line = "production login kestrel-over-the-hill in send('kestrel-over-th...')"
    assert masker.mask(line) == f"production login {MASK} in send('{MASK}')"


def test_only_credentials_are_masked_in_all_output(monkeypatch: pytest.MonkeyPatch) -> None:
    redactor = Redactor()
    monkeypatch.setattr(stored_secrets, "REDACTOR", redactor)
    monkeypatch.setattr(stored_secrets, "PUBLIC_TEXT", PublicText())
    settings = {"REGION": "eu-west-1", "KEYCLOAK_URL": "https://sso.example.org", "DB_PASSWORD": "postgres"}
    stored = secrets(**settings, STRIPE_KEY="sk-4711", DATABASE_URL="postgres://app:in-url-1@db/app")
    stored_secrets.mask_stored_credentials(FakeCluster(secrets=stored), "shop")
    readable = " ".join(settings.values())
    assert redactor.redact(f"{readable} sk-4711 in-url-1") == f"{readable} {MASK} {MASK}"


@pytest.mark.parametrize(
    "value",
    [
        "k9LicenseOtter5521\n",
        "/k9LicenseOtter5521==",
        "K9LIC-ENSE0-TTER5-521X7",
        "3f2a9c1e-77b0-4c1d-9e55-0a1b2c3d4e5f",
    ],
)
def test_a_generated_value_is_masked_in_all_output_under_any_name(monkeypatch: pytest.MonkeyPatch, value: str) -> None:
    redactor = Redactor()
    monkeypatch.setattr(stored_secrets, "REDACTOR", redactor)
    stored = secrets(license=value, DB_NAME="ShopOrders2024Prod", BUCKET="shop-backups-2024", GIT_SHA=20 * "a1")
    stored_secrets.mask_stored_credentials(FakeCluster(secrets=stored), "shop")
    readable = f"ShopOrders2024Prod shop-backups-2024 {20 * 'a1'}"
    assert redactor.redact(f"seat {value.strip()} {readable}") == f"seat {MASK} {readable}"


def test_a_sentence_after_the_name_of_a_secret_stays() -> None:
    sentence = "Secret app-secrets without DJANGO_SECRET_KEY: each pod generates its own key"
    assert redact(sentence) == sentence
    assert redact("password: sesame was rejected") == f"password: {MASK} was rejected"


def test_masking_changes_no_shipped_feature(monkeypatch: pytest.MonkeyPatch) -> None:
    public = PublicText()
    redactor = Redactor(public)
    monkeypatch.setattr(feature_text, "PUBLIC_TEXT", public)
    monkeypatch.setattr(feature_text, "mask_secrets", redactor.register)
    features = [parse_file(str(file)) for file in (shipped_dir() / "features").rglob("*.feature")]
    feature_text.protect_features(features)
    texts = set()
    for feature in features:
        for scenario in feature.walk_scenarios():
            texts.update([scenario.name, *(step.name for step in scenario.all_steps)])
    assert len(texts) > 500
    assert [text for text in texts if redactor.redact(text) != text] == []
