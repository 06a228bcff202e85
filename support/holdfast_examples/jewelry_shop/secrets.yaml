# Secrets made at delivery and kept at redelivery: name -> key -> how the value is made.
app-secrets:
  DJANGO_SECRET_KEY: signing_key
  PLATFORM_ADMIN_PASSWORD: random
postgres-secrets:
  superuser-password: random
  replication-password: random
  rewind-password: random
  patroni-api-password: random
  owner-password: random
  app-password: random
  platform-password: random
  readonly-password: random
  probe-password: random
redis-secrets:
  password: random
