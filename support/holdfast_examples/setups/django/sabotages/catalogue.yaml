# Sabotages for a website with a database. Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: WB-S-05
  suffix: django
  kind: live
  change: "a trigger in Django's database deletes one in fifty new pages"
  must_fail: [WB-107]
  named_cause: "acknowledged writes are missing"
  origin: general
  spoils_data: true
  steps:
    - run:
        in: Service/orders-db   # the primary
        container: postgres
        command: psql -U postgres -h /run/postgresql -d django -v ON_ERROR_STOP=1
        script: WB-S-05.sql
- id: WB-S-10
  kind: switch
  change: "spent-pool: Django's pool never opens a new connection"
  must_fail: [WB-111]
  named_cause: "the website keeps failing although its database is back"
  origin: n8n-io/n8n-hosting pull request 124
  steps: [{switch: spent-pool}]
- id: WB-S-11
  kind: live
  change: "Deployment django: the liveness probe requests a page that needs the database, with failureThreshold 1"
  must_fail: [WB-111]
  named_cause: "pods were restarted after the database had crashed"
  origin: Apicurio/apicurio-registry-operator issue 215
  steps:
    - patch:
        kind: deployment
        name: django
        type: json
        body:
          - op: replace
            path: /spec/template/spec/containers/0/livenessProbe
            value: {httpGet: {path: /pages/welcome/, port: http}, periodSeconds: 1, timeoutSeconds: 1, failureThreshold: 1}
  restart: [Deployment/django]
- id: WB-S-13
  kind: switch
  change: "celery-defaults: Celery acknowledges a job before it is done"
  must_fail: [WB-115]
  named_cause: "accepted work was never done"
  origin: default of Celery
  steps: [{switch: celery-defaults}]
  restart: [Deployment/worker]
- id: WB-S-14
  kind: live
  change: "Deployment worker: a job outlasts the grace period, and the visibility timeout is Celery's default of one hour"
  must_fail: [WB-115]
  named_cause: "the worker was killed at the end of its grace period"
  origin: mitodl/ol-infrastructure issue 5404
  steps:
    - patch:
        kind: deployment
        name: worker
        type: json
        body:
          - {op: replace, path: /spec/template/spec/terminationGracePeriodSeconds, value: 2}
          - {op: add, path: /spec/template/spec/containers/0/env/-, value: {name: VISIBILITY_TIMEOUT_S, value: "3600"}}
  restart: [Deployment/worker]
- id: WB-S-15
  kind: switch
  change: "sessions-in-memory: each pod keeps its sessions in its own memory"
  must_fail: [WB-116]
  named_cause: "customers were signed out"
  origin: general
  steps: [{switch: sessions-in-memory}]
