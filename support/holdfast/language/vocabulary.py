"""Registers the parameter types of the steps with behave, and loads the step files.

In a pattern such as `{victim:Victim} {one_off:OneOffFault}`, most types accept a closed list of words. Each word has a
meaning, which is what the step function receives: "the primary database" becomes a `Victim`. The lists depend on the
`StepScope` of the run, because profiles, stores and systems all add words.

Start at `load`. `_general_words` shows which module defines the words of each type.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from decimal import Decimal
from pathlib import Path

import behave
import parse
from behave.matchers import ParseMatcher
from behave.runner_util import PathManager, exec_file
from behave.step_registry import setup_step_decorators

from holdfast.base.errors import Refusal
from holdfast.base.loading import resolve_lazy_imports
from holdfast.base.paths import examples_dir, resolved_source_file, shipped_dir, system_of
from holdfast.checks import dependencies, inspections, named_stores, network_policies, nodes, served
from holdfast.checks.calls import call_counts, proxy_faults
from holdfast.checks.configuration import secrecy, uses
from holdfast.checks.full_recovery import WEBSITE, WHOLE_SYSTEM
from holdfast.checks.quota import quota
from holdfast.checks.victims import generic_victims
from holdfast.checks.web import visitors
from holdfast.checks.workloads import rollout
from holdfast.journeys import step_text
from holdfast.language.own_steps import prefer_team_steps, registry, shipped_definitions
from holdfast.language.step_matchers import parse_matcher, team_types_kept
from holdfast.language.wording.translator import Translator
from holdfast.profiles import GENERAL_FOLDERS, Profile, known_profiles, load_profile, profile_names, rates
from holdfast.profiles.stores import QUEUE, nouns_of
from holdfast.profiles.systems import SYSTEMS, System, Words, resolved, systems_in
from holdfast.scenario import incident
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.victim import Victim, merge_victims
from holdfast.scenario.inspections import refusals
from holdfast.stores.common import failures as store_failures
from holdfast.stores.common import step_vocabulary
from holdfast.stores.common.store_kind import KINDS

# Parameter type -> word -> meaning.
WordsByType = dict[str, dict[str, object]]

# The Host header that customers send. The empty one stands for the host of the Ingress.
NAMES = {"its public name": "", "an unknown name": "nobody.invalid"}
# Each system makes these tokens itself.
_INVALID_CREDENTIALS = (
    "no sign-in",
    "an altered sign-in",
    "an expired sign-in",
    "a forged sign-in",
    "a sign-in without a signature",
)
# The features add "server" where "database" alone could mean the whole store.
_LONG_NAMES = {
    "one database server": "one database",
    "every database server": "every database",
    "the node of one database server": "the node of one database",
}
_NO_SYSTEM = ""  # the owner of the general words
_MATCHES_NOTHING = "(?!)"
_SECONDS_PER_UNIT = {"millisecond": 0.001, "second": 1, "minute": 60, "hour": 3600}


# The scope


@dataclass(frozen=True, slots=True)
class StepScope:
    """The profiles and systems whose words and steps a run can use."""

    profiles: Sequence[Profile]
    systems: Sequence[System]
    stores: Iterable[str] = ()  # names of stores in addition to those in the profiles
    folders: Iterable[str] = ()  # feature folders; one that is named after a kind of store brings that kind in
    chosen_profiles: Sequence[Profile] = ()  # those of `profiles` that the user has selected

    @property
    def kinds(self) -> list[str]:
        """The keys of the kinds of store that a feature folder or a profile names."""
        kinds = []
        for key in KINDS:
            if key in self.folders or any(profile.section(key) for profile in self.profiles):
                kinds.append(key)
        return kinds

    @property
    def nouns(self) -> Sequence[str]:
        """What steps call the stores in this scope, such as "database"."""
        nouns = list(nouns_of(self.kinds))
        if QUEUE in self.folders:
            nouns.append(QUEUE)
        return list(dict.fromkeys(nouns))


@dataclass(slots=True)
class _State:
    """What has been registered with behave. It is global, because behave's registries are."""

    scope: StepScope | None = None
    systems_by_file: dict[Path, list[str]] = field(default_factory=dict)  # has every loaded step file
    globals_by_file: dict[Path, dict[str, object]] = field(default_factory=dict)
    preferred_systems: list[str] = field(default_factory=list)  # those of the running scenario


