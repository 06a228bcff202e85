apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: members
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # the members must find each other before they are ready
  selector: {app: orders-db}
  ports: [{name: postgresql, port: 5432}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders-db
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: orders-db}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: orders-db
spec:
  serviceName: members
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: orders-db}}
  template:
    metadata: {labels: {app: orders-db}}
    spec:
      automountServiceAccountToken: false
      # Without the policy, some storage classes make the data group-writable at each mount, which the server rejects.
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, fsGroupChangePolicy: OnRootMismatch}
      terminationGracePeriodSeconds: 15
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: orders-db}}
      volumes:
        - {name: run, emptyDir: {}}
        - {name: scripts, configMap: {name: scripts}}
      containers:
        - name: postgres
          image: localhost/holdfast/repmgr:1
          args: [bash, /scripts/member.sh]
          ports: [{name: postgresql, containerPort: 5432}]
          env:
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: orders-db, key: password}}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: run, mountPath: /run/postgresql}
            - {name: scripts, mountPath: /scripts, readOnly: true}
          readinessProbe:
            exec: {command: [test, -e, /run/postgresql/repmgrd.pid]}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 30m, memory: 128Mi}
            limits: {memory: 512Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
