apiVersion: v1
kind: Service
metadata:
  name: valkey
spec:
  selector: {app: valkey}
  ports: [{name: valkey, port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: valkey
spec:
  serviceName: valkey
  replicas: 1
  selector: {matchLabels: {app: valkey}}
  template:
    metadata: {labels: {app: valkey}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      volumes:
        - {name: settings, configMap: {name: valkey}}
        - {name: tls, secret: {secretName: valkey-tls}}
        - {name: authority, secret: {secretName: valkey-authority}}
      containers:
        - name: valkey
          image: localhost/holdfast/valkey:1
          # Pass the password through a pipe, to keep it out of the process list.
          args: [bash, -c, 'exec valkey-server /etc/valkey/valkey.conf - < <(echo "user $VALKEY_USER on >$VALKEY_PASSWORD ~app:* +@all")']
          ports: [{name: valkey, containerPort: 6379}]
          env:
            - {name: VALKEY_USER, value: app}
            - {name: VALKEY_PASSWORD, valueFrom: {secretKeyRef: {name: valkey, key: password}}}
          volumeMounts:
            - {name: settings, mountPath: /etc/valkey, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: authority, mountPath: /authority, readOnly: true}
            - {name: data, mountPath: /data}
          readinessProbe: {tcpSocket: {port: valkey}, periodSeconds: 1}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