_STATE = _State()


def scope_of(folders: Iterable[str], chosen: Iterable[str] = ()) -> StepScope:
    """Return the scope of these feature folders and chosen profiles, with the shipped profile of each system in it."""
    folders = list(folders)
    profiles = load_valid_profiles(chosen).values()
    promised_folders: list[str] = []
    for profile in profiles:
        promised_folders.extend(profile.promises)
    systems = systems_in([*promised_folders, *folders])
    shipped_profiles = load_valid_profiles(system.name for system in systems if system.name in known_profiles())
    all_profiles = [*shipped_profiles.values(), *profiles]
    return with_nouns(StepScope(all_profiles, systems, folders=folders, chosen_profiles=list(profiles)))


def load_valid_profiles(names: Iterable[str]) -> dict[str, Profile]:
    """Load the valid profiles among these. The run reports the mistakes of an invalid one when it needs it."""
    profiles = {}
    for name in names:
        with suppress(Refusal):
            profiles[name] = load_profile(name)
    return profiles


def with_nouns(scope: StepScope) -> StepScope:
    """Return a copy of the scope in which steps may also call each store by a noun such as "database"."""
    return replace(scope, stores=scope.nouns)


def registered_scope() -> StepScope:
    """Return the scope of the parameter types that behave knows now."""
    return _STATE.scope or StepScope((), ())


def _full_scope() -> StepScope:
    """Return the scope of every installed system and store, and of the chosen profiles."""
    return scope_of([*SYSTEMS, *KINDS, QUEUE], profile_names())


def _scope_to_list(system: str) -> StepScope:
    """Return the scope of a system. For any other name, return the registered scope, or else the full one."""
    if system in SYSTEMS:
        return scope_of([system])
    return _STATE.scope or _full_scope()


# Step files


class _StepLogic:
    """The modules that a shipped step file imports lazily, so that a run loads only those of the steps that it uses."""

    def __contains__(self, module: str) -> bool:
        return module.partition(".")[0] in ("holdfast", examples_dir().name)


_STEP_LOGIC = _StepLogic()


def load(features: Iterable[str | Path] | None = None) -> None:
    """Register the types, and load the shared steps and those of the systems that the run needs.

    It needs the systems that the chosen profiles promise, and those in whose folders these feature files lie. Without
    features, or if neither a profile nor its folder says what a feature tests, all systems are loaded.
    After `register()` this does nothing, because that caller brings its own copy of the steps.
    """
    if _STATE.scope is not None:
        return
    folders = {system_of(str(file)) for file in features or ()}
    if features is None or (not profile_names() and folders - {*SYSTEMS, *GENERAL_FOLDERS}):
        _load(_full_scope())
    else:
        _load(scope_of(sorted(folders), profile_names()))


@parse_matcher()
@team_types_kept()
def _load(scope: StepScope) -> None:
    """Register a scope's parameter types with behave, and execute its step files."""
    register(scope)
    prefer_team_steps()
    _STATE.systems_by_file = _step_files(scope)
    # behave gives these names to every step file without an import.
    step_globals: dict[str, object] = {"use_step_matcher": behave.use_step_matcher}
    setup_step_decorators(step_globals)
    with PathManager([str(folder) for folder in _shipped_step_folders()]):
        for file, system_names in _STATE.systems_by_file.items():
            # Two systems may have a type of the same name. A step keeps the types that it was defined with.
            for system in systems_in(system_names):
                behave.register_type(**resolved(system.types))
            lazy_modules = _STEP_LOGIC if is_shipped(str(file)) else ()
            _STATE.globals_by_file[file] = {**step_globals, "__lazy_modules__": lazy_modules}
            exec_file(str(file), _STATE.globals_by_file[file])
            behave.use_default_step_matcher()
    registry.translator = Translator(shipped_definitions(), scope.chosen_profiles or scope.profiles)


