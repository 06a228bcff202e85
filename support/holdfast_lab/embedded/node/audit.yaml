# Log one line, without bodies, for each API request by holdfast's accounts. The server's log then shows what was
# changed, independently of what holdfast reports. Requests by the cluster's components are not logged.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - {level: Metadata, users: [kubernetes-admin]}
  - {level: Metadata, userGroups: ["system:serviceaccounts:holdfast", "system:serviceaccounts:default"]}
  - {level: None}
