"""One step of a fix."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Change:
    """What to change in one installation. holdfast never applies it.

    `copy` is printed ready to paste only if tried.yaml lists `recipe` for this kind of `installation`, or if a plugin
    names its own test or trial in `evidence`. Otherwise `in_words`, or else `text`, is printed as a suggestion.
    """

    text: str
    copy: str = ""  # a command that is harmless as it stands, or YAML; never a secret
    into: str = ""  # the end of `text`, which says where the YAML belongs; YAML for the same place is merged
    before: tuple[Change, ...] = ()  # what must be done first
    after: tuple[Change, ...] = ()
    recipe: str = field(default="", compare=False, kw_only=True)
    installation: str = field(default="", compare=False, kw_only=True)
    evidence: str = field(default="", compare=False, kw_only=True)
    in_words: str = field(default="", compare=False, kw_only=True)

    @property
    def without_copy(self) -> str:
        """The text to print when the ready-to-paste command or YAML is withheld."""
        return self.in_words or self.text.removesuffix(self.into).strip()
