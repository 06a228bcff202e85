namespace: jewelry-shop
kustomization: manifests
restores: true                     # with a namespace for restored copies
jobs: [django-migrate]             # deleted before each deployment, so that they run again
wait_for:
  - StatefulSet/jewelry-shop-db
  - StatefulSet/pgbackrest
  - StatefulSet/redis
  - StatefulSet/redis-sentinel
  - Job/django-migrate
  - Deployment/django
  - Deployment/celery-worker
  - Deployment/celery-beat
  - Deployment/nginx
switches:                          # for sabotages: the setting that lists switches, and who reads it at startup
  configmap: app-config
  setting: SHOP_SWITCH
  read_by: [Deployment/django, Deployment/celery-worker, Deployment/celery-beat]
database_config:                   # for sabotages: how to edit Patroni's live configuration
  member: StatefulSet/jewelry-shop-db
  container: postgres
  command: patronictl edit-config --force --quiet --apply -
  delivered: postgres-config/bootstrap.yml/bootstrap/dcs  # ConfigMap, key, and the path within its YAML
# The embedded cluster skips these promises if its host has less CPU to spare.
needs_spare_cores:
  JS-507: 1.0
  JS-802: 1.0
  JS-852: 1.0
  JS-853: 1.0
  JS-854: 1.0
