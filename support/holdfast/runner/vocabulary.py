"""The parameter types of the steps, and the loading of the step files of the systems in play."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path

import behave
import parse
from behave.matchers import ParseMatcher
from behave.runner_util import PathManager, exec_file
from behave.step_registry import setup_step_decorators

from holdfast.base.errors import Refusal
from holdfast.base.paths import examples_dir, shipped_dir
from holdfast.checks import dependencies, inspections, network_policies, nodes, served
from holdfast.checks.calls import call_counts, proxy_faults
from holdfast.checks.completeness import WEBSITE, WHOLE_SYSTEM
from holdfast.checks.configuration import secrecy, uses
from holdfast.checks.quota import quota
from holdfast.checks.victims import general
from holdfast.checks.web import visitors
from holdfast.checks.workloads import rollout
from holdfast.clients import jwt
from holdfast.failover import words as store_words
from holdfast.failover.store import KINDS
from holdfast.journeys import step_text
from holdfast.profiles import GENERAL, Profile, known_profiles, load_profile, profile_names
from holdfast.profiles.stores import QUEUE, nouns_of
from holdfast.profiles.systems import SYSTEMS, System, Words, resolved, systems_in
from holdfast.report.labels import system_of
from holdfast.runner.own_steps import prefer_own_steps, registry
from holdfast.runner.step_matchers import parse_matcher, team_types_kept
from holdfast.scenario import incident
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.victim import Victim, merged
from holdfast.scenario.judging import refusals


class Duration(float):
    """Seconds that know how they were written: "30 seconds", "2 minutes", "500 milliseconds"."""

    text: str

    def __new__(cls, seconds: float, text: str) -> Duration:
        made = super().__new__(cls, seconds)
        made.text = text
        return made

    def __str__(self) -> str:
        return self.text


_SECONDS = {"millisecond": 0.001, "second": 1, "minute": 60, "hour": 3600}


@parse.with_pattern(rf"(?:[1-9]\d*(?:\.\d+)?|0\.0*[1-9]\d*) (?:{'|'.join(_SECONDS)})s?")  # type: ignore[untyped-decorator]
def _duration(text: str) -> Duration:
    """Such as 500 milliseconds, 1.5 seconds, 30 seconds or 2 minutes."""
    number, unit = text.split()
    return Duration(float(number) * _SECONDS[unit.rstrip("s")], text)


@parse.with_pattern(r"\d+")  # type: ignore[untyped-decorator]
def _count(text: str) -> int:
    """A whole number, such as 8."""
    return int(text)


@parse.with_pattern(r"(?:100|\d{1,2}(?:\.\d+)?) %")  # type: ignore[untyped-decorator]
def _percent(text: str) -> Decimal:
    """Such as 95 % or 8.25 %."""
    return Decimal(text.removesuffix(" %"))


@parse.with_pattern(step_text.WHO)  # type: ignore[untyped-decorator]
def _who(text: str) -> str:
    """Such as a customer, the customer, another customer, the other customer, the editor, or Alice."""
    return text


@dataclass(frozen=True, slots=True)
class Scope:
    """The profiles and systems whose words are meant."""

    profiles: Sequence[Profile]
    systems: Sequence[System]
    stores: Iterable[str] = ()  # names of stores beyond those of the profiles
    folders: Iterable[str] = ()  # of features; one may be named like a kind of store

    @property
    def kinds(self) -> list[str]:
        """The kinds of stores in play."""
        return [key for key in KINDS if key in self.folders or any(one.section(key) for one in self.profiles)]

    @property
    def nouns(self) -> Sequence[str]:
        """What sentences call the stores in play."""
        return list(dict.fromkeys([*nouns_of(self.kinds), *([QUEUE] if QUEUE in self.folders else [])]))


@dataclass(slots=True)
class _State:
    """Global, as behave's registries of types and steps are."""

    scope: Scope | None = None  # what is registered
    files: dict[Path, list[str]] = field(default_factory=dict)  # those loaded, each with its systems
    preferred: list[str] = field(default_factory=list)  # the systems of the running scenario


_STATE = _State()
# Host names under which customers visit; empty: the one of the Ingress.
NAMES = {"its public name": "", "an unknown name": "nobody.invalid"}


