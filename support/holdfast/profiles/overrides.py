"""The profile's keys `limits`, `expected`, `lacks` and `allow`, which adapt the shipped promises to one platform."""

from __future__ import annotations

import re
from datetime import date
from typing import Annotated, Any

from pydantic import AfterValidator, Field, ValidationInfo, field_validator, model_validator

from holdfast.profiles.external import Host, normalise_host
from holdfast.profiles.section import Section
from holdfast.profiles.values import validate_opt_in, validate_reason

PER_HOST_OPT_INS = ("fail_over", "test_data")  # the keys of `allow` that name hosts
# The keys of `allow` that name what they cover, each with the error for a value of another form.
_MAPPING_FORMS = {
    **dict.fromkeys(PER_HOST_OPT_INS, 'an external store needs an opt-in for its host: write {<host>: "<reason>"}'),
    "faults_on": 'name each store or workload: write {<namespace>/<name>: "<reason>"}',
    "data_loss": 'name each store or workload: write {<name>: "<reason>"}',
}
DURATION_PATTERN = re.compile(r"(?:[1-9]\d*(?:\.\d+)?|0\.0*[1-9]\d*) (?:millisecond|second|minute|hour)s?")


def space_percent_signs(text: str) -> str:
    """Put a space between each number and its percent sign, as the features do."""
    return re.sub(r"(?<=\d)\s?%", " %", text)


def _normalise_store(text: str) -> str:
    """Validate how an opt-in names a store: as <namespace>/<name>, or by its host."""
    return text if re.fullmatch(r"[a-z0-9-]+/[a-z0-9.-]+", text) else normalise_host(text)


class ChangedLimit(Section):
    """An override of a promise's limit. It replaces text in the promise's Then steps."""

    words: dict[str, str] = Field(title="<words of the promise>", min_length=1)
    """a text in the promise's Then steps, with its replacement as the value, such as "30 seconds": "60 seconds" """
    reason: str
    """why the limit is different here. The report shows it"""

    @model_validator(mode="before")
    @classmethod
    def _collect_replacements(cls, raw: Any) -> Any:
        """Move every key other than `reason` into `words`, the mapping from old text to new text."""
        if not isinstance(raw, dict) or "words" in raw:
            return raw
        if empty := [key for key, value in raw.items() if key != "reason" and value in ({}, "", None)]:
            raise ValueError(f'"{empty[0]}" needs its replacement text as a value')
        fields: dict[str, Any] = {"words": {str(key): str(value) for key, value in raw.items() if key != "reason"}}
        if "reason" in raw:
            fields["reason"] = raw["reason"]
        return fields

    @field_validator("words")
    @classmethod
    def _normalise_percent_signs(cls, words: dict[str, str]) -> dict[str, str]:
        return {space_percent_signs(old): space_percent_signs(new) for old, new in words.items()}

    @model_validator(mode="after")
    def _validate_durations(self) -> ChangedLimit:
        """Require that a duration is replaced by another duration."""
        if wrong := [
            new
            for old, new in self.words.items()
            if DURATION_PATTERN.fullmatch(old) and not DURATION_PATTERN.fullmatch(new)
        ]:
            raise ValueError(f'{", ".join(map(repr, wrong))} is not a duration: write "60 seconds" or "2 minutes"')
        return self


class KnownDefect(Section):
    """A promise that this platform is known to break. The result does not change, but the report marks it as known."""

    reason: str
    """what is broken"""
    until: date
    """the date by which it will be fixed. After that, it is no longer marked as known"""

    @field_validator("until", mode="before")
    @classmethod
    def _parse_date(cls, raw: Any) -> Any:
        """Parse an ISO date. Reject a number, which pydantic would read as a Unix timestamp."""
        if isinstance(raw, int | float) or re.fullmatch(r"[-+]?[\d.]+", str(raw)):
            raise ValueError("write a date such as 2027-03-31")
        if isinstance(raw, str) and re.fullmatch(r"\d{4}-\d\d-\d\d", raw):
            try:
                return date.fromisoformat(raw)
            except ValueError:
                raise ValueError(f"{raw} is not a valid date; write year-month-day, such as 2027-03-31") from None
        return raw


