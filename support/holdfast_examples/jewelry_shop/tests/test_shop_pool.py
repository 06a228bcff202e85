"""While the database is down, one request per process waits for it, and the others fail at once."""

from __future__ import annotations

import importlib.util
import sys
import time
from pathlib import Path
from types import ModuleType, SimpleNamespace

import pytest

_CODE = Path(__file__).parents[1] / "app/shop/database/base.py"


class TooManyRequests(Exception):
    pass


class LateError(Exception):
    pass


class DjangosWrapper:
    def __init__(self, waiting):
        self.pool = SimpleNamespace(get_stats=lambda: {"requests_waiting": waiting})

    def get_new_connection(self, _):
        return "connection"


@pytest.fixture
def world():
    """The fake state: whether the database is down, and the current request."""
    return SimpleNamespace(away=True, request=SimpleNamespace(deadline=time.monotonic() + 10))


@pytest.fixture
def wrapper(monkeypatch, world):
    """Load the shop's DatabaseWrapper class with fakes for Django, the pool and the rest of the shop."""
    modules = {
        "django": {},
        "django.db": {},
        "django.db.backends": {},
        "django.db.backends.postgresql": {},
        "django.db.backends.postgresql.base": {"DatabaseWrapper": DjangosWrapper},
        "psycopg_pool": {"TooManyRequests": TooManyRequests},
        "psycopg_pool.base": {"AttemptWithBackoff": SimpleNamespace()},
        "shop": {},
        "shop.database": {},
        "shop.database.connection": {"DeadlineExceededError": LateError},
        "shop.health": {},
        "shop.health.checker": {"database_is_down": lambda: world.away},
        "shop.request": {"current_request": lambda: world.request},
    }
    for name, parts in modules.items():
        module = ModuleType(name)
        vars(module).update(parts)
        monkeypatch.setitem(sys.modules, name, module)
    spec = importlib.util.spec_from_file_location("base_alone", _CODE)
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module.DatabaseWrapper


def test_a_second_request_is_rejected_while_the_database_is_down(wrapper):
    with pytest.raises(TooManyRequests):
        wrapper(waiting=1).get_new_connection({})


def test_the_first_request_waits_while_the_database_is_down(wrapper):
    assert wrapper(waiting=0).get_new_connection({}) == "connection"


def test_requests_may_queue_while_the_database_is_up(wrapper, world):
    world.away = False
    assert wrapper(waiting=3).get_new_connection({}) == "connection"


def test_callers_outside_a_request_always_wait(wrapper, world):
    world.request = None
    assert wrapper(waiting=3).get_new_connection({}) == "connection"


def test_a_request_past_its_deadline_gets_no_connection(wrapper, world):
    world.request.deadline = time.monotonic() - 1
    with pytest.raises(LateError):
        wrapper(waiting=0).get_new_connection({})
