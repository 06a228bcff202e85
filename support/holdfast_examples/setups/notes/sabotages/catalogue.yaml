# Sabotages for a website with a certificate and a database. Same format as jewelry_shop/sabotages/catalogue.yaml.
- id: WB-S-04
  suffix: notes
  kind: live
  change: "Deployment notes: all pods on one node, and so in one zone"
  must_fail: [WB-114]
  named_cause: "every pod was in the lost zone"
  origin: general
  steps:
    - patch:
        kind: deployment
        name: notes
        body:
          spec: {template: {spec: {topologySpreadConstraints: null, nodeSelector: {topology.kubernetes.io/zone: zone-2}}}}
  restart: [Deployment/notes]
- id: WB-S-08
  suffix: notes
  kind: live
  change: "Deployment notes with a single replica, which takes 15 s to start"
  must_fail: [WB-113]
  named_cause: "there is only one replica"
  origin: general
  profile: support/holdfast_examples/setups/notes/profile-alone.yaml
  # Without the slow start, a fast host has the replacement ready before the evicted pod's preStop pause ends,
  # and no request fails.
  steps:
    - &start_slowly
      patch:
        kind: deployment
        name: notes
        type: strategic
        body:
          spec:
            template:
              spec:
                containers:
                  - name: notes
                    args: &slow_start
                      - python3
                      - -c
                      - "import time; time.sleep(15); from pyramid.scripts.pserve import main; main()"
                      - /etc/notes/kinto.ini
    - scale: {namespace: notes, name: notes, size: 1}
- id: WB-S-117
  kind: live
  change: "Deployment notes with a single replica, which takes 15 s to start, during a cluster upgrade"
  must_fail: [WB-117]
  named_cause: "there is only one replica"
  origin: general
  profile: support/holdfast_examples/setups/notes/profile-alone.yaml
  steps:
    # An upgrade drains only the workers, so keep the pod off the control plane.
    - patch:
        kind: deployment
        name: notes
        body:
          spec:
            template:
              spec:
                affinity:
                  nodeAffinity:
                    requiredDuringSchedulingIgnoredDuringExecution:
                      nodeSelectorTerms:
                        - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: DoesNotExist}]
    - *start_slowly
    - scale: {namespace: notes, name: notes, size: 1}
- id: WB-S-09
  kind: live
  change: "Ingress notes: an expired certificate for a different host name"
  must_fail: [WB-110]
  named_cause: "the certificate has expired"
  origin: general
  profile: support/holdfast_examples/setups/notes/profile-https.yaml
  steps:
    - patch: {kind: ingress, name: notes, body: {spec: {tls: [{hosts: [notes.example.test], secretName: expired-tls}]}}}
- id: WB-S-12
  kind: live
  change: "ConfigMap notes-urls: database connections have no timeouts"
  must_fail: [WB-112]
  named_cause: "customers waited while the database was silent"
  origin: default of libpq
  steps:
    - settings:
        KINTO_STORAGE_URL: postgresql://notes@postgres/notes
        KINTO_PERMISSION_URL: postgresql://notes@postgres/notes
  restart: [Deployment/notes]
- id: WB-S-16
  kind: live
  change: "ConfigMap notes-urls: after a database outage, one pooled connection in fifty is dead"
  must_fail: [WB-111]
  named_cause: "requests go on failing although the database is back"
  origin: general
  steps:
    - settings:
        PYTHONPATH: /opt/packages:/etc/notes
        KINTO_STORAGE_POOLCLASS: stale_pool.StalePool
  restart: [Deployment/notes]
- id: WB-S-17
  kind: live
  change: "no PodDisruptionBudget for the Deployment notes"
  must_fail: [WB-108]
  named_cause: "no PodDisruptionBudget"
  origin: default of helm create
  steps: [{delete: {kind: poddisruptionbudget, name: notes}}]
- id: WB-S-18
  kind: live
  change: "Deployment notes: no preStop delay before a pod shuts down"
  must_fail: [WB-102]
  named_cause: "has no preStop hook"
  origin: default of helm create
  steps:
    - patch:
        kind: deployment
        name: notes
        type: json
        body: [{op: remove, path: /spec/template/spec/containers/0/lifecycle}]
  restart: [Deployment/notes]
- id: WB-S-19
  kind: live
  change: "Deployment notes: the readiness probe has the default timing, and the liveness probe is even slower"
  must_fail: [WB-105]
  named_cause: "out of service"
  origin: default of Kubernetes
  steps:
    - patch:
        kind: deployment
        name: notes
        type: strategic
        body:
          spec:
            template:
              spec:
                containers:
                  - name: notes
                    readinessProbe: {periodSeconds: 10, failureThreshold: 3}
                    livenessProbe: {periodSeconds: 20}
  restart: [Deployment/notes]
- id: WB-S-20
  kind: live
  change: "Deployment notes: the Recreate strategy stops all pods before a rollout"
  must_fail: [WB-104]
  named_cause: "strategy Recreate"
  origin: general
  steps: [{patch: {kind: deployment, name: notes, body: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}}]
- id: WB-S-190
  kind: live
  change: "Deployment notes with a single replica, which every customer needs, and a page that takes 5 ms of CPU time"
  must_fail: [WB-119]
  named_cause: "there is only one replica"
  origin: default of helm create
  profile: support/holdfast_examples/setups/notes/profile-alone.yaml
  # A starved pod keeps about 2 % of a core. On a fast host, that is enough for ten of Kinto's own pages a second.
  # With the added CPU time, these pages need at least 5 % on any host.
  steps:
    - patch:
        kind: deployment
        name: notes
        type: strategic
        body:
          spec:
            template:
              spec:
                containers:
                  - name: notes
                    args:
                      - python3
                      - -c
                      - |
                        from time import thread_time
                        from pyramid.router import Router
                        from pyramid.scripts.pserve import main

                        serve = Router.__call__

                        def compute_and_serve(router, environ, start_response):
                            if environ["PATH_INFO"] == "/v1/":
                                until = thread_time() + 0.005
                                while thread_time() < until:
                                    pass
                            return serve(router, environ, start_response)

                        Router.__call__ = compute_and_serve
                        main()
                      - /etc/notes/kinto.ini
    - scale: {namespace: notes, name: notes, size: 1}
- id: WB-S-200
  kind: live
  change: "Deployment notes: a server that takes 15 s to start has no probes, and only minReadySeconds protects a rollout"
  must_fail: [WB-120]
  named_cause: "has no readiness probe"
  origin: default of Kubernetes
  steps:
    - patch:
        kind: deployment
        name: notes
        type: strategic
        body:
          spec:
            minReadySeconds: 25
            strategy: {rollingUpdate: {maxSurge: 2}}
            template:
              spec:
                containers:
                  - name: notes
                    args: *slow_start
                    startupProbe: null
                    livenessProbe: null
                    readinessProbe: null
  restart: [Deployment/notes]
