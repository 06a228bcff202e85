apiVersion: v1
kind: Service
metadata:
  name: haproxy
spec:
  selector: {app: haproxy}
  ports: [{name: postgresql, port: 5432}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: haproxy
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: haproxy}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: haproxy
spec:
  replicas: 2
  selector: {matchLabels: {app: haproxy}}
  template:
    metadata: {labels: {app: haproxy}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: haproxy}}
      volumes:
        - {name: settings, configMap: {name: haproxy}}
      containers:
        - name: haproxy
          image: localhost/holdfast/fault-proxy:1
          args: [/usr/sbin/haproxy, -f, /etc/haproxy/haproxy.cfg]
          ports: [{name: postgresql, containerPort: 5432}]
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          volumeMounts: [{name: settings, mountPath: /etc/haproxy, readOnly: true}]
          readinessProbe: {tcpSocket: {port: postgresql}, periodSeconds: 2}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