class Lacks(Section):
    """Opt-outs: what holdfast must not do on this platform. Each value is the reason."""

    exec: str = ""
    """why no command may be run in a container"""
    evict: str = ""
    """why no pod may be evicted"""
    scale: str = ""
    """why no workload may be scaled"""
    instance_access: str = ""
    """why no request may go to a pod directly, bypassing the Ingress"""
    network_policies: str = ""
    """why network policies are not enforced here"""
    destructive: str = ""
    """why holdfast may not take down a node or the last pod of a workload"""

    _validate_reasons = field_validator("*", mode="before")(validate_reason)


class Allow(Section):
    """Opt-ins for what holdfast does not do by default. Each value is the reason why that is acceptable here."""

    data_loss: dict[str, str] = {}
    """why a fault may cost a store or workload its data, as {<name in this profile>: <reason>}"""
    node_agent: str = ""
    """why a privileged pod may run on a node during a fault, to freeze a pod or disturb its network, CPU or memory"""
    cordon: str = ""
    """why a node may be cordoned, even though operators may then fail over other teams' databases. Without it, drains
    are skipped"""
    drain: str = ""
    """why a drain may also evict the pods of other teams. It implies `cordon`"""
    namespaces: str = ""
    """why `holdfast rights` may print the cluster-wide permissions of scenarios that create temporary namespaces"""
    fail_over: dict[Host, str] = {}
    """why the `fail_over` command of an external store may be run, as {<host>: <reason>}. It implies `test_data`"""
    test_data: dict[Annotated[str, AfterValidator(_normalise_store)], str] = {}
    """why holdfast may write its own table or keys to a store. Name an external store as {<host>: <reason>}, and one in
    another namespace as {<namespace>/<name>: <reason>}. With the host of a website's `url`, journeys may repeat writes
    there that have no `undone_by`. So may one of the `clients` with its name"""
    faults_on: dict[str, str] = {}
    """why faults may hit a store or workload in another namespace, as {<namespace>/<name>: <reason>}. It implies
    `test_data`"""

    @field_validator("*", mode="before")
    @classmethod
    def _validate_opt_ins(cls, raw: Any, info: ValidationInfo) -> Any:
        """Require each opt-in to be a real reason, or a mapping from its targets to reasons."""
        if info.field_name not in _MAPPING_FORMS:
            return validate_opt_in(raw)
        if info.field_name == "data_loss" and not isinstance(raw, dict):
            validate_opt_in(raw)  # "no" or a placeholder gets its own error
        if not isinstance(raw, dict) or not all(str(validate_opt_in(text)).strip() for text in raw.values()):
            raise ValueError(_MAPPING_FORMS[info.field_name])
        return raw

    def why_no_fail_over(self, host: str) -> str:
        """Return why holdfast may not fail over the external store at this host, or "" if it may."""
        return "" if host in self.fail_over else f"the profile does not name {host} under `allow.fail_over`"

    def why_no_test_data(self, host: str) -> str:
        """Return why holdfast may not write test data to the store at this host or <namespace>/<name>, or ""."""
        if host in (*self.fail_over, *self.faults_on, *self.test_data):
            return ""
        if "/" in host:
            return _missing_opt_in("test_data", "holdfast would write test data to", host)
        return f"the profile does not name {host} under `allow.test_data`"

    def why_no_faults_on(self, target: str) -> str:
        """Return why no fault may hit <namespace>/<name>, which is in another namespace, or "" if one may."""
        return "" if target in self.faults_on else _missing_opt_in("faults_on", "it hits", target)

    @property
    def cordons(self) -> bool:
        """Whether holdfast may cordon nodes."""
        return bool(self.cordon or self.drain)


def _missing_opt_in(key: str, action: str, target: str) -> str:
    """Return the skip reason for an action in another namespace, with the line that allows it."""
    return (
        f"{action} {target}, which other teams may use; "
        f'if its owners agree, add `allow: {{{key}: {{{target}: "<reason>"}}}}` to the profile'
    )
