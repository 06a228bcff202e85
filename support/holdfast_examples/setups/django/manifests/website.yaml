apiVersion: v1
kind: Service
metadata:
  name: django
spec:
  selector: {app: django}
  ports: [{name: http, port: 8000, targetPort: http}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: django
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: django}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: django
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: django}}
  template:
    metadata: {labels: {app: django}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 12
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still schedules on a single node; lost nodes are not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: django}}
          matchLabelKeys: [pod-template-hash]   # otherwise a rollout could leave both pods on one node
      volumes:
        - {name: settings, configMap: {name: django-settings}}
        - {name: scratch, emptyDir: {}}
      initContainers:
        - name: prepare
          image: localhost/holdfast/django-admin:1
          imagePullPolicy: IfNotPresent
          args: [sh, -c, "until python3 /etc/django/prepare.py; do sleep 2; done"]   # the database may still be starting
          env:
            - {name: POSTGRES_HOST, value: orders-db}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: django, key: database-password}}}
            - {name: REDIS_HOST, value: redis}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis, key: password}}}
            - {name: SECRET_KEY, valueFrom: {secretKeyRef: {name: django, key: secret-key}}}
            - name: SUPERUSER_PASSWORD   # the set-up `outside` has none
              valueFrom: {secretKeyRef: {name: postgres-secrets, key: superuser-password, optional: true}}
            - {name: ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: django-admin, key: password}}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/django, readOnly: true}
          resources:
            requests: {cpu: 3m, memory: 96Mi}
            limits: {memory: 256Mi}
      containers:
        - name: django
          image: localhost/holdfast/django-admin:1
          ports: [{name: http, containerPort: 8000}]
          envFrom: [{configMapRef: {name: django-switches}}]
          env:
            - {name: POSTGRES_HOST, value: orders-db}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: django, key: database-password}}}
            - {name: REDIS_HOST, value: redis}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis, key: password}}}
            - {name: SECRET_KEY, valueFrom: {secretKeyRef: {name: django, key: secret-key}}}
          volumeMounts:
            - {name: settings, mountPath: /etc/django, readOnly: true}
            - {name: scratch, mountPath: /tmp}
          lifecycle:
            preStop: {sleep: {seconds: 4}}   # time for proxies to stop sending requests to this pod
          # /healthz does not depend on the database or the cache.
          startupProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 4
          readinessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: 3m, memory: 96Mi}
            limits: {memory: 320Mi}
