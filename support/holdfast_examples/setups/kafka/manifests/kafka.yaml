apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: kafka
spec:
  selector: {app: kafka}
  ports: [{name: client, port: 9092, targetPort: client}]
---
apiVersion: v1
kind: Service
metadata:
  name: kafka-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # members must find each other before they are ready
  selector: {app: kafka}
  ports: [{name: client, port: 9092, targetPort: client}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
spec:
  serviceName: kafka-headless
  replicas: 3
  podManagementPolicy: Parallel    # after a total outage, no pod is ready until a majority is running
  selector: {matchLabels: {app: kafka}}
  template:
    metadata: {labels: {app: kafka}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: kafka}}
      containers:
        - name: kafka
          image: localhost/holdfast/kafka:1
          args: [bash, /etc/kafka/start.sh]
          env:
            - {name: APP_PASSWORD, valueFrom: {secretKeyRef: {name: kafka, key: password}}}
            - {name: MEMBER_PASSWORD, valueFrom: {secretKeyRef: {name: kafka, key: member-password}}}
          ports: [{name: client, containerPort: 9092}, {name: controller, containerPort: 9093}, {name: internal, containerPort: 9094}]
          startupProbe: {exec: {command: [test, -e, /var/lib/kafka/prepared]}, periodSeconds: 3, failureThreshold: 100}
          # Kafka's own tools would start a JVM each time.
          readinessProbe: {tcpSocket: {port: client}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3}
          resources:
            requests: {cpu: 30m, memory: 256Mi}
            limits: {memory: 768Mi}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka}
            - {name: settings, mountPath: /etc/kafka}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: settings, configMap: {name: kafka}}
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
  name: kafka
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: kafka}}
