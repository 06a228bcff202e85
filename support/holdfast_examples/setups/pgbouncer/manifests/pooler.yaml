apiVersion: v1
kind: Service
metadata:
  name: pgbouncer
spec:
  selector: {app: pgbouncer}
  ports: [{name: postgresql, port: 5432, targetPort: pooler}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: pgbouncer
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: pgbouncer}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pgbouncer
spec:
  replicas: 2
  selector: {matchLabels: {app: pgbouncer}}
  template:
    metadata: {labels: {app: pgbouncer}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001}
      terminationGracePeriodSeconds: 5
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: pgbouncer}}
      volumes:
        - {name: settings, configMap: {name: pgbouncer}}
        - {name: run, emptyDir: {medium: Memory}}
      containers:
        - name: pgbouncer
          image: localhost/holdfast/pgbouncer:1
          args:
            - sh
            - -c
            - echo "\"postgres\" \"$PASSWORD\"" >/run/pgbouncer/users && exec /usr/sbin/pgbouncer /etc/pgbouncer/pgbouncer.ini
          ports: [{name: pooler, containerPort: 6432}]
          env:
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: superuser-password}}}
          volumeMounts:
            - {name: settings, mountPath: /etc/pgbouncer, readOnly: true}
            - {name: run, mountPath: /run/pgbouncer}
          readinessProbe: {tcpSocket: {port: pooler}, periodSeconds: 2}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