def import_step_logic() -> None:
    """Import now what the loaded steps would import when they first run."""
    resolve_lazy_imports(_STATE.globals_by_file.values())


def _step_files(scope: StepScope) -> dict[Path, list[str]]:
    """Return the step files of a scope in the order of matching, each with the systems that declare it."""
    systems_by_file: dict[Path, list[str]] = {}
    for file in _shipped_step_files("*.py"):
        belongs_to_store = file.stem.removesuffix("_steps") in KINDS
        if not belongs_to_store and not _needs_other_example(file, scope):
            systems_by_file[file.resolve()] = []
    for key in scope.kinds:
        for file in kind_step_files(key):
            systems_by_file[file.resolve()] = []
    for system in scope.systems:
        for file in _system_step_files(system):
            systems_by_file.setdefault(file.resolve(), []).append(system.name)
    # Journeys come last, or behave would reject a shipped step that an action of a profile happens to match.
    files = sorted(systems_by_file, key=lambda file: file.name == "journey_steps.py")
    return {file: systems_by_file[file] for file in files}


def _shipped_step_folders() -> list[Path]:
    library = shipped_dir() / "steps"
    return [library, library / "examples"]


def _shipped_step_files(pattern: str) -> list[Path]:
    """Return the shipped step files that match a glob.

    They are sorted as if both folders were one, so a file's folder has no effect on which step matches first.
    """
    relative_paths: dict[Path, Path] = {}
    for folder in _shipped_step_folders():
        for file in folder.glob(pattern):
            relative_paths[file] = file.relative_to(folder)
    return sorted(relative_paths, key=lambda file: relative_paths[file])


def _needs_other_example(file: Path, scope: StepScope) -> bool:
    """Return whether a step file imports from the examples, but from none that is in the scope."""
    modules = re.findall(rf"^(?:from|import) {examples_dir().name}\.([\w.]+)", file.read_text("utf-8"), re.MULTILINE)
    imported = [module.partition(".")[0] for module in modules]
    packages_in_scope = {system.name.replace("-", "_") for system in scope.systems}
    return bool(imported) and packages_in_scope.isdisjoint(imported)


def _system_step_files(system: System) -> Iterator[Path]:
    """Yield the step files that a system declares, as absolute paths or as globs in the shipped folders."""
    for path_or_glob in system.steps:
        if Path(path_or_glob).is_absolute():
            yield Path(path_or_glob)
        else:
            yield from _shipped_step_files(str(path_or_glob))


def kind_step_files(key: str) -> list[Path]:
    """Return the step files of a kind of store: the shipped `<key>_steps.py`, and any that its plugin declares."""
    return [*(shipped_dir() / "steps").glob(f"{key}_steps.py"), *KINDS[key].steps]


def owners_of(file: str) -> list[str] | None:
    """Return the systems that declare a step file: [] for a shared file, and None if `load` has not loaded it."""
    return _STATE.systems_by_file.get(resolved_source_file(file))


def is_shipped(file: str) -> bool:
    """Return whether `load` has loaded this file from the shipped `steps/` or `steps/examples/`."""
    if owners_of(file) is None:
        return False
    return resolved_source_file(file).parent in map(resolved_source_file, _shipped_step_folders())


@contextmanager
def all_steps_loaded() -> Iterator[None]:
    """Load the steps and words of all systems for a `with` block, whatever the scope of the run."""
    with temporary_scope(_full_scope()):
        yield


