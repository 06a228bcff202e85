apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq
spec:
  selector: {app: rabbitmq}
  ports: [{name: amqp, port: 5672, targetPort: amqp}, {name: management, port: 15672, targetPort: management}]
---
apiVersion: v1
kind: Service
metadata:
  name: rabbitmq-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # members must find each other before they are ready
  selector: {app: rabbitmq}
  ports: [{name: amqp, port: 5672, targetPort: amqp}, {name: management, port: 15672, targetPort: management}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rabbitmq
spec:
  serviceName: rabbitmq-headless
  replicas: 3
  podManagementPolicy: Parallel    # after a total outage, no pod is ready until a majority is running
  selector: {matchLabels: {app: rabbitmq}}
  template:
    metadata: {labels: {app: rabbitmq}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: rabbitmq}}
      containers:
        - name: rabbitmq
          image: localhost/holdfast/rabbitmq:1
          args: [bash, /etc/rabbitmq/start.sh]
          env:
            - {name: ADMIN_PASSWORD, valueFrom: {secretKeyRef: {name: rabbitmq, key: admin-password}}}
            - {name: HOLDFAST_PASSWORD, valueFrom: {secretKeyRef: {name: rabbitmq, key: password}}}
            - {name: COOKIE, valueFrom: {secretKeyRef: {name: rabbitmq, key: erlang-cookie}}}
          ports: [{name: amqp, containerPort: 5672}, {name: management, containerPort: 15672}]
          startupProbe: {exec: {command: [test, -e, /var/lib/rabbitmq/prepared]}, periodSeconds: 3, failureThreshold: 100}
          # rabbitmq-diagnostics would start an Erlang VM each time.
          readinessProbe: {tcpSocket: {port: amqp}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3}
          resources:
            requests: {cpu: 30m, memory: 192Mi}
            limits: {memory: 768Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/rabbitmq}
            - {name: settings, mountPath: /etc/rabbitmq}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: settings, configMap: {name: rabbitmq}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 512Mi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rabbitmq
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: rabbitmq}}
