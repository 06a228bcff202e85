apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: mongodb
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # members must find each other before they are ready
  selector: {app: mongodb}
  ports: [{name: mongodb, port: 27017, targetPort: mongodb}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mongodb
spec:
  serviceName: mongodb
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: mongodb}}
  template:
    metadata: {labels: {app: mongodb}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 20
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: mongodb}}
      volumes:
        - {name: settings, configMap: {name: mongodb}}
      containers:
        - name: mongodb
          image: localhost/holdfast/mongodb:1
          args: [bash, /etc/mongodb/start.sh, --bind_ip_all]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # The FQDN is in the pod's /etc/hosts, so a member recognises itself before DNS has its new address.
            - {name: DOMAIN, value: mongodb.mongodb.svc.cluster.local}
            - {name: MEMBER, value: "$(POD_NAME).$(DOMAIN):27017"}
            - {name: MEMBERS, value: "mongodb-0.$(DOMAIN):27017 mongodb-1.$(DOMAIN):27017 mongodb-2.$(DOMAIN):27017"}
            - {name: VOLUME, value: /data}
            - {name: MONGO_INITDB_ROOT_USERNAME, value: root}
            - {name: MONGO_INITDB_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: mongodb, key: root-password}}}
            - {name: HOLDFAST_PASSWORD, valueFrom: {secretKeyRef: {name: mongodb, key: password}}}
            - {name: REPLICA_SET_KEY, valueFrom: {secretKeyRef: {name: mongodb, key: replica-set-key}}}
          ports: [{name: mongodb, containerPort: 27017}]
          startupProbe: {exec: {command: [test, -e, /data/initiated]}, periodSeconds: 2, failureThreshold: 150}
          readinessProbe: {tcpSocket: {port: mongodb}, periodSeconds: 2}   # clients find the primary themselves
          resources:
            requests: {cpu: 30m, memory: 256Mi}
            limits: {memory: 768Mi}
          volumeMounts:
            - {name: settings, mountPath: /etc/mongodb, readOnly: true}
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mongodb
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: mongodb}}
