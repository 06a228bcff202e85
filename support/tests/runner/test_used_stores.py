"""A website may use a store of any kind, and two of one noun."""

from __future__ import annotations

from types import SimpleNamespace

from behave.step_registry import registry

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.fault_plan.listing import scope_of
from holdfast.language import step_faults, vocabulary
from holdfast.profiles import Profile
from holdfast.runner import inapplicable_steps
from holdfast.runner.feature_targets import expand_for_targets
from holdfast.stores.common.base_store import find_any_store
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_hits import world_of

ACCOUNT = {"account": {"secret": "app/password", "user": "app", "database": "app"}}
STORES = {
    "mysql": ("orders", "database", {"galera": True, **ACCOUNT}),
    "mongodb": ("documents", "database", {"database": "app"}),
    "rabbitmq": ("broker", "queue", {"user": "app", "password": "app/password", "queues": ["mails"]}),
    "kafka": ("events", "queue", {"topics": ["clicks"]}),
}


def test_each_store_that_a_website_uses_crashes_and_falls_silent_by_its_name() -> None:
    body = {
        key: {name: {"statefulset": name, "service": name, "replicas": 3, **more}}
        for key, (name, _, more) in STORES.items()
    }
    site = {"url": "http://site", "workloads": ["site"], "uses": [name for name, *_ in STORES.values()]}
    body |= {"workloads": {"site": {"deployment": "site"}}, "web": {"notes": site}}
    profile = Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "app"}, **body})
    with vocabulary.temporary_scope(scope_of(profile)):
        shipped = [
            parsed for _, parsed in features_of(shipped_dir() / "features/web") if "needs.web.uses" in parsed.tags
        ]
        for feature, (name, noun, _) in zip(expand_for_targets(shipped, {"p": profile}), STORES.values(), strict=True):
            world = world_of(FakeApi(), profile, "notes")
            told = [
                step.name
                for scenario in feature.walk_scenarios()
                for step in scenario.steps
                if step.step_type == "when"
            ]
            assert told == [
                f'the {noun} "{name}" that it uses {it}' for it in ("crashes", "does not respond for 30 seconds")
            ]
            matches = [registry.find_match(SimpleNamespace(step_type="when", name=step_name)) for step_name in told]
            (crash,), (silence,) = (step_faults.resolve_step_faults(match, world) for match in matches)
            assert [[*hit.workloads(world.installation)] for hit in (crash, silence)] == [[name], ["site"]]
            assert find_any_store(world.installation, noun).name == name


def test_a_website_that_uses_only_a_queue_fits_the_feature_about_its_stores(monkeypatch) -> None:
    name, _, more = STORES["rabbitmq"]
    body = {"rabbitmq": {name: {"statefulset": name, "service": name, **more}}, "cluster": {"namespace": "app"}}
    body |= {"web": {"notes": {"url": "http://site", "uses": [name]}}, "promises": ["web"]}
    profile = Profile.model_validate(body)
    monkeypatch.setattr(vocabulary, "load_valid_profiles", lambda _: {"p": profile})
    with vocabulary.temporary_scope(scope_of(profile)):
        shipped = [
            parsed for _, parsed in features_of(shipped_dir() / "features/web") if "needs.web.uses" in parsed.tags
        ]
        assert (
            inapplicable_steps.find_inapplicable_steps(
                [scenario for feature in shipped for scenario in feature.walk_scenarios()], registry
            )
            == []
        )
