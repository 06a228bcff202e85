"""The failover of a store outside the cluster: the owner's command, proved by who answers at the store's address."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from holdfast.base.errors import unsafe_target
from holdfast.base.waiting import SYSTEM_CLOCK, Clock, Deadline
from holdfast.failover.outside import Identity
from holdfast.failover.provider_command import Command, program_of
from holdfast.failover.provider_consent import UNSTOPPABLE
from holdfast.faults import means
from holdfast.faults.base import NothingToRevert
from holdfast.faults.proof import FaultFailed
from holdfast.kube import Cluster
from holdfast.kube.rbac import Permission
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat

_EVERY_S = 0.4
_BEFORE, _AFTER = 10, 5  # looks in a row that must agree: a name that takes turns between servers proves nothing
_SHOWN = 600  # characters at the end of the command's output; the attachment has more

Sight = Identity | str  # a text: why nobody has answered


def told(sight: Sight) -> str:
    if isinstance(sight, str):
        return f"no answer ({sight})"
    return f"{'the primary' if sight.primary else 'a replica'} ({sight.server})"


@dataclass(slots=True)
class _Effect:
    """What the looks since the command's start prove. Times are on the suite's clock."""

    before: Identity
    back_within: float
    unchanged: float  # when the last look that found all as before began
    changed: float = 0.0  # when the first after that which found a primary had ended
    row: list[Sight] = field(default_factory=list)  # the latest sights that agree
    row_began: float = 0.0
    proof: str = ""
    by_silence: bool = False

    def add(self, sight: Sight, began: float, ended: float) -> None:
        silent = isinstance(sight, str)
        if not (self.row and (isinstance(self.row[-1], str) if silent else sight == self.row[-1])):
            self.row, self.row_began = [], ended
        self.row.append(sight)
        if isinstance(sight, str):
            if began - self.row_began > self.back_within:
                self.proof, self.by_silence = f"no answer for more than {self.back_within:g} s ({sight})", True
        elif sight == self.before:
            self.unchanged, self.changed = began, 0.0
            self.proof = self.proof if self.by_silence else ""
        else:
            self.changed = self.changed or (ended if sight.primary else 0.0)
            if len(self.row) >= _AFTER:
                self.proof, self.by_silence = told(sight), False

    @property
    def under_way(self) -> bool:
        """Whether the next looks may complete a proof."""
        return not self.proof and bool(self.row) and self.row[-1] != self.before


@dataclass(slots=True)
class FailedOver(NothingToRevert):
    """`inject` lasts until the command has ended and its effect was seen: a cloud's may return long before that."""

    namespace: str
    host: str
    words: Sequence[str] = field(repr=False)
    folder: Path  # in which the command runs
    look: Callable[[], Sight]  # on a new connection to the address
    back_within: float
    begins_within: float  # seconds that the provider may take on top of that
    meanwhile: Callable[[float], None] = lambda _: None  # before each look, with the seconds since the start; may raise
    clock: Clock = SYSTEM_CLOCK
    kind: str = field(default=means.PROVIDER.kinds[0], init=False)
    why: str = field(default="either server may lead; a failover is not taken back", init=False)
    unstoppable: str = field(default=UNSTOPPABLE, init=False)
    effect: _Effect = field(init=False)  # since `precheck`

    @property
    def target(self) -> str:
        return self.host

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        first = self.look()
        sights = {told(first): None}
        for _ in range(_BEFORE - 1):
            if isinstance(first, str) or len(sights) > 1:
                break
            self.clock.sleep(_EVERY_S)
            sights[told(self.look())] = None
        if isinstance(first, str) or not first.primary or len(sights) > 1:
            raise unsafe_target(
                f"{self.host} does not lead to one and the same primary, so it was not failed over: "
                f"{', then '.join(sights)}.",
                "Name the endpoint for writes under `external`, and wait until an earlier failover is over.",
            )
        self.effect = _Effect(first, self.back_within, self.clock.now())
        return f"{self.host} leads to {told(first)}"

    def inject(self, cluster: Cluster) -> None:
        del cluster
        command = Command(self.words, self.folder)
        try:
            waited = self._watch(command)
            code = command.code
        finally:
            command.end()
            attach_text("Output of fail_over", (output := command.output()) or "(none)")
        named, effect = f"the command `fail_over` ({program_of(self.words)})", self.effect
        if effect.proof and not code:
            if code is None:
                attach_caveat(
                    f"{self.host} has failed over, but {named} still ran after {waited:.0f} s, and was ended."
                )
            return
        if code:
            what = f"failed with {f'exit code {code}' if code > 0 else f'signal {-code}'}"
            remedy = "Make it work in a terminal without input, as the user who runs holdfast."
        elif code is None:
            what = f"hangs: it was ended after {waited:.0f} s"
            remedy = "It gets no input: add its option that asks no questions."
        else:
            what = f"changed nothing in {waited:.0f} s"
            remedy = "See that it names this store. If the provider is slow to begin, raise HOLDFAST_PATIENCE."
        still = "still" if effect.row[-1] == effect.before else "now"
        raise FaultFailed(
            f"{named} {what}, so nothing is known of a failover\n"
            f"Output:    {' | '.join(output[-_SHOWN:].splitlines()) or '(none)'}\n"
            f"Seen:      at {self.host} {still} {told(effect.row[-1])}\n"
            f"Remedy:    {remedy} A failover that the provider has accepted may still come."
        )

    def _watch(self, command: Command) -> float:
        """Returns the seconds that it took."""
        start, effect = self.clock.now(), self.effect
        usual = Deadline(self.begins_within + self.back_within, self.clock)
        utmost = Deadline(self.begins_within + 2 * self.back_within + _AFTER * _EVERY_S, self.clock)
        while True:
            self.meanwhile(self.clock.now() - start)
            code, began = command.code, self.clock.now()
            effect.add(self.look(), began, self.clock.now())
            if code or (effect.proof and code == 0) or (utmost if effect.under_way else usual).over:
                return self.clock.now() - start
            self.clock.sleep(_EVERY_S)

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        del cluster, within
        return f"at {self.host}: before, {told(self.effect.before)}; after, {self.effect.proof}"