@contextmanager
def temporary_scope(scope: StepScope) -> Iterator[None]:
    """Replace behave's steps and words by those of this scope for a `with` block."""
    saved_scope = _STATE.scope
    saved_files = _STATE.systems_by_file
    saved_registry = dict(vars(registry))
    saved_types = dict(ParseMatcher.TYPE_REGISTRY)
    registry.clear()
    try:
        _load(scope)
        yield
    finally:
        _STATE.scope = saved_scope
        _STATE.systems_by_file = saved_files
        vars(registry).clear()
        vars(registry).update(saved_registry)
        ParseMatcher.TYPE_REGISTRY.update(saved_types)


# Parameter types. `holdfast steps` shows the docstring of a converter after the name of its type.


@parse_matcher()
def register(scope: StepScope | None = None) -> None:
    """Register the parameter types of a scope, by default the full one. This must happen before steps are loaded."""
    scope = scope or _full_scope()
    _STATE.scope = scope
    owners = words_by_owner(scope)
    for type_name in _merge_words(*owners.values()):
        words_by_system = {owner: words.get(type_name, {}) for owner, words in owners.items()}
        general_words = words_by_system.pop(_NO_SYSTEM)
        behave.register_type(**{type_name: _one_of(general_words, words_by_system)})
    for system in scope.systems:
        behave.register_type(**resolved(system.types))
    behave.register_type(Duration=_duration, Count=_count, Percent=_percent, Somebody=_somebody, Rate=_rate)
    behave.register_type(SiteAction=parse.with_pattern(step_text.actions_pattern(scope.profiles))(lambda text: text))


@team_types_kept()
def register_provisionally() -> None:
    """Register the types for steps that are defined before `load`, or under another runner. `load` still runs."""
    register()
    _STATE.scope = None


def prefer_systems(systems: Iterable[System]) -> None:
    """Let these systems decide the meaning of a word that several systems define."""
    _STATE.preferred_systems = [system.name for system in systems]


def _one_of(
    general_words: Mapping[str, object], words_by_system: Mapping[str, Mapping[str, object]] | None = None
) -> object:
    """Return a parameter type that accepts these words, and converts each to its meaning."""
    owners = {_NO_SYSTEM: general_words, **(words_by_system or {})}
    all_words: set[str] = set()
    for words in owners.values():
        all_words.update(words)
    # A regular expression takes the first alternative that fits, and one word may be the beginning of another.
    longest_first = sorted(all_words, key=lambda word: (-len(word), word))
    pattern = "|".join(re.escape(word) for word in longest_first)

    @parse.with_pattern(pattern or _MATCHES_NOTHING)  # type: ignore[untyped-decorator]
    def convert(text: str) -> object:
        search_order = [*_STATE.preferred_systems, *owners]
        owner = next(name for name in search_order if text in owners.get(name, ()))
        return owners[owner][text]

    return convert


class Duration(float):
    """A number of seconds that prints as the step has it: "30 seconds", "2 minutes", "500 milliseconds"."""

    text: str

    def __new__(cls, seconds: float, text: str) -> Duration:
        duration = super().__new__(cls, seconds)
        duration.text = text
        return duration

    def __str__(self) -> str:
        return self.text


@parse.with_pattern(rf"(?:[1-9]\d*(?:\.\d+)?|0\.0*[1-9]\d*) (?:{'|'.join(_SECONDS_PER_UNIT)})s?")  # type: ignore[untyped-decorator]
def _duration(text: str) -> Duration:
    """Such as 500 milliseconds, 1.5 seconds, 30 seconds or 2 minutes."""
    number, unit = text.split()
    return Duration(float(number) * _SECONDS_PER_UNIT[unit.rstrip("s")], text)


@parse.with_pattern(r"\d+")  # type: ignore[untyped-decorator]
def _count(text: str) -> int:
    """A whole number, such as 8."""
    return int(text)


