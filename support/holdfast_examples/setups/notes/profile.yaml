# Kinto, a third-party JSON store, used here for notes. Writing needs no login.
# Its image has no shell, and its namespace enforces the Pod Security level `restricted`.
promises: [web]
cluster: {namespace: notes}
shares_nothing: true
workloads: {server: {deployment: notes, replicas: 2, port: 8888, health: /v1/__lbheartbeat__}}
postgres:
  records:
    statefulset: postgres
    service: postgres
    account: {secret: notes-database/password, user: notes, database: notes}
web:
  notes:
    url: http://notes:8888
    page: /   # redirects to /v1/
    contains: kinto
    write:
      path: /v1/buckets/notes/collections/notes/records
      body: {data: {text: "{id}"}}
      read: "/v1/buckets/notes/collections/notes/records?text={id}"   # returns all notes with this text, including duplicates
      remove: "/v1/buckets/notes/collections/notes/records?text={id}"
    workloads: [server]
    uses: [records]
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
