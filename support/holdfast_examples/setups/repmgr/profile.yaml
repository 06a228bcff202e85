# PostgreSQL under repmgr, with a synchronous replica, behind HAProxy. holdfast inspects it only through SQL.
promises: [postgres]
cluster: {namespace: repmgr}
postgres:
  orders:
    statefulset: orders-db
    replicas: 3
    service: haproxy
    account: {secret: orders-db/password, user: postgres, database: postgres}
    failover_by: repmgr
    recovered_by: its start script, member.sh
allow: {cordon: "Only tests run on these nodes."}
