# The application: the Job that prepares the database, and the instances that answer.
apiVersion: batch/v1
kind: Job
metadata:
  name: django-migrate
spec:
  backoffLimit: 6                  # attempts; each waits up to 90 s for a leader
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
          image: holdfast/shop:1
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
    # 300 % of 50m: ordinary traffic stays below (at 250 % looking 50 times a second did not), two cores can exceed it.
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: 300}}
    # As an absolute figure, so that idle use never scales.
    - type: Resource
      resource: {name: memory, target: {type: AverageValue, averageValue: 280Mi}}
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 0
      # One at a time, and the next when the figures are no longer those of its start (10 s to start, 25 s until they are
      # told): they asked for a fifth instance, whose start met the customers who had piled up during the fourth's.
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
  replicas: 3                      # at first delivery only; later the autoscaler's
  # A release goes on when the new instance has served so long: starting takes a whole processor for two seconds, and on
  # two of them the next start would meet the end of the old instance and the first requests of the new one.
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
          whenUnsatisfiable: DoNotSchedule   # one machine is enough; a lost one is not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: jewelry-shop, component: django}}
      containers:
        - name: django
          image: holdfast/shop:1
          args: [django]
          ports: [{name: http, containerPort: 8000}]
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}}   # seconds for entrance and Service to forget this instance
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
            terminationGracePeriodSeconds: 5   # a hanging process does not finish requests: no need to wait for it
          resources:
            requests: {cpu: 50m, memory: 176Mi}
            limits: {cpu: "1", memory: 320Mi}
