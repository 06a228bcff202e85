# Like profile.yaml, with a restore drill. Deploy the archive with `holdfast up --with cnpg --add seaweedfs`.
promises: [postgres]
cluster: {namespace: orders}
postgres:
  orders:
    cnpg: {cluster: orders}
    replicas: 3
    service: orders-rw
    followers: orders-ro
    account: {secret: orders-app/password, user: app, database: app}
    restore: {namespace: orders-restore, rto_s: 600, rpo_s: 60, cnpg: {credentials: archive-reader}}
allow: {node_agent: "Only tests run on these nodes.", cordon: "Only tests run on these nodes."}