@parse.with_pattern(r"(?:100|\d{1,2}(?:\.\d+)?) %")  # type: ignore[untyped-decorator]
def _percent(text: str) -> Decimal:
    """Such as 95 % or 8.25 %."""
    return Decimal(text.removesuffix(" %"))


@parse.with_pattern(f"{rates.FREQUENCY_PATTERN}|by {rates.USERS_PATTERN}")  # type: ignore[untyped-decorator]
def _rate(text: str) -> str:
    """Such as once a second, 5 times a second, 30 times a minute, or by 20 users."""
    return text.removeprefix("by ")


@parse.with_pattern(step_text.CUSTOMER_PATTERN)  # type: ignore[untyped-decorator]
def _somebody(text: str) -> str:
    """Such as a customer, the customer, another customer, the other customer, the editor, or Alice."""
    return text


# Words


def words_by_owner(scope: StepScope) -> dict[str, WordsByType]:
    """Return the phrases that step parameters accept, by the system that defines them.

    The phrases that apply to any system are under the key "".
    """
    owners = {_NO_SYSTEM: _general_words(scope)}
    for system in scope.systems:
        owners[system.name] = _merge_words(resolved(system.words), _victim_words(resolved(system.victims)))
    return owners


def phrases_by_type(system: str = "") -> WordsByType:
    """Return the phrases that each step parameter type accepts, for one system or for all loaded systems."""
    scope = _scope_to_list(system)
    system_words = [resolved(member.words) for member in scope.systems]
    return _merge_words(_general_words(scope), *system_words, _victim_words(_victims(scope)))


def _general_words(scope: StepScope) -> WordsByType:
    """Return the phrases that each step parameter type accepts for any system, with their values."""
    part_names = _parts(scope)
    victim_words = _victim_words(_general_victims(scope, scope.kinds))
    words: Words = {
        "Part": part_names,
        "Complete": [*part_names, WHOLE_SYSTEM, WEBSITE],
        "Doing": {**{kind: kind for kind in visitors.TRAFFIC_KINDS}, "saving data": "writing"},
        "Site": [WEBSITE],
        "Group": [served.SERVED],
        "Back": incident.NOT_SERVED_PHRASES,
        # How many requests run at once; 0 means all of them.
        "Timing": {"at the same moment": 0, "one after the other": 1},
        "Subject": _primaries(scope),
        "Subjects": {
            **inspections.SUBJECTS,
            **{f"the servers of the {noun}": inspections.servers_of(noun) for noun in scope.nouns},
        },
        "Callers": network_policies.CALLERS,
        "Targets": network_policies.TARGETS,
        "Load": nodes.NODE_PREPARATIONS,
        **victim_words,
        "TimedFault": [*victim_words["TimedFault"], *disturbances.cut_off_phrases([*scope.nouns, *part_names])],
        "Moment": list(dependencies.MOMENTS),
        "Times": call_counts.TIMES,
        "Reason": list(refusals.KUBERNETES_REJECTIONS),
        "Credentials": _INVALID_CREDENTIALS,
        # Shared steps use these three types, but only systems have words for them.
        "Thing": (),
        "Pretence": (),
        "Trial": (),
        "Name": NAMES,
        "Release": rollout.releases(part_names),
        "Used": uses.USES,
        "Readable": secrecy.PLACES,
        "PodRequest": quota.pod_request_phrases(),
    }
    noun_words = [step_vocabulary.vocabulary_for(noun) for noun in scope.nouns]
    kind_words = [KINDS[key].words for key in scope.kinds]
    return _merge_words(words, *noun_words, *kind_words)


def _merge_words(*sources: Words) -> WordsByType:
    """Join the words of each type. A later source overrides the meaning that an earlier one gives to a word."""
    result: WordsByType = {}
    for source in sources:
        for type_name, words in source.items():
            meanings = words if isinstance(words, Mapping) else {word: word for word in words}
            result.setdefault(type_name, {}).update(meanings)
    return result