def readable(names: Iterable[str]) -> dict[str, Profile]:
    """Those of these profiles that load; the run refuses the others with their mistakes when it needs them."""
    found = {}
    for name in names:
        with suppress(Refusal):
            found[name] = load_profile(name)
    return found


def scope_of(folders: Iterable[str], chosen: Iterable[str] = ()) -> Scope:
    """What these folders of features and these profiles name, with the shipped profile of each such system."""
    profiles, folders = readable(chosen).values(), list(folders)
    systems = systems_in([*(folder for profile in profiles for folder in profile.promises), *folders])
    shipped = readable(one.name for one in systems if one.name in known_profiles())
    return with_nouns(Scope([*shipped.values(), *profiles], systems, folders=folders))


def with_nouns(scope: Scope) -> Scope:
    """The scope in which each store in play may be called by its noun, too."""
    return replace(scope, stores=scope.nouns)


def _named(system: str = "") -> Scope:
    """That of one system; for any other name, everything that is installed or chosen."""
    return scope_of([system]) if system in SYSTEMS else scope_of([*SYSTEMS, *KINDS, QUEUE], profile_names())


def _listed(system: str) -> Scope:
    return _STATE.scope if _STATE.scope and system not in SYSTEMS else _named(system)


def _of_all(scope: Scope) -> Words:
    """The words that belong to no system."""
    named, victims = _parts(scope), _general_victims(scope, scope.kinds)
    of_stores = [*map(store_words.words, scope.nouns), *(KINDS[key].words for key in scope.kinds)]
    others: Words = {
        "Part": named,
        "Complete": [*named, WHOLE_SYSTEM, WEBSITE],
        "Doing": list(visitors.DOING),
        "Site": [WEBSITE],
        "Group": [served.SERVED],
        "Back": incident.BACK,
        # Concurrency; 0: unlimited.
        "Timing": {"at the same moment": 0, "one after the other": 1},
        "Subject": leaders(scope),
        "Subjects": {
            **inspections.SUBJECTS,
            **{f"the servers of the {noun}": inspections.servers_of(noun) for noun in scope.nouns},
        },
        "Callers": network_policies.CALLERS,
        "Targets": network_policies.TARGETS,
        "Load": nodes.LOADS,
        **_of_victims(victims),
        "Trouble": [*_of_victims(victims)["Trouble"], *disturbances.troubles([*scope.nouns, *named])],
        "Moment": list(dependencies.MOMENTS),
        "Times": call_counts.TIMES,
        "Reason": list(refusals.OF_THE_PLATFORM),
        "Credentials": list(jwt.FORGERIES),
        # General steps that only systems have words for.
        "Thing": (),
        "Pretence": (),
        "Trial": (),
        "Name": NAMES,
        "Release": rollout.releases(named),
        "Used": uses.USES,
        "Readable": secrecy.PLACES,
        "Demand": quota.demands(),
    }
    return _merged(others, *of_stores)


def _of_victims(victims: Sequence[Victim]) -> Words:
    return {
        "Victim": {one.name: one for one in victims},
        "Loss": [loss for one in victims for loss in one.losses],
        "Trouble": [trouble for one in victims for trouble in one.troubles],
    }


def _merged(*sources: Words) -> dict[str, dict[str, object]]:
    found: dict[str, dict[str, object]] = {}
    for kind, words in (item for source in sources for item in source.items()):
        found.setdefault(kind, {}).update(words if isinstance(words, Mapping) else {word: word for word in words})
    return found


def words_by_owner(scope: Scope) -> dict[str, dict[str, dict[str, object]]]:
    """System ("" for none) -> parameter type -> word -> meaning, former words included."""
    found = {"": _merged(_of_all(scope))}
    for system in scope.systems:
        own = found[system.name] = _merged(resolved(system.words), _of_victims(resolved(system.victims)))
        today = _merged(found[""], own)
        for kind, former in resolved(system.former_words).items():
            own.setdefault(kind, {}).update({old: today[kind][new] for old, new in former.items()})
    return found


