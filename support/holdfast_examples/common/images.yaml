# Images that any example can use, with `- common: [postgres]` in its images.yaml. `services` is only a base image, for
# the Containerfiles that name it in their first line.
services:
  names: [localhost/holdfast/services:1]
  containerfile: images/services/Containerfile
  files:
    ref_common: ref_common
    service-start: images/services/service-start.sh
    service-health: images/services/service-health.sh
  requirements: requirements/services.txt
postgres:
  # `blue` is for a variant of the shop. `pgbackrest` is for a repository host, which must not be mistaken for a
  # database.
  names: [localhost/holdfast/postgres:1, localhost/holdfast/postgres:blue, localhost/holdfast/pgbackrest:1, localhost/holdfast/pgbackrest:blue]
  containerfile: images/postgres/Containerfile
  files:
    postgres-start: images/postgres/postgres-start.sh
    postgres-alone: images/postgres/postgres-alone.sh
    patronictl: images/postgres/patronictl.sh
  requirements: requirements/postgres.txt
redis:
  names: [localhost/holdfast/redis:1, localhost/holdfast/redis:blue]
  containerfile: images/redis/Containerfile
  files:
    redis-start: images/redis/redis-start.sh
    redis-alone: images/redis/redis-alone.sh
    sentinel-start: images/redis/sentinel-start.sh
mariadb:
  names: [localhost/holdfast/mariadb:1]
  containerfile: images/mariadb/Containerfile
fault-proxy:
  names: [localhost/holdfast/fault-proxy:1]
  containerfile: images/fault-proxy/Containerfile
  files:
    fault-proxy-start: images/fault-proxy/fault-proxy-start.sh
    haproxy.cfg: images/fault-proxy/haproxy.cfg
    faults.lua: images/fault-proxy/faults.lua
dapr:
  names: [localhost/holdfast/dapr:1]
  containerfile: images/dapr/Containerfile
  program: daprd
jaeger:
  names: [localhost/holdfast/jaeger:1]
  containerfile: images/jaeger/Containerfile
  files: {jaeger.yaml: images/jaeger/jaeger.yaml}
  program: jaeger
