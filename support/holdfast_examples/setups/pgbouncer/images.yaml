- common: [postgres]
- names: [docker.io/holdfast/pgbouncer:1]
  containerfile: images/Containerfile
