# Secrets that the first deployment generates and later ones keep: name -> key -> how to generate the value.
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
pgbackrest-authority: {ca.crt: authority}
pgbackrest-server: {leaf: {name: pgbackrest, for: [server]}}
pgbackrest-client: {leaf: {name: repository, for: [client]}}
pgbackrest-member: {leaf: {name: pgbackrest-source, for: [server, client]}}
pgbackrest-restore: {leaf: {name: restore, for: [client]}}   # only the read-only server accepts this certificate
