# The Django application: the Job that migrates the database, and the pods that serve requests.
apiVersion: batch/v1
kind: Job
metadata:
  name: django-migrate
spec:
  backoffLimit: 6                  # each attempt waits up to 90 s for a primary
  template:
    metadata:
      labels: {app: jewelry-shop, component: django-migrate, app.kubernetes.io/version: 1.0.0}
    spec:
      automountServiceAccountToken: false
      restartPolicy: OnFailure
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      volumes: [{name: run, emptyDir: {medium: Memory, sizeLimit: 32Mi}}]
      containers:
        - name: django-migrate
          image: localhost/holdfast/shop:1
          args: [django-migrate]
          envFrom: [{configMapRef: {name: app-config}}]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: SHOP_SERVICE, value: django-migrate}
            - {name: POSTGRES_SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: superuser-password}}}
            - {name: POSTGRES_OWNER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: owner-password}}}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: app-password}}}
            - {name: POSTGRES_PLATFORM_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: platform-password}}}
            - {name: POSTGRES_READONLY_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: readonly-password}}}
            - {name: POSTGRES_PROBE_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: probe-password}}}
            - {name: PLATFORM_ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: app-secrets, key: PLATFORM_ADMIN_PASSWORD}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis-secrets, key: password}}}
            - {name: DJANGO_SECRET_KEY, valueFrom: {secretKeyRef: {name: app-secrets, key: DJANGO_SECRET_KEY, optional: true}}}
          volumeMounts: [{name: run, mountPath: /run/shop}]
          resources:
            requests: {cpu: 50m, memory: 176Mi}
            limits: {cpu: "1", memory: 320Mi}
---
apiVersion: v1
kind: Service
metadata:
  name: django-service
spec:
  selector: {app: jewelry-shop, component: django}
  ports:
    - {name: http, port: 80, targetPort: 8000}
    - {name: http-alt, port: 8000, targetPort: 8000}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: django-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: jewelry-shop, component: django}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: django-hpa
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: django}
  minReplicas: 3
  maxReplicas: 5
  metrics:
    # 300% of 40m. Ordinary traffic stays below it (25 reads a second take about 210%). Keep it low: a load spike has to
    # exceed it, and must leave enough of two cores for a pod to start.
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: 300}}
    # An absolute value, so that idle usage never triggers scaling.
    - type: Resource
      resource: {name: memory, target: {type: AverageValue, averageValue: 280Mi}}
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 0
      # Add one pod at a time, and wait until the metrics no longer reflect its startup (10 s, plus 25 s of metrics lag).
      # Otherwise they trigger a fifth pod, whose startup competes with the requests that queued during the fourth's.
      policies: [{type: Pods, value: 1, periodSeconds: 45}]
    scaleDown:
      stabilizationWindowSeconds: 30
      policies: [{type: Pods, value: 1, periodSeconds: 15}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: django
spec:
  replicas: 3                      # only the initial size; the autoscaler takes over
  # A rollout continues once the new pod has served for this long. A startup takes a whole CPU for two seconds, and with
  # two CPUs the next one would compete with the old pod's shutdown and the new pod's first requests.
  minReadySeconds: 5
  progressDeadlineSeconds: 60
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: jewelry-shop, component: django}}
  template:
    metadata:
      labels: {app: jewelry-shop, component: django, tier: backend, app.kubernetes.io/version: 1.0.0}
    spec:
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: jewelry-shop, component: django}}
      containers:
        - name: django
          image: localhost/holdfast/shop:1
          args: [django]
          ports: [{name: http, containerPort: 8000}]
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}}   # lets the proxy and the Service drop this pod
          startupProbe:
            httpGet: {path: /health/startup/, port: http, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 1
            failureThreshold: 90
          readinessProbe:
            httpGet: {path: /health/ready/, port: http, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /health/live/, port: http, httpHeaders: [{name: Host, value: localhost}]}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
            terminationGracePeriodSeconds: 5   # a hung process finishes no requests, so do not wait for it
          resources:
            requests: {cpu: 40m, memory: 176Mi}
            limits: {cpu: "1", memory: 320Mi}
