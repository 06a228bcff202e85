- common: [postgres]
- names: [localhost/holdfast/pgbouncer:1]
  containerfile: images/Containerfile
