# The notes website, for a team that accepts a single replica.
promises: [web]
cluster: {namespace: notes}
workloads: {server: {deployment: notes, replicas: {at_least: 1}, port: 8888, health: /v1/__lbheartbeat__}}
web:
  notes: {url: "http://notes:8888", page: /v1/, contains: kinto, workloads: [server]}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
