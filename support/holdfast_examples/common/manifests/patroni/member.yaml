# The shared settings of a Patroni member: a patch for a StatefulSet whose only container is named `postgres`. The
# example provides the ConfigMap postgres-config (Patroni's settings, in *.yml files), the Secret postgres-secrets, a
# volume claim named pgdata, and a ServiceAccount that may write Patroni's cluster state.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # ignored: the patch's target selects the object
spec:
  template:
    spec:
      # Without the policy, some storage classes make the data group-writable at each mount, which the server rejects.
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, fsGroupChangePolicy: OnRootMismatch}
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
            # More than a minute, because a frozen member should cause a failover and not a restart.
            httpGet: {path: /liveness, port: patroni}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 7
