# What the suite's accounts ask of the API, a line per answer, without contents: what was changed (or was not) is then
# known from the server, and not from those who say so of themselves. Parts of the cluster are not written down.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived, ResponseStarted]
rules:
  - {level: Metadata, users: [kubernetes-admin]}
  - {level: Metadata, userGroups: ["system:serviceaccounts:holdfast", "system:serviceaccounts:default"]}
  - {level: None}
