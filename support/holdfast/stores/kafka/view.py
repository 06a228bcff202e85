"""Interprets the brokers' metadata about each other and about the partitions, without I/O."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import Leadership, Pod

_MAX_REPORTED_UNHEALTHY = 5  # a topic may have thousands of partitions


@dataclass(frozen=True, slots=True)
class Partition:
    """The state of one partition. Brokers are given by their ids."""

    leader: int  # -1: none
    epoch: int
    replicas: Sequence[int]
    isr: Sequence[int]


def pod_for_advertised_host(host: str, pods: Sequence[Pod]) -> Pod | None:
    """Return the pod behind a broker's advertised host, or None unless exactly one matches.

    The host may be the pod's IP address, its name, or the name of a workload that has only this pod.
    """
    label = host.partition(".")[0]
    matches = [pod for pod in pods if host == pod.ip or label == pod.name or host in pod.other_hosts]
    matches = matches or [pod for pod in pods if pod.name.startswith(f"{label}-")]
    return matches[0] if len(matches) == 1 else None


@dataclass(frozen=True, slots=True)
class KafkaView:
    """The metadata of every broker at one moment."""

    pods: Sequence[Pod]
    metadata_by_pod: Mapping[str, Mapping[str, Any]]  # pod name -> its response to the query `look`
    errors_by_pod: Mapping[str, str]  # pod name -> why it did not respond
    pod_names_by_id: Mapping[int, str]  # the id of each broker that was ever seen -> its pod

    def name(self, node: int) -> str:
        """Return the pod name for a broker id, or "broker <id>" if its pod is unknown."""
        return self.pod_names_by_id.get(node, f"broker {node}")

    def pod(self, node: int) -> Pod | None:
        """Return the pod of the broker with this id, or None if it has none."""
        return next((pod for pod in self.pods if pod.name == self.pod_names_by_id.get(node)), None)

    @property
    def brokers(self) -> dict[int, tuple[str, int]]:
        """The advertised address of each broker that is not fenced."""
        addresses: dict[int, tuple[str, int]] = {}
        for metadata in self.metadata_by_pod.values():
            for node, host, port in metadata["brokers"]:
                addresses[node] = (host, port)
        return addresses

    @property
    def topics(self) -> list[str]:
        """The sorted names of the topics that any broker reports."""
        names: set[str] = set()
        for metadata in self.metadata_by_pod.values():
            names.update(metadata["topics"])
        return sorted(names)

    def partitions(self, topic: str) -> list[Partition]:
        """Return the topic's partitions. Where the brokers disagree, the highest leader epoch wins."""
        return [max(reports.values(), key=lambda report: report.epoch) for reports in self._partition_reports(topic)]

    def leaderships(self, topics: Sequence[str]) -> dict[str, Leadership]:
        """Return the leader and health of a sample of partitions, by "<topic>-<number>".

        The sample has the first partition, one more for each other leader, and the first few unhealthy ones.
        """
        missing_brokers = self._describe_missing_brokers()
        sample: dict[str, Leadership] = {}
        leaders: set[str | None] = set()
        unhealthy_count = 0
        for topic in topics:
            for number, reports in enumerate(self._partition_reports(topic) or [{}]):
                # Missing brokers are reported only once, with the first partition.
                state = self._partition_leadership(reports, [] if sample else missing_brokers)
                leader = state.leader.name if state.leader else None
                is_unhealthy = bool(state.disputes or state.gaps)
                if is_unhealthy:
                    unhealthy_count += 1
                if leader not in leaders or (is_unhealthy and unhealthy_count <= _MAX_REPORTED_UNHEALTHY):
                    sample[f"{topic}-{number}"] = state
                leaders.add(leader)
        return sample

    def _partition_reports(self, topic: str) -> list[dict[str, Partition]]:
        """Return, for each partition of the topic, its state according to each broker, by pod name."""
        reports: dict[int, dict[str, Partition]] = {}
        for pod, metadata in self.metadata_by_pod.items():
            for number, partition in enumerate(metadata["topics"].get(topic, [])):
                reports.setdefault(number, {})[pod] = Partition(**partition)
        return list(reports.values())

    def _describe_missing_brokers(self) -> list[str]:
        """Return a message for each broker that did not respond, or that some broker does not list."""
        listed_by_all = set(self.metadata_by_pod)
        for metadata in self.metadata_by_pod.values():
            listed_by_all.intersection_update(self.pod_names_by_id.get(node) for node, *_ in metadata["brokers"])
        fenced = [f"{name} is fenced or not registered" for name in self.metadata_by_pod if name not in listed_by_all]
        return [*self.errors_by_pod.values(), *fenced]

    def _partition_leadership(self, reports: Mapping[str, Partition], missing_brokers: Sequence[str]) -> Leadership:
        """Combine the brokers' reports on one partition into its leader, any disagreement, and its lagging replicas."""
        silent = list(self.errors_by_pod)
        if not reports:
            summary = "no broker reports this partition"
            return Leadership(summary, [summary], 0, missing_brokers, silent=silent)
        latest = max(reports.values(), key=lambda report: report.epoch)
        leader = self.pod(latest.leader)
        follower_count = len(latest.replicas) - 1
        lagging = [f"{self.name(node)} is not in sync" for node in latest.replicas if node not in latest.isr]
        gaps = [*missing_brokers, *lagging]
        if leader is None:
            summary = f"no leader among its replicas ({', '.join(map(self.name, latest.replicas))})"
            return Leadership(summary, [summary], follower_count, gaps, silent=silent)

        disputes = [f"its leader {leader.name} does not respond"] if leader.name in self.errors_by_pod else []
        for pod in self.metadata_by_pod:
            if pod not in reports or reports[pod].leader != latest.leader:
                disputes.append(f"{pod} does not know that {leader.name} leads")
        in_sync = f"{len(latest.isr)} of {len(latest.replicas)} replicas are in sync"
        summary = f"{leader.name} leads in epoch {latest.epoch}, {in_sync}"
        return Leadership(summary, disputes, follower_count, gaps, leader, latest.epoch, silent=silent)
