# The servers. Each pod has an agent and a container engine. Nothing is persistent, so a new pod is an empty server.
apiVersion: v1
kind: Service
metadata:
  name: persys-agent
  labels: {app: persys-agent}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: persys-agent}
  ports: [{name: http, port: 8080, targetPort: http}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: persys-agent
  labels: {app: persys-agent, runs: service}
spec:
  serviceName: persys-agent
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app.kubernetes.io/name: persys-agent}}
  template:
    metadata:
      labels: {app: persys-agent, app.kubernetes.io/name: persys-agent}
      annotations: {kubectl.kubernetes.io/default-container: service}
    spec:
      containers:
        - name: service
          image: localhost/holdfast/persys-cloud:1
          args: [persys_cloud.agent]
          ports: [{name: http, containerPort: 8080}]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: AGENT_SECRET, valueFrom: {secretKeyRef: {name: agent-hmac, key: AGENT_SECRET}}}
          envFrom: [{configMapRef: {name: persys-cloud-settings}}]
          volumeMounts: [{name: socket, mountPath: /run/podman}]
        # The engine needs no probes, because the agent is only ready while the engine responds.
        - name: engine
          image: localhost/holdfast/persys-cloud:1
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/tini, --, engine-start]
          env:
            - {name: GOMAXPROCS, value: "1"}    # containers.conf explains this and GOGC
            - {name: GOGC, value: "400"}
            - {name: TMPDIR, value: /var/tmp}   # the image's default belongs to the agent
          securityContext: {privileged: true, runAsUser: 0, runAsGroup: 0, runAsNonRoot: false}
          resources:
            requests: {cpu: 10m, memory: 96Mi}
            limits: {memory: 768Mi}
          volumeMounts:
            - {name: socket, mountPath: /run/podman}
            - {name: storage, mountPath: /var/lib/persys-engine}
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: storage, emptyDir: {}}   # overlay layers cannot be stored on the container's own overlay
