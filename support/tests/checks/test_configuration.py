"""ConfigMaps and Secrets, as stored and as pods use them: each kind of problem is reported."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.configuration import configuration, in_use
from holdfast.scenario.inspections.results import conforms_to_profile
from holdfast.scenario.platform.installation import Versions
from support.tests.fakes.shop_profile import SHOP as PROFILE

AGREED = PROFILE.configuration
LONG = "kQ9-vTz3wYx7Lm2Rb8Nc4Hd6Jf1Gs5Pa0Ue_Zi-Oo_Ty3Wr7Ek9Vn"  # as random as a delivered one, and nobody's
SETTINGS = {name: dict.fromkeys(keys, "value-1") for name, keys in AGREED.settings.items()}
SECRETS = {name: {key: f"{LONG}{len(name)}{len(key)}" for key in keys} for name, keys in AGREED.secrets.items()}
EFFECTS = {"app-secrets/DJANGO_SECRET_KEY": "sign-ins are valid on one instance only"}
REQUIRED = frozenset({("postgres-secrets", "app-password")})
KEPT = configuration.StoredConfiguration(PROFILE, SETTINGS, SECRETS, REQUIRED, EFFECTS, dict.fromkeys(EFFECTS, 50))


def kept(*, settings: Any = None, secrets: Any = None) -> configuration.StoredConfiguration:
    changed = {name: {**SETTINGS[name], **(settings or {}).get(name, {})} for name in SETTINGS}
    hidden = {name: {**SECRETS[name], **(secrets or {}).get(name, {})} for name in SECRETS}
    return replace(KEPT, settings=_without_none(changed), secrets=_without_none(hidden))


def _without_none(table: Any) -> Any:
    return {name: {key: value for key, value in row.items() if value is not None} for name, row in table.items()}


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (kept(settings={"app-config": {"POSTGRES_HOST": None}}), "setting POSTGRES_HOST missing in app-config"),
        (kept(settings={"app-config": {"POSTGRES_HOST": " "}}), "setting POSTGRES_HOST of app-config is empty"),
        (
            kept(settings={"app-config": {"SHOP_HOST": "shop.example.com"}}),
            "setting SHOP_HOST of app-config is a place",
        ),
        (
            kept(secrets={"app-secrets": {"DJANGO_SECRET_KEY": None}}),
            "DJANGO_SECRET_KEY missing: sign-ins are valid on one instance only",
        ),
        (
            kept(secrets={"postgres-secrets": {"app-password": None}}),
            "replacement pod cannot start: key app-password missing in Secret postgres-secrets",
        ),
        (
            kept(secrets={"postgres-secrets": {"probe-password": None}}),
            "key probe-password missing in Secret postgres-secrets",
        ),
        (kept(secrets={"redis-secrets": {"password": ""}}), "secret password of redis-secrets is empty"),
        (
            kept(secrets={"redis-secrets": {"password": "changeme"}}),
            "secret password of redis-secrets is a placeholder",
        ),
    ],
)
def test_missing_and_placeholder_values_are_reported(seen: Any, words: str) -> None:
    assert conforms_to_profile().matches(KEPT), mismatch(conforms_to_profile(), KEPT)
    assert conforms_to_profile().matches(kept(settings={"app-config": {"SHOP_SWITCH": ""}}))
    assert words in mismatch(conforms_to_profile(), seen)


@pytest.mark.parametrize(
    "value", ["changeme", "CHANGE_ME", "my-secret-1", "xxx", "xxxxxxxx", "aaaaaaaaaaaaaaaa", "TODO"]
)
def test_a_placeholder_is_not_a_secret(value: str) -> None:
    assert configuration.is_placeholder(value)


@pytest.mark.parametrize("value", [LONG, "a8Xxx3Kd9-Qw_Zr5Tn", "Kd9xxxQwZr5Tn"])
def test_random_text_is_a_secret(value: str) -> None:
    assert not configuration.is_placeholder(value)


def test_a_short_signing_key_is_named() -> None:
    short = kept(secrets={"app-secrets": {"DJANGO_SECRET_KEY": LONG[:47]}})
    message = "DJANGO_SECRET_KEY can be guessed: it has 47 characters, and needs at least 50"
    assert mismatch(conforms_to_profile(), short) == message


@pytest.mark.parametrize("encode", [lambda text: text, lambda text: f"url://u:{text}@h", configuration.to_base64])
def test_a_secret_in_a_setting_is_named_but_not_shown(encode: Callable[[str], str]) -> None:
    matcher = configuration.has_no_secret_in_config_maps()
    assert matcher.matches(KEPT)
    message = mismatch(
        matcher, kept(settings={"app-config": {"LOG_LEVEL": encode(SECRETS["redis-secrets"]["password"])}})
    )
    assert "setting LOG_LEVEL of app-config holds the secret redis-secrets/password" in message
    assert LONG not in message


def test_no_secrets_at_all_prove_nothing() -> None:
    with pytest.raises(Unknown):
        configuration.has_no_secret_in_config_maps().matches(replace(KEPT, secrets={}))


def variable(name: str, secret: str, key: str) -> dict[str, Any]:
    return {"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": key}}}


SPEC: dict[str, Any] = {
    "containers": [
        {
            "envFrom": [{"configMapRef": {"name": "app-config"}}],
            "env": [
                {"name": "SHOP_SERVICE", "value": "django"},
                variable("REDIS_PASSWORD", "redis-secrets", "password"),
                {"name": "HOST", "valueFrom": {"configMapKeyRef": {"name": "redis-config", "key": "CLUSTER_DOMAIN"}}},
            ],
        }
    ],
    "volumes": [{"configMap": {"name": "postgres-config"}}, {"configMap": {"name": "nginx-config"}}],
}
ENVIRONMENT = {
    **SETTINGS["app-config"],
    "HOST": "value-1",
    "SHOP_SERVICE": "django",
    "REDIS_PASSWORD": SECRETS["redis-secrets"]["password"],
}
ONE = in_use.PodEnvironment("cache", "redis-0", SPEC, ENVIRONMENT)
SLIM = PROFILE.model_copy(
    update={"configuration": AGREED.model_copy(update={"secrets": {"redis-secrets": {"password": ["cache"]}}})}
)
USED = in_use.RunningConfiguration(SLIM, [ONE], SETTINGS, SECRETS, Versions("1.0.0", {"django-a": "1.0.0"}))


def changed(*, environment: Any = None, env: Any = None) -> in_use.RunningConfiguration:
    container = {**SPEC["containers"][0], **({"env": env} if env is not None else {})}
    pod = replace(ONE, environment={**ENVIRONMENT, **(environment or {})}, spec={**SPEC, "containers": [container]})
    return replace(USED, pods=[pod])


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            changed(environment={"REDIS_PASSWORD": "older"}),
            "REDIS_PASSWORD in redis-0 differs from the current value in Secret redis",
        ),
        (changed(env=[]), "redis-0 does not take password from Secret redis-secrets"),
        (
            changed(env=[{"name": "REDIS_PASSWORD", "value": "plain"}]),
            "REDIS_PASSWORD of redis-0 is written into its manifest",
        ),
        (
            changed(env=[{"name": "URL", "value": f"redis://:{SECRETS['redis-secrets']['password']}@redis"}]),
            "the manifest of redis-0 holds the secret redis-secrets/password",
        ),
    ],
)
def test_a_secret_from_elsewhere_is_named_but_not_shown(seen: Any, words: str) -> None:
    matcher = in_use.use_current_secrets()
    assert matcher.matches(USED), mismatch(matcher, USED)
    assert words in mismatch(matcher, seen)
    assert LONG not in mismatch(matcher, seen)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (
            changed(environment={"LOG_LEVEL": "DEBUG"}),
            "redis-0 runs with LOG_LEVEL=DEBUG, but its ConfigMap has value-1",
        ),
        (changed(environment={"HOST": "other"}), "redis-0 runs with HOST=other"),
        (changed(env=[]), "no pod uses redis-config"),
    ],
)
def test_a_setting_that_is_not_in_use_is_named(seen: Any, words: str) -> None:
    matcher = in_use.use_current_config_maps()
    assert matcher.matches(USED), mismatch(matcher, USED)
    assert words in mismatch(matcher, seen)


def test_another_version_is_named() -> None:
    matcher = in_use.report_configured_version()
    assert matcher.matches(USED)
    assert "django-a reports version 0.9.0" in mismatch(
        matcher, replace(USED, versions=Versions("1.0.0", {"django-a": "0.9.0"}))
    )
    assert "no pod" in mismatch(matcher, replace(USED, versions=None))
