# What stands in for the admission control of managed clusters. Each becomes a ValidatingAdmissionPolicy whose message is
# "against NAME". `pod` is the spec of a pod or of a workload's template. `for` is "pods and workloads" unless given.
autopilot-keys:
  admits: >
    (!has(pod.nodeSelector) || pod.nodeSelector.all(key, key in ['kubernetes.io/os', 'kubernetes.io/arch'])) &&
    pod.?affinity.?nodeAffinity.?preferredDuringSchedulingIgnoredDuringExecution.orValue([]).all(
      term, !has(term.preference.matchExpressions)) &&
    pod.?affinity.?nodeAffinity.?requiredDuringSchedulingIgnoredDuringExecution.?nodeSelectorTerms.orValue([]).all(
      term, !has(term.matchExpressions))
autopilot-host: {admits: "!pod.?hostPID.orValue(false)"}
aks-probes:
  admits: pod.containers.all(container, has(container.readinessProbe) && has(container.livenessProbe) && has(container.resources.requests))
aks-nodes: {for: [nodes], admits: "false"}
kyverno-registry: {admits: "pod.containers.all(container, container.image.startsWith('approved.invalid/'))"}
kyverno-digests: {admits: "pod.containers.all(container, !container.image.contains('@sha256:0000'))"}
kyverno-no-latest: {admits: "pod.containers.all(container, !container.image.endsWith(':latest'))"}
kyverno-no-new-latest:  # as Kyverno by default, it admits an update of what has violated it before
  for: [deployments]
  admits: >
    pod.containers.all(container, !container.image.endsWith(':latest')) ||
    (oldObject != null && oldObject.spec.template.spec.containers.exists(container, container.image.endsWith(':latest')))
kyverno-ephemeral: {for: [pods/ephemeralcontainers], admits: "false"}
no-evictions: {for: [pods/eviction], admits: "false"}
no-deletions: {for: [pods], operations: [DELETE], admits: "false"}
no-deployments: {for: [deployments], operations: [CREATE], admits: "false"}
no-job-pods: {for: [pods], admits: "!object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'Job')"}
no-jobs: {for: [jobs], admits: "false"}
no-namespaces: {for: [namespaces], admits: "false"}
