"""The work for each website does not grow with the number of websites. These tests count calls, and time nothing."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import patch

import pytest
import yaml

from holdfast.language import vocabulary
from holdfast.profiles import Profile, load_profile
from holdfast.runner.inapplicable_steps import applicability_in


def write_profile(file: Path, websites: int, **keys: object) -> str:
    names = [f"shop{number}" for number in range(websites)]
    body = {
        "promises": ["web"],
        "cluster": {"namespace": "shop"},
        "workloads": {name: {"deployment": name, "port": 80, "replicas": 2} for name in names},
        "web": {f"{name} site": {"url": f"http://{name}", "workloads": [name]} for name in names},
    }
    file.write_text(yaml.safe_dump(body | keys))
    return str(file)


def test_a_profile_is_validated_again_only_if_it_has_changed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    variable = {"variables": {"SHOP_NAMESPACE": "validated-once"}, "cluster": {"namespace": "${SHOP_NAMESPACE}"}}
    file = write_profile(tmp_path / "shop.yaml", 2, **variable)
    with patch.object(Profile, "model_validate", wraps=Profile.model_validate) as validate:
        assert load_profile(file) == load_profile(file)
    assert validate.call_count == 1
    monkeypatch.setenv("SHOP_NAMESPACE", "another")
    assert load_profile(file).cluster.namespace == "another"
    write_profile(Path(file), 3, **variable)
    assert len(load_profile(file).web) == 3


def test_the_phrases_for_the_workloads_are_not_built_for_each_website(tmp_path: Path) -> None:
    counts = []
    for websites in (2, 20):
        file = write_profile(tmp_path / "shop.yaml", websites)
        with patch.object(vocabulary, "words_by_owner", wraps=vocabulary.words_by_owner) as build:
            applicability_in("/team/features/web/a.feature", [file])
        counts.append(build.call_count)
    assert counts[0] == counts[1]