def closed_lists(system: str = "") -> dict[str, dict[str, object]]:
    """Parameter type -> word -> meaning, of one system or of all that are loaded, without former words."""
    scope = _listed(system)
    return _merged(_of_all(scope), *(resolved(one.words) for one in scope.systems), _of_victims(_victims(scope)))


def parts(system: str = "") -> dict[str, str]:
    """The names that profiles give to workloads and stores."""
    return _parts(_named(system))


def _parts(scope: Scope) -> dict[str, str]:
    # General features name a store's companions after its noun, whatever the profile calls the store.
    sections = [KINDS[key].section for key in scope.kinds] if scope.folders else []
    companions = [f"{one.noun} {word}" for one in sections for word in one.companion_keys.values()]
    entries = [entry for one in scope.profiles for entry in one.entries]
    return {name: name for name in (*scope.stores, *companions, *entries)}


def leaders(scope: Scope) -> dict[str, inspections.LookUp]:
    """The primary of each store."""
    stores = {*scope.stores, *(name for profile in scope.profiles for name in profile.stores)}
    return {f"the leader of the {name}": inspections.leader_of(name) for name in sorted(stores)}


def all_victims(system: str = "") -> list[Victim]:
    """Every target of a fault: the general ones, and those of one system or of all."""
    return _victims(_listed(system))


def _victims(scope: Scope) -> list[Victim]:
    return [
        *_general_victims(scope, scope.kinds),
        *(victim for one in scope.systems for victim in resolved(one.victims)),
    ]


def _general_victims(scope: Scope, kinds: Iterable[str]) -> list[Victim]:
    called = {name for one in scope.profiles if one.fault_proxy for name in one.fault_proxy.routes}
    of_nouns = [one for noun in scope.nouns for one in store_words.victims(noun)]
    of_kinds = [one for key in kinds for one in KINDS[key].victims]
    found = merged([*of_nouns, *general(_parts(scope), scope.nouns), *of_kinds])
    if not any(QUEUE in (*one.nouns, *one.entries) for one in scope.profiles):  # a team's steps may have that word
        found = [replace(one, yields=True) if QUEUE in one.name.split() else one for one in found]
    return [*found, *proxy_faults.victims(sorted(called))]


def prefer(systems: Iterable[System]) -> None:
    """From now on a word that several systems define has the meaning that these give it."""
    _STATE.preferred = [one.name for one in systems]


def _one_of(words: Mapping[str, object], own: Mapping[str, Mapping[str, object]] | None = None) -> object:
    """A type for a closed list of words: the general ones, and those of each system."""
    owners = {"": words, **(own or {})}
    known = sorted({word for one in owners.values() for word in one}, key=lambda word: (-len(word), word))

    @parse.with_pattern("|".join(map(re.escape, known)) or "(?!)")  # type: ignore[untyped-decorator]
    def convert(text: str) -> object:
        return next(owners[name][text] for name in (*_STATE.preferred, *owners) if text in owners.get(name, ()))

    return convert


@parse_matcher()
def register(scope: Scope | None = None) -> None:
    """Registers the parameter types with behave, by default of all systems; must run before steps are loaded."""
    _STATE.scope = scope = scope or _named()
    owners = words_by_owner(scope)
    for kind in {kind for lists in owners.values() for kind in lists}:
        own = {name: lists.get(kind, {}) for name, lists in owners.items()}
        behave.register_type(**{kind: _one_of(own.pop(""), own)})
    for system in scope.systems:
        behave.register_type(**resolved(system.types))
    behave.register_type(Duration=_duration, Count=_count, Percent=_percent, Somebody=_who)
    behave.register_type(SiteAction=parse.with_pattern(step_text.pattern(scope.profiles))(lambda text: text))


@team_types_kept()
def register_meanwhile() -> None:
    """For steps that are defined before `load`, or under another runner; `load` still does its work afterwards."""
    register()
    _STATE.scope = None


def registered() -> Scope:
    """The scope of the parameter types that behave knows now."""
    return _STATE.scope or Scope((), ())


def owners_of(file: str) -> list[str] | None:
    """The systems whose step file this is: none for a general one, None for one that `load` has not loaded."""
    return _STATE.files.get(Path(file).resolve())


