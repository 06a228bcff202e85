# The monolith's database lives only as long as its container runs.
services:
  svetu-postgres:
    volumes: [{type: tmpfs, target: /var/lib/postgresql/data, tmpfs: {mode: 0o1777}}]
