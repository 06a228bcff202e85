"""A website that is described only by its profile, with no Python code of its own."""

from __future__ import annotations

from typing import ClassVar

from holdfast.checks.web import visitors
from holdfast.checks.web.site import SiteInstallation
from holdfast.scenario.traffic import Traffic
lazy from holdfast.checks.web.pages import open_page, page_problem


class GenericSystem(SiteInstallation):
    """An installation whose traffic is defined by the profile's `web` section."""

    version_setting: ClassVar[str] = ""  # no variable passes a version to its pods
    has_passive_health_check: ClassVar[bool] = True

    @property
    def is_website(self) -> bool:
        """Whether a website is under test. This includes a team's own scenarios, which name no particular website."""
        return bool(self.profile.web and self.profile.site.workloads) or super().is_website

    def customers(self, doing: str) -> Traffic:
        """Start the kind of traffic that a step's phrase names, such as "looking at pages"."""
        if doing not in visitors.TRAFFIC_KINDS:
            return super().customers(doing)
        return visitors.start_website_traffic(self, doing)

    def client_errors(self) -> list[str]:
        """Request the profile's page, and return a message if that fails. Skip this unless `promises` has `web`."""
        if not (self.profile.web and "web" in self.profile.promises):
            return []
        problem = page_problem(open_page(self.website, self.profile.site), self.profile.site)
        return [f"the website does not serve: {problem}"] if problem else []