def is_shipped(file: str) -> bool:
    """Whether `load` has loaded this step file from the shipped `steps/`."""
    return owners_of(file) is not None and Path(file).resolve().parent == (shipped_dir() / "steps").resolve()


def is_example(system: System) -> bool:
    """Whether a system is one of the shipped examples."""
    return system.name in SYSTEMS and SYSTEMS.package_of(system.name).startswith(f"{examples_dir().name}.")


def shipped_actions() -> Iterator[tuple[str, object]]:
    """Each shipped word of the registered scope that may inject a fault, with its meaning."""
    scope = registered()
    victims = _general_victims(scope, [key for key in scope.kinds if KINDS.package_of(key).startswith("holdfast.")])
    victims += [victim for system in filter(is_example, scope.systems) for victim in resolved(system.victims)]
    yield from ((f"{victim.name} {fate}", action) for victim in victims for fate, action in victim.actions().items())
    yield from {**nodes.LOADS, **rollout.releases(_parts(scope))}.items()


def _step_files(scope: Scope) -> dict[Path, list[str]]:
    """File -> the systems that name it. One that none names is loaded unless its example or store is not in play."""
    folder, found, systems = shipped_dir() / "steps", dict[Path, list[str]](), scope.systems
    for file in sorted(folder.glob("*.py")):
        if file.stem.removesuffix("_steps") in KINDS:
            continue
        imported = re.findall(rf"^(?:from|import) {examples_dir().name}\.(\w+)", file.read_text("utf-8"), re.MULTILINE)
        if not imported or any(one.name.replace("-", "_") in imported for one in systems):
            found[file.resolve()] = []
    found.update({file.resolve(): [] for key in scope.kinds for file in kind_step_files(key)})
    for system in systems:
        for one in system.steps:
            for file in [Path(one)] if Path(one).is_absolute() else sorted(folder.glob(str(one))):
                found.setdefault(file.resolve(), []).append(system.name)
    # Last, or behave would refuse a shipped sentence that an action of a profile happens to match.
    return dict(sorted(found.items(), key=lambda one: one[0].name == "journey_steps.py"))


def kind_step_files(key: str) -> list[Path]:
    """The step files of a kind of store: the shipped one of its name, or those that its package names."""
    return [*(shipped_dir() / "steps").glob(f"{key}_steps.py"), *KINDS[key].steps]


def load(features: Iterable[str | Path] | None = None) -> None:
    """Registers the types and loads the general steps and those of the systems in play.

    In play is what the chosen profiles promise and what these feature files lie in; all systems for None, and for a
    feature whose subject nothing names. Does nothing after `register()`: that caller brings its own copy of the steps.
    """
    if _STATE.scope is None:
        folders = {system_of(str(file)) for file in features or ()}
        unknown = features is None or (not profile_names() and folders - {*SYSTEMS, *GENERAL})
        _load(_named() if unknown else scope_of(sorted(folders), profile_names()))


@parse_matcher()
@team_types_kept()
def _load(scope: Scope) -> None:
    register(scope)
    prefer_own_steps()
    _STATE.files = _step_files(scope)
    names: dict[str, object] = {"use_step_matcher": behave.use_step_matcher}
    setup_step_decorators(names)  # what behave gives to a step file without an import
    with PathManager([str(shipped_dir() / "steps")]):
        for file, owners in _STATE.files.items():
            for system in systems_in(owners):
                behave.register_type(**resolved(system.types))  # a step keeps the types it was defined with
            exec_file(str(file), dict(names))
            behave.use_default_step_matcher()


def everything() -> AbstractContextManager[None]:
    """Meanwhile behave knows the steps and words of all systems: to explain a sentence that is not in play."""
    return only(_named())


@contextmanager
def only(scope: Scope) -> Iterator[None]:
    """Meanwhile behave knows the steps and words of this scope, and no others."""
    before, steps, types = (_STATE.scope, _STATE.files), registry.steps, dict(ParseMatcher.TYPE_REGISTRY)
    registry.clear()
    try:
        _load(scope)
        yield
    finally:
        (_STATE.scope, _STATE.files), registry.steps = before, steps
        ParseMatcher.TYPE_REGISTRY.update(types)
