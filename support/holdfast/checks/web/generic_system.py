"""A system without a binding: a website that is described by its profile alone."""

from __future__ import annotations

from typing import ClassVar

from holdfast.checks.web import visitors
from holdfast.checks.web.pages import open_page, wrong_with
from holdfast.checks.web.site import SiteInstallation
from holdfast.scenario.traffic import Traffic


class GenericSystem(SiteInstallation):
    """An installation whose traffic is defined by the profile's `web` section."""

    version_setting: ClassVar[str] = ""  # no variable passes a version to its pods

    @property
    def is_website(self) -> bool:
        """Also in a team's own scenarios, which speak of the whole profile."""
        return bool(self.profile.web and self.profile.site.workloads) or super().is_website

    def customers(self, doing: str) -> Traffic:
        if doing not in visitors.DOING:
            return super().customers(doing)
        return visitors.come(self, doing)

    def unserved(self) -> list[str]:
        """See Installation: requests the profile's page, if the profile promises `web`."""
        if not (self.profile.web and "web" in self.profile.promises):
            return []
        wrong = wrong_with(open_page(self.website, self.profile.site), self.profile.site)
        return [f"the website does not serve: {wrong}"] if wrong else []
