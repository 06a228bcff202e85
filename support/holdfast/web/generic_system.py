"""A platform of which nothing is known but its profile: a website that anybody may have."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import ClassVar

from holdfast.base.waiting import Unknown
from holdfast.scenario.installation import InClusterClient, Installation, entrances_by_machine
from holdfast.scenario.traffic import Traffic
from holdfast.web import visitors

_OF_ADDRESSES = str.maketrans("", "", "0123456789.:")  # a host of nothing else is an address, and needs no entrance


class GenericSystem(Installation):
    """What its customers do is told by the sections of the profile alone."""

    version_setting: ClassVar[str] = ""  # nobody tells its instances which version they are

    def customers(self, doing: str) -> Traffic:
        """See Installation."""
        if doing not in visitors.DOING:
            return super().customers(doing)
        return visitors.come(self, doing)

    def unserved(self) -> list[str]:
        """See Installation: the page that customers look at, where anything is promised of it."""
        if not (self.profile.web and "web" in self.profile.promises):
            return []
        wrong = visitors.wrong_with(visitors.open_page(self.website, self.profile.site), self.profile.site)
        return [f"the website does not serve: {wrong}"] if wrong else []

    @cached_property
    def entrances(self) -> Mapping[str, str]:
        """See Installation. None where customers ask a Service; the name itself where no machine has one."""
        site = self.profile.site
        if site.service:
            return {}
        if given := site.address or (site.host if site.host.translate(_OF_ADDRESSES) == "" else ""):
            return {given: given}
        try:
            return entrances_by_machine(self.cluster, site.entrance)
        except Unknown:
            return {site.host: site.host}

    @property
    def ways(self) -> Mapping[str, InClusterClient]:
        """The way through each entrance, by its name."""
        site = self.profile.site
        bases = {name: f"{site.scheme}://{address}" for name, address in self.entrances.items()}
        if site.service:
            inside = site.host.replace(site.service, f"{site.service}.{self.namespace}", 1)
            bases = {f"the Service {site.service}": f"{site.scheme}://{inside}"}
        return {name: InClusterClient(self.observer, base, site.host, self.run) for name, base in bases.items()}

    @cached_property
    def website(self) -> InClusterClient:
        """See Installation."""
        return next(iter(self.ways.values()))
