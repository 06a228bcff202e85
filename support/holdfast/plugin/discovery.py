"""The API that lets `holdfast discover` recognise a plugin's store or PostgreSQL manager.

The plugin's `discover` function receives the `Namespace` and its workloads, and yields one `DiscoveredComponent` per
profile entry. Its `discover_services` does the same for the services of a Compose project.
"""

from holdfast.base.explanation import Complaint
from holdfast.discovery.addresses import Address
from holdfast.discovery.compose.services import DeclaredService
from holdfast.discovery.endpoints import Mentions, as_name_list, follows_a_label, services_for_writes, with_endpoints
from holdfast.discovery.external_stores import NO_LOGIN, stores_outside
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.proxies import Proxy, find_proxies
from holdfast.discovery.sources import Sources
from holdfast.discovery.upstreams import is_for_reads
from holdfast.discovery.workload import (
    DeclaredWorkload,
    DiscoveredComponent,
    StoreData,
    merge_workloads,
    most_related,
    port_of,
    program_of,
    workloads,
)
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.commands import all_of, kubectl, patch
from holdfast.findings.finding import Finding, Rule, Stops
from holdfast.findings.fixer import in_profile
from holdfast.findings.guesses import as_confirmed, as_guess
from holdfast.findings.keepers import at_source, change_in_words, find_managing_source, is_known
from holdfast.findings.scope import PromisesAtRisk
from holdfast.findings.values import setting_names
from holdfast.findings.workload import manual_rollout_warning, rolled_out, target_of
from holdfast.kube import Json
from holdfast.kube.quantities import amount

__all__ = [
    "NO_LOGIN",
    "Address",
    "Change",
    "Complaint",
    "DeclaredService",
    "DeclaredWorkload",
    "DiscoveredComponent",
    "Finding",
    "Json",
    "Mentions",
    "Namespace",
    "PromisesAtRisk",
    "Proxy",
    "Rule",
    "Sources",
    "Stops",
    "StoreData",
    "all_of",
    "amount",
    "as_confirmed",
    "as_guess",
    "as_name_list",
    "at_source",
    "change_in_words",
    "find_managing_source",
    "find_proxies",
    "follows_a_label",
    "in_profile",
    "is_for_reads",
    "is_known",
    "kubectl",
    "manual_rollout_warning",
    "merge_workloads",
    "most_related",
    "patch",
    "port_of",
    "program_of",
    "rolled_out",
    "rules",
    "services_for_writes",
    "setting_names",
    "stores_outside",
    "target_of",
    "with_endpoints",
    "workloads",
]