def parts(system: str = "") -> dict[str, str]:
    """Return the names of the workloads and stores of one system, or of all."""
    return _parts(scope_of([system]) if system in SYSTEMS else _full_scope())


def _parts(scope: StepScope) -> dict[str, str]:
    """Return the names by which steps can refer to workloads and stores, each mapped to itself."""
    names = list(scope.stores)
    if scope.folders:
        # General features name a store's companions after its noun, whatever the profile calls the store.
        for key in scope.kinds:
            section = KINDS[key].section
            names.extend(f"{section.noun} {word}" for word in section.companion_keys.values())
    for profile in scope.profiles:
        names.extend(profile.entries)
    return {name: name for name in names}


def _primaries(scope: StepScope) -> dict[str, inspections.LookUp]:
    """Map the step phrase "the primary of the <store>" to a lookup of that store's primary, for each store."""
    stores = set(scope.stores)
    for profile in scope.profiles:
        stores.update(profile.stores)
    return {f"the primary of the {name}": inspections.primary_of(name) for name in sorted(stores)}


# Victims: the targets of faults


def all_victims(system: str = "") -> list[Victim]:
    """Return the fault targets that steps can name: the general ones, and those of one or all loaded systems."""
    return _victims(_scope_to_list(system))


def _victims(scope: StepScope) -> list[Victim]:
    """Return the fault targets that steps can name in a scope: the general ones, and those of its systems."""
    victims = _general_victims(scope, scope.kinds)
    for system in scope.systems:
        victims.extend(resolved(system.victims))
    return victims


def _general_victims(scope: StepScope, kinds: Iterable[str]) -> list[Victim]:
    """Return the victims that belong to no system: stores, workloads, nodes, and calls through the fault proxy."""
    victims: list[Victim] = []
    for noun in scope.nouns:
        victims.extend(store_failures.victims(noun))  # such as "the primary database"
    victims.extend(named_stores.victims(scope.profiles))
    victims.extend(generic_victims(_parts(scope), scope.nouns))
    for key in kinds:
        victims.extend(KINDS[key].victims)
    return [*merge_victims(victims), *proxy_faults.victims(_proxied_services(scope))]


def _proxied_services(scope: StepScope) -> list[str]:
    """Return the services whose calls can go through the fault proxy."""
    proxied_services: set[str] = set()
    for profile in scope.profiles:
        if profile.fault_proxy:
            proxied_services.update(profile.fault_proxy.routes)
    return sorted(proxied_services)


def _victim_words(victims: Sequence[Victim]) -> Words:
    """Return the step phrases for these fault targets: names, one-off faults and timed faults."""
    one_off_faults: list[str] = []
    timed_faults: list[str] = []
    for victim in victims:
        one_off_faults.extend(victim.one_off_faults)
        timed_faults.extend(victim.timed_faults)
    by_name = {victim.name: victim for victim in victims}
    by_name |= {long: by_name[short] for long, short in _LONG_NAMES.items() if short in by_name}
    return {"Victim": by_name, "OneOffFault": one_off_faults, "TimedFault": timed_faults}


def shipped_actions() -> Iterator[tuple[str, object]]:
    """Yield (phrase, implementation) for each shipped step phrase in the registered scope that may inject a fault."""
    scope = registered_scope()
    shipped_kinds = [key for key in scope.kinds if KINDS.package_of(key).startswith("holdfast.")]
    victims = _general_victims(scope, shipped_kinds)
    for system in scope.systems:
        if is_example(system):
            victims.extend(resolved(system.victims))
    for victim in victims:
        for wording, action in victim.actions().items():
            yield f"{victim.name} {wording}", action
    yield from {**nodes.NODE_PREPARATIONS, **rollout.releases(_parts(scope))}.items()


def is_example(system: System) -> bool:
    """Return whether a system is one of the shipped examples."""
    return system.name in SYSTEMS and SYSTEMS.package_of(system.name).startswith(f"{examples_dir().name}.")
