"""What operators can order, in the words of the features, and what scenarios find there when they begin."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence

from holdfast import Unknown
from holdfast_examples.bud_stack.binding.platform import Platform
from holdfast_examples.bud_stack.binding.records import Work
from holdfast_examples.bud_stack.binding.work import forms, progress, targets
from holdfast_examples.bud_stack.binding.work.forms import CLUSTER, MODEL, ORDINARY

Order = Callable[[Platform], Sequence[Work]]  # fills in the forms

_NOWHERE = "https://127.0.0.1:1"  # whoever asks there is refused at once
_SPARE = "bud/echo-spare"  # of one scenario alone, which removes it from the catalogue
SLOW = "bud/echo-slow"  # answers one question at a time


def set_up(system: Platform, works: Sequence[Work]) -> Sequence[Work]:
    """Starts what the scenario builds on, and waits for it. Raises Broken when it is not completed."""
    forms.press(system, works)
    progress.complete(system, works)
    return works


def add_cluster(system: Platform) -> Work:
    """One more."""
    return set_up(system, [forms.for_cluster(system, targets.make(system))])[0]


def the_cluster(system: Platform) -> Work:
    """The first that was ordered, as soon as it is available; a new one when there is none."""
    added = next((work for work in system.ordered if work.kind == CLUSTER), None) or add_cluster(system)
    progress.complete(system, [added])
    return added


def the_model(system: Platform) -> Work:
    """The first that was ordered, as soon as it runs. Raises Unknown when there is none."""
    deployed = next((work for work in system.ordered if work.kind == MODEL), None)
    if deployed is None:
        raise Unknown("no step has deployed a model yet")
    progress.complete(system, [deployed])
    return deployed


def running(system: Platform) -> list[Work]:
    """Every model of the scenario that was completed, and not removed since."""
    return [one for one in system.ordered if one.kind == MODEL and one.now.status == progress.DONE and not one.removed]


def add_neighbour(system: Platform) -> None:
    """Another model, of another customer, on a cluster of its own."""
    first = the_model(system)
    set_up(system, [forms.for_model(system, system.new_customer(), add_cluster(system), "bud/echo-other")])
    system.current = [first]


def _models(uri: str = ORDINARY, users: Sequence[int] = (1,)) -> Order:
    """One for each of these numbers of users."""
    return lambda system: [forms.for_model(system, system.customer, the_cluster(system), uri, one) for one in users]


def _unused_model(system: Platform) -> Sequence[Work]:
    """Raises Unknown when somebody does use it."""
    using = "SELECT e.name FROM endpoint e JOIN model ON model.id = model_id WHERE uri = %s AND e.status <> 'deleted'"
    if others := system.rows(using, _SPARE):
        raise Unknown(f"{others[0]['name']} uses {_SPARE}; what a killed run has left goes when it is ten minutes old")
    return _models(_SPARE)(system)


def _cluster(file: Callable[[targets.Target], str] = targets.Target.access_file) -> Order:
    return lambda system: [forms.for_cluster(system, target := targets.make(system), file(target))]


def _without_a_right(system: Platform) -> Sequence[Work]:
    return [forms.for_cluster(system, targets.make(system, verbs=["get", "list", "create", "patch"]))]


MODELS: Mapping[str, Order] = {
    "a model": _models(),
    "a model for eight users": _models(users=[8]),  # each instance serves four
    "a model that nobody else uses": _unused_model,
    "a model that starts slowly": _models("bud/echo-late"),
    "a damaged model": _models("bud/echo-damaged"),
    "a model that crashes": _models("bud/echo-crash"),
    "a model that never gets ready": _models("bud/echo-never-ready"),
    "a model that only answers with errors": _models("bud/echo-mute"),
    "five models at the same moment": _models(users=[1] * 5),
    "a slow model twice, for one user and for two users": _models(SLOW, [1, 2]),
}
OTHERS: Mapping[str, Order] = {
    "a cloud model": lambda system: [forms.for_cloud_model(system)],
    "a cloud model of unknown origin": lambda system: [forms.for_cloud_model(system, "nobody")],
    "a cluster": _cluster(),
    "a cluster that cannot be reached": _cluster(lambda target: target.access_file(server=_NOWHERE)),
    "a cluster with a wrong credential": _cluster(lambda target: target.access_file(token=secrets.token_hex(16))),
    "a cluster that grants too few rights": _without_a_right,
    "a cluster for the second time": lambda system: [forms.for_cluster(system, the_cluster(system).target)],
}
