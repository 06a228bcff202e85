# Every workload has exactly one container.
- op: add
  path: /spec/template/spec/enableServiceLinks
  value: false
- op: add
  path: /spec/template/spec/dnsConfig
  # Sentinels resolve names inside their event loop, so a slow DNS response would put them into TILT mode.
  value: {options: [{name: ndots, value: "2"}, {name: timeout, value: "1"}, {name: attempts, value: "2"}]}
- op: add
  path: /spec/template/spec/containers/0/imagePullPolicy
  value: IfNotPresent
- op: add
  path: /spec/template/spec/containers/0/securityContext
  value:
    runAsNonRoot: true
    readOnlyRootFilesystem: true
    allowPrivilegeEscalation: false
    capabilities: {drop: [ALL]}
