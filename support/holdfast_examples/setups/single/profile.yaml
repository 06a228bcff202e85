# One PostgreSQL with a dump, and one Valkey, both without failover. Valkey requires TLS with a client certificate, and
# has one ACL user that is limited to its own keys.
promises: [postgres, redis]
cluster: {namespace: single}
postgres:
  orders:
    statefulset: postgres
    service: postgres
    account: {secret: postgres/password, user: holdfast, database: postgres}
    tables: {orders: ""}
    backup: {cronjob: dump}
    restore: {namespace: single-restore, rto_s: 600, rpo_s: 300, pg_dump: {cronjob: dump}}
redis:
  sessions:
    statefulset: valkey
    service: valkey
    user: app
    password: valkey/password
    key_prefix: "app:hf:"
    tls: {certificate: valkey-tls/tls.crt, key: valkey-tls/tls.key}
