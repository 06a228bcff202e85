apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: galera
spec:
  selector: {app: galera}
  ports: [{name: mysql, port: 3306, targetPort: mysql}]
---
apiVersion: v1
kind: Service
metadata:
  name: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # members must find each other before they are ready
  selector: {app: galera}
  ports: [{name: galera, port: 4567, targetPort: galera}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: galera
spec:
  serviceName: members
  replicas: 3
  podManagementPolicy: Parallel   # after a total outage, no member starts until all have reported their positions
  selector: {matchLabels: {app: galera}}
  template:
    metadata: {labels: {app: galera}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10003, runAsGroup: 10003, fsGroup: 10003}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: galera}}
      volumes:
        - {name: settings, configMap: {name: galera}}
        - {name: tmp, emptyDir: {}}
      containers:
        - name: mariadb
          image: localhost/holdfast/mariadb:1
          args: [python3, /etc/mysql/member.py, --defaults-file=/etc/mysql/galera.cnf]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: MEMBER, value: $(POD_NAME).members}
            - {name: MEMBERS, value: galera-0.members galera-1.members galera-2.members}
            - {name: DATA, value: /var/lib/mysql/data}
            - {name: MARIADB_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: galera, key: root-password}}}
            - {name: MARIADB_DATABASE, value: shop}
            - {name: MARIADB_USER, value: app}
            - {name: MARIADB_PASSWORD, valueFrom: {secretKeyRef: {name: galera, key: password}}}
          ports: [{name: mysql, containerPort: 3306}, {name: galera, containerPort: 4567}]
          readinessProbe:   # outside the primary component a member refuses to read a table
            exec:
              command: [sh, -c, 'MYSQL_PWD=$MARIADB_PASSWORD exec mariadb -u"$MARIADB_USER" "$MARIADB_DATABASE" -e "SELECT 1 FROM orders LIMIT 1"']
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            requests: {cpu: 30m, memory: 160Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: settings, mountPath: /etc/mysql, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/mysql}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 512Mi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: galera
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: galera}}
