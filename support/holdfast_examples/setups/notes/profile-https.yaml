# The notes website as browsers reach it: through the Ingress, with a certificate from a private CA.
promises: [web]
cluster: {namespace: notes}
workloads: {server: {deployment: notes, replicas: 2, port: 8888, health: /v1/__lbheartbeat__}}
web:
  notes:
    url: https://notes.example.test
    authority: notes-authority/ca.crt
    page: /v1/
    contains: kinto
    workloads: [server]
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
