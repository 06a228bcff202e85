apiVersion: v1
kind: Service
metadata:
  name: notes
spec:
  selector: {app: notes}
  ports: [{name: http, port: 8888, targetPort: http}]
---
# Used by profile-https.yaml. profile.yaml connects to the Service directly.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: notes
spec:
  ingressClassName: public
  tls: [{hosts: [notes.example.test], secretName: notes-tls}]
  rules:
    - host: notes.example.test
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: notes, port: {name: http}}}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: notes
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: notes}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: notes
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: notes}}
  template:
    metadata: {labels: {app: notes}}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 10
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still schedules on a single node; lost nodes are not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: notes}}
      volumes:
        - {name: settings, configMap: {name: notes-settings}}
        - {name: scratch, emptyDir: {}}
      initContainers:
        - name: prepare
          image: localhost/holdfast/notes:1
          imagePullPolicy: IfNotPresent
          args: [python3, /etc/notes/prepare.py]
          envFrom: [{configMapRef: {name: notes-urls}}]
          env:
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: notes-database, key: password}}}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: settings, mountPath: /etc/notes, readOnly: true}
            - {name: scratch, mountPath: /tmp}
          resources:
            requests: {cpu: 30m, memory: 96Mi}
            limits: {memory: 256Mi}
      containers:
        - name: notes
          image: localhost/holdfast/notes:1
          ports: [{name: http, containerPort: 8888}]
          envFrom: [{configMapRef: {name: notes-urls}}]
          env:
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: notes-database, key: password}}}
          volumeMounts:
            - {name: settings, mountPath: /etc/notes, readOnly: true}
            - {name: scratch, mountPath: /tmp}
          lifecycle:
            preStop: {sleep: {seconds: 4}}   # time for proxies to stop sending requests to this pod
          startupProbe:
            httpGet: {path: /v1/__lbheartbeat__, port: http}
            periodSeconds: 1
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /v1/__lbheartbeat__, port: http}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /v1/__lbheartbeat__, port: http}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: {cpu: 30m, memory: 96Mi}
            limits: {cpu: 1, memory: 256Mi}   # one Python process hardly uses more than one core
