postgres-secrets:
  superuser-password: random
  replication-password: random
  rewind-password: random
  patroni-api-password: random
