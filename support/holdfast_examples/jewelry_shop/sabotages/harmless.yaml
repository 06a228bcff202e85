# Changes that break no promise, so every scenario must still pass. The format is that of catalogue.yaml. One run combines
# several, unless they set the same value or strain the same resource: those are only harmless one at a time.
- id: JS-H-01
  kind: live
  change: "the last database member is the primary"
  must_fail: []
  steps:
    - run: {in: StatefulSet/jewelry-shop-db, container: postgres, command: bash -s jewelry-shop-db-2, script: JS-H-01.sh}
- id: JS-H-02
  kind: live
  change: "the second cache server is the primary"
  must_fail: []
  steps:
    - run: {in: StatefulSet/redis-sentinel, container: sentinel, command: bash -s redis-1, script: JS-H-02.sh}
- id: JS-H-03
  kind: live
  change: "every response takes 50 ms longer"
  must_fail: []
  steps: [{patch: {kind: configmap, name: app-config, body: {data: {SHOP_DELAY_MS: "50"}}}}]
  restart: [Deployment/django, Deployment/celery-worker, Deployment/celery-beat]
- id: JS-H-04
  kind: live
  change: "noisy logs"
  must_fail: []
  steps: [{patch: {kind: configmap, name: app-config, body: {data: {LOG_LEVEL: DEBUG}}}}]
  restart: [Deployment/django, Deployment/celery-worker, Deployment/celery-beat]
- id: JS-H-05
  kind: fresh
  change: "another namespace"
  must_fail: []
- id: JS-H-06
  kind: fresh
  change: "two unrelated idle pods and a finished Job in the namespace"
  must_fail: []
- id: JS-H-07
  kind: live
  change: "three nginx pods, where the profile says `at least 2`"
  must_fail: []
  steps: [{patch: {kind: deployment, name: nginx, body: {spec: {replicas: 3}}}}]
  restart: [Deployment/nginx]
- id: JS-H-08
  kind: live
  change: "nginx and the background workers have just been restarted"
  must_fail: []
  restart: [Deployment/nginx, Deployment/celery-worker]
- id: JS-H-09
  kind: live
  change: "an unrelated shop with 2000 items and 500 sales"
  must_fail: []
  steps:
    - run:
        in: Deployment/django
        container: django
        command: env --unset=PROMETHEUS_MULTIPROC_DIR DJANGO_SETTINGS_MODULE=shop.settings python3 -
        script: JS-H-09.py
- id: JS-H-10
  kind: live
  change: "Patroni's loop_wait is 1 s"
  must_fail: []
  steps: [{database_config: {loop_wait: 1}}]
- id: JS-H-11
  kind: fresh
  change: "the CPU limits are halved"
  must_fail: []
  strains: starts of programs
- id: JS-H-12
  kind: fresh
  change: "every image under another tag"
  must_fail: []
- id: JS-H-13
  kind: live
  change: "every pod of the application starts 8 s later"
  must_fail: []
  steps: [{patch: {kind: configmap, name: app-config, body: {data: {SHOP_START_DELAY_S: "8"}}}}]
  restart: [Deployment/django, Deployment/celery-worker, Deployment/celery-beat]
  strains: starts of programs
- id: JS-H-14
  kind: fresh
  change: "responses do not name the pod that served them, and the profile says so"
  must_fail: []
- id: JS-H-15
  kind: switch
  change: "as_published: no route, header or field that the published shop lacks, and the profile says so"
  must_fail: []
  profile: support/holdfast_examples/jewelry_shop/profiles/published.yaml
  steps: [{switch: as_published}]
  restart: [Deployment/django]
# For the promises that apply to any cache.
- id: RD-H-01
  kind: live
  change: "five cache servers"
  must_fail: []
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache-of-five.yaml
  steps: [{patch: {kind: statefulset, name: redis, body: {spec: {replicas: 5}}}}]
  restart: [StatefulSet/redis]
