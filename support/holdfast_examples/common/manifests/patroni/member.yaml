# What all members of a PostgreSQL under Patroni have in common: a patch for a StatefulSet whose only container is called
# `postgres`. The system brings the ConfigMap postgres-config (Patroni's settings, in files *.yml), the Secret
# postgres-secrets, a claim called pgdata, and a ServiceAccount that may write Patroni's records.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002}
      terminationGracePeriodSeconds: 30
      volumes:
        - {name: run, emptyDir: {}}
        - {name: config, configMap: {name: postgres-config}}
      containers:
        - name: postgres
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: patroni, containerPort: 8008}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PATRONI_SUPERUSER_USERNAME, value: postgres}
            - {name: PATRONI_SUPERUSER_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: superuser-password}}}
            - {name: PATRONI_REPLICATION_USERNAME, value: standby}
            - {name: PATRONI_REPLICATION_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: replication-password}}}
            - {name: PATRONI_REWIND_USERNAME, value: rewinder}
            - {name: PATRONI_REWIND_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: rewind-password}}}
            - {name: PATRONI_RESTAPI_USERNAME, value: patroni}
            - {name: PATRONI_RESTAPI_PASSWORD, valueFrom: {secretKeyRef: {name: postgres-secrets, key: patroni-api-password}}}
          volumeMounts:
            - {name: pgdata, mountPath: /var/lib/postgresql/data}
            - {name: run, mountPath: /run/postgresql}
            - {name: config, mountPath: /etc/patroni, readOnly: true}
          startupProbe:
            httpGet: {path: /liveness, port: patroni}
            periodSeconds: 2
            failureThreshold: 90
          readinessProbe:
            httpGet: {path: /readiness, port: patroni}
            periodSeconds: 3
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            # More than a minute: the answer to a frozen member is failover, not a restart.
            httpGet: {path: /liveness, port: patroni}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 7
