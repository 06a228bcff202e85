apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: mariadb
spec:
  selector: {app: mariadb}
  ports: [{name: mysql, port: 3306, targetPort: mysql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mariadb
spec:
  serviceName: mariadb
  replicas: 1
  selector: {matchLabels: {app: mariadb}}
  template:
    metadata: {labels: {app: mariadb}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10003, runAsGroup: 10003, fsGroup: 10003}
      terminationGracePeriodSeconds: 20
      volumes:
        - {name: settings, configMap: {name: mariadb}}
        - {name: tmp, emptyDir: {}}
      containers:
        - name: mariadb
          image: localhost/holdfast/mariadb:1
          args: [bash, -c, 'bash /etc/mysql/install.sh /var/lib/mysql/data && exec "$0" "$@"', mariadbd]
          env:
            - {name: MARIADB_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: mariadb, key: root-password}}}
            - {name: MARIADB_DATABASE, value: shop}
            - {name: MARIADB_USER, value: app}
            - {name: MARIADB_PASSWORD, valueFrom: {secretKeyRef: {name: mariadb, key: password}}}
          ports: [{name: mysql, containerPort: 3306}]
          readinessProbe:
            exec: {command: [sh, -c, 'MYSQL_PWD=$MARIADB_PASSWORD exec mariadb -u"$MARIADB_USER" -e "SELECT 1"']}
            periodSeconds: 3
            timeoutSeconds: 3
          resources:
            requests: {cpu: 20m, memory: 128Mi}
            limits: {memory: 384Mi}
          volumeMounts:
            - {name: settings, mountPath: /etc/mysql, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/mysql}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 512Mi}}
