postgres-secrets:
  superuser-password: random
  replication-password: random
  rewind-password: random
  patroni-api-password: random
redis: {password: random}
django: {secret-key: random, database-password: random}
django-admin: {password: random}   # for the account `admin`
