# The pod settings that Redis servers and Sentinels share.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # ignored: the patch's target selects the objects
spec:
  podManagementPolicy: Parallel
  template:
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      volumes:
        - {name: scripts, configMap: {name: redis-scripts}}
      containers:
        - name: redis
          image: localhost/holdfast/redis:1
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # redis-cli reads the server's password from this variable.
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: redis, key: password}}}
            - {name: SENTINEL_PASSWORD, valueFrom: {secretKeyRef: {name: redis, key: sentinel-password}}}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: data, mountPath: /var/lib/redis}
          livenessProbe:                 # an unresponsive master should be failed over, not restarted
            tcpSocket: {port: redis}
            periodSeconds: 20
            failureThreshold: 3
