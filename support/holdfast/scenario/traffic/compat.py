"""Keeps the flat fields and the method names of `Traffic` from earlier releases working. New code needs none of it."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import MISSING, dataclass, field, fields, replace
from typing import TYPE_CHECKING, Any, Self

from holdfast.base.waiting import Deadline
from holdfast.observer.run import ProbeRun
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.traffic.probes import RateCeiling
from holdfast.scenario.traffic.results import ReportedOutages
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.traffic.watch import RecoveryPromise
from holdfast.verdicts.attempts import Journal
from holdfast.verdicts.ledger import StoredRow

# Released field -> the part of Traffic that has it now, and its name there.
MOVED_FIELDS = {
    "needed": ("specification", "min_successes"),
    "beside": ("specification", "peer_probes"),
    "needed_writes": ("specification", "min_writes"),
    "needed_in_failure": ("specification", "min_requests_since_fault"),
    "needed_in_release": ("specification", "min_requests_in_release"),
    "needed_in_effect": ("specification", "min_requests_in_effect"),
    "titles": ("specification", "titles"),
    "who": ("specification", "clients_noun"),
    "written": ("specification", "writes_noun"),
    "groups": ("specification", "groups"),
    "most": ("specification", "max_rate"),
    "dense": ("specification", "dense_during_fault"),
    "goes_on": ("specification", "continues_after_verdict"),
    "patience": ("specification", "response_timeout_s"),
    "sending_s": ("specification", "sending_s"),
    "target": ("specification", "target"),
    "gives_up": ("specification", "gives_up_early"),
    "proxied": ("specification", "proxied_probes"),
    "more_writers": ("specification", "extra_writers"),
    "consumers": ("specification", "consumers"),
    "journal": ("running_probes", "final_journal"),
    "others": ("running_probes", "extra_runs"),
    "instances": ("running_probes", "addressed_pods"),
    "must_write": ("running_probes", "required_writers"),
    "abandoned": ("running_probes", "abandoned"),
    "names": ("running_probes", "pod_names"),
    "companions": ("running_probes", "companion_runs"),
    "companion_targets": ("running_probes", "companion_targets"),
    "_allowed": ("running_probes", "ceiling"),
    "settled_until": ("fault_watch", "settled_until"),
    "faulted": ("fault_watch", "fault_began"),
    "promised": ("fault_watch", "promised"),
    "given_up": ("fault_watch", "given_up"),
    "meanwhile": ("fault_watch", "on_recovered"),
    "promised_gap": ("step_results", "gap_limit_s"),
    "judged_since": ("step_results", "gaps_judged_since"),
    "promised_answer": ("step_results", "response_limit_s"),
    "lost": ("step_results", "lost_writes"),
    "conclusions": ("step_results", "conclusions"),
    "invalid": ("step_results", "invalid"),
    "drained": ("step_results", "drained"),
}
RENAMED_METHODS = {"hurry": "raise_rate_for_sample", "thicken": "raise_rate_for_fault", "thin_out": "lower_rate"}

_NOT_GIVEN: Any = object()  # leaves the part's value as it is


@dataclass
class ReleasedTraffic:
    """Accepts the released constructor arguments in their order, and forwards each moved field to its part.

    They remain dataclass fields, because plugins derive dataclasses from `Traffic` and call `dataclasses.replace`.
    That function passes every field of the original, which would undo a new `specification`. It also passes
    `_original_spec`, by which the constructor recognises the values that were merely copied.
    """

    specification: TrafficSpec = field(default_factory=TrafficSpec, kw_only=True)  # later arguments amend it
    run: ProbeRun
    ledger: str
    leading: str
    _original_spec: TrafficSpec | None = field(default=None, kw_only=True, repr=False, compare=False)
    journal: Journal | None = _NOT_GIVEN
    others: list[ProbeRun] = _NOT_GIVEN
    instances: list[str] = _NOT_GIVEN
    settled_until: float = _NOT_GIVEN
    needed: int = _NOT_GIVEN
    beside: Sequence[str] = _NOT_GIVEN
    needed_writes: int = _NOT_GIVEN
    needed_in_failure: int = _NOT_GIVEN
    needed_in_release: int = _NOT_GIVEN
    needed_in_effect: int = _NOT_GIVEN
    titles: Mapping[str, str] = _NOT_GIVEN
    must_write: list[str] = _NOT_GIVEN
    abandoned: bool = _NOT_GIVEN
    who: str = _NOT_GIVEN
    written: str = _NOT_GIVEN
    members: Workload | None = None
    names: dict[str, str] = _NOT_GIVEN
    groups: Mapping[str, str] = _NOT_GIVEN
    promised_gap: float | None = _NOT_GIVEN
    judged_since: float | None = _NOT_GIVEN
    promised_answer: float | None = _NOT_GIVEN
    lost: set[tuple[str, int]] = _NOT_GIVEN
    conclusions: list[Callable[[], ReportedOutages]] = _NOT_GIVEN
    most: float = _NOT_GIVEN
    dense: bool = _NOT_GIVEN
    goes_on: bool = _NOT_GIVEN
    patience: float = _NOT_GIVEN
    sending_s: float = _NOT_GIVEN
    target: str = _NOT_GIVEN
    companions: list[ProbeRun] = _NOT_GIVEN
    companion_targets: dict[str, str] = field(default=_NOT_GIVEN, kw_only=True)
    faulted: bool = _NOT_GIVEN
    invalid: bool = _NOT_GIVEN
    promised: RecoveryPromise | None = _NOT_GIVEN
    gives_up: bool = _NOT_GIVEN
    given_up: Deadline | None = _NOT_GIVEN
    proxied: Collection[str] = _NOT_GIVEN
    more_writers: Sequence[str] = _NOT_GIVEN
    consumers: Sequence[str] = _NOT_GIVEN
    drained: dict[str, list[StoredRow] | None] = _NOT_GIVEN
    meanwhile: Callable[[], object] = _NOT_GIVEN
    _allowed: RateCeiling = _NOT_GIVEN

    def __init_subclass__(cls, **arguments: Any) -> None:
        """Make an override under a released name override the renamed method too."""
        super().__init_subclass__(**arguments)
        for old_name, new_name in RENAMED_METHODS.items():
            for base in cls.__mro__:
                if new_name in vars(base):
                    break
                if old_name in vars(base):
                    setattr(cls, new_name, vars(base)[old_name])
                    break

    def __copy__(self) -> Self:
        """Return a shallow copy with parts of its own, so that setting a field leaves the original alone."""
        duplicate = object.__new__(type(self))
        for name in (*(declared.name for declared in fields(self)), *vars(self)):
            if name not in ("running_probes", "fault_watch", "step_results") and hasattr(self, name):
                setattr(duplicate, name, getattr(self, name))
        return duplicate

    def _prepare_moved_fields(self, original_spec: TrafficSpec | None) -> None:
        """Prepare the constructor's legacy fields: apply subclass defaults, and note values that `replace`
        only copied.
        """
        has_new_spec = original_spec is not None and original_spec is not self.specification
        for declared in fields(self):
            if declared.name not in MOVED_FIELDS:
                continue
            part, new_name = MOVED_FIELDS[declared.name]
            if declared.init and has_new_spec and part == "specification":
                vars(self).setdefault("_copied_values", {})[declared.name] = getattr(original_spec, new_name)
            elif not declared.init and declared.default is not MISSING:
                setattr(self, declared.name, declared.default)  # a dataclass leaves such a default in the class

    # Properties would not do: the slots and defaults of a derived dataclass hide them.
    # Type checkers must not see these two methods, or they would accept any attribute.
    if not TYPE_CHECKING:

        def __getattribute__(self, name: str) -> Any:
            if name == "_original_spec":
                return self.specification
            if name not in MOVED_FIELDS:
                return object.__getattribute__(self, name)
            part, new_name = MOVED_FIELDS[name]
            value = getattr(getattr(self, part), new_name)
            if name == "meanwhile" and value is None:
                return bool  # the released default, a callable that does nothing
            return value

        def __setattr__(self, name: str, value: Any) -> None:
            if name == "_original_spec":
                self._prepare_moved_fields(value)
            elif name not in MOVED_FIELDS:
                object.__setattr__(self, name, value)
                if name == "run":
                    self.running_probes.main_run = value
                elif name in RENAMED_METHODS and callable(value):
                    object.__setattr__(self, RENAMED_METHODS[name], value)
            elif value is not _NOT_GIVEN:
                if value is vars(self).get("_copied_values", {}).pop(name, _NOT_GIVEN):
                    return
                part, new_name = MOVED_FIELDS[name]
                if part == "specification":
                    self.specification = replace(self.specification, **{new_name: value})
                else:
                    setattr(getattr(self, part), new_name, value)

        def __delattr__(self, name: str) -> None:
            object.__delattr__(self, name)
            if name in RENAMED_METHODS:  # as when `mock.patch.object` ends
                vars(self).pop(RENAMED_METHODS[name], None)
