apiVersion: apps/v1
kind: Deployment
metadata:
  name: worker
spec:
  replicas: 2
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 20   # on SIGTERM Celery finishes the jobs that are running, however long they take
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      volumes:
        - {name: settings, configMap: {name: django-settings}}
        - {name: scratch, emptyDir: {}}
      containers:
        - name: worker
          image: localhost/holdfast/django-admin:1
          args: [python3, -m, celery, --app, reports, worker, --pool, threads, --concurrency, "8",
                 --without-gossip, --without-mingle, --without-heartbeat]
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
          resources:
            requests: {cpu: 1m, memory: 96Mi}
            limits: {memory: 256Mi}
