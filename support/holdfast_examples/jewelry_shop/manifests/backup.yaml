# The pgBackRest repository host. The database primary pushes every WAL segment to it, and it pulls the full backups.
apiVersion: v1
kind: Service
metadata:
  name: pgbackrest
spec:
  selector: {app: pgbackrest}
  publishNotReadyAddresses: true   # it only becomes ready after its first backup, which needs to receive WAL
  ports:
    - {name: archive, port: 8432, targetPort: 8432}
    - {name: read-only, port: 8433, targetPort: 8433}
---
# The database primary, from which the repository host pulls its backups.
apiVersion: v1
kind: Service
metadata:
  name: pgbackrest-source
spec:
  selector: {application: spilo, cluster-name: jewelry-shop-db, spilo-role: master}
  ports: [{name: pgbackrest, port: 8432, targetPort: 8432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pgbackrest
spec:
  serviceName: pgbackrest
  replicas: 1
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: pgbackrest}}
  template:
    metadata:
      labels: {app: pgbackrest}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, fsGroupChangePolicy: OnRootMismatch}
      terminationGracePeriodSeconds: 5
      volumes:
        - {name: run, emptyDir: {}}
        - {name: config, configMap: {name: pgbackrest-config}}
        - {name: authority, secret: {secretName: pgbackrest-authority}}
        - {name: server, secret: {secretName: pgbackrest-server, defaultMode: 0440}}
        - {name: client, secret: {secretName: pgbackrest-client, defaultMode: 0440}}
      containers:
        - name: repository
          image: localhost/holdfast/pgbackrest:1
          args: [bash, /etc/pgbackrest/keep.sh]
          env: [{name: PGBACKREST_CONFIG, value: /etc/pgbackrest/repository.conf}]
          ports: [{name: archive, containerPort: 8432}]
          volumeMounts:
            - {name: repository, mountPath: /var/lib/pgbackrest}
            - {name: run, mountPath: /run/pgbackrest}
            - {name: config, mountPath: /etc/pgbackrest, readOnly: true}
            - {name: authority, mountPath: /etc/tls/authority, readOnly: true}
            - {name: server, mountPath: /etc/tls/server, readOnly: true}
            - {name: client, mountPath: /etc/tls/client, readOnly: true}
          startupProbe:
            exec: {command: [test, -e, /var/lib/pgbackrest/backup/shop/latest]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1800
          resources:
            requests: {cpu: 10m, memory: 24Mi}
            limits: {cpu: 500m, memory: 128Mi}
        # The server for restores. pgBackRest lets every authorised client write, so the mount is read-only.
        - name: reader
          image: localhost/holdfast/pgbackrest:1
          imagePullPolicy: IfNotPresent
          args: [pgbackrest, server, --tls-server-port=8433, --tls-server-auth=restore=shop]
          env: [{name: PGBACKREST_CONFIG, value: /etc/pgbackrest/repository.conf}]
          ports: [{name: read-only, containerPort: 8433}]
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: repository, mountPath: /var/lib/pgbackrest, readOnly: true}
            - {name: config, mountPath: /etc/pgbackrest, readOnly: true}
            - {name: authority, mountPath: /etc/tls/authority, readOnly: true}
            - {name: server, mountPath: /etc/tls/server, readOnly: true}
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {cpu: 500m, memory: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: repository
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 512Mi}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-pgbackrest
spec:
  podSelector: {matchLabels: {app: pgbackrest}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8433}]
      from: [{namespaceSelector: {matchLabels: {holdfast.dev/restores: jewelry-shop}}}]
    - ports: [{port: 8432}]
      from: [{podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}}]
  egress:
    - ports: [{port: 8432}]
      to: [{podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-postgresql-backup
spec:
  podSelector: {matchLabels: {application: spilo, cluster-name: jewelry-shop-db}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8432}]
      from: [{podSelector: {matchLabels: {app: pgbackrest}}}]
  egress:
    - ports: [{port: 8432}]
      to: [{podSelector: {matchLabels: {app: pgbackrest}}}]
