# Modelled on: Crunchy PGO (Percona's operator is a fork), written from its source: one StatefulSet per member, Patroni's
#   API over HTTPS.
# Expected: ONE PostgreSQL of 3 members under Patroni (scope hippo-ha), service hippo-ha, followers hippo-replicas,
#   account hippo-pguser-hippo/password.
apiVersion: v1
kind: Secret
metadata: {name: hippo-pguser-hippo}
stringData: {password: made-up, user: made-up, dbname: made-up}
---
apiVersion: v1
kind: Endpoints
metadata:
  name: hippo-ha-config
  labels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/patroni: hippo-ha}
  annotations: {initialize: '1', config: '{"ttl": 30, "loop_wait": 10}'}
---
apiVersion: v1
kind: Service
metadata: {name: hippo-ha}
spec:
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: v1
kind: Endpoints
metadata:
  name: hippo-ha
  labels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/patroni: hippo-ha}
  annotations: {leader: hippo-one-aaaa-0, stand/pod: hippo-one-aaaa-0, stand/port: postgres}
---
apiVersion: v1
kind: Service
metadata: {name: hippo-replicas}
spec:
  selector: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/role: replica}
  ports:
  - {name: postgres, port: 5432}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: hippo-one-aaaa}
spec:
  replicas: 1
  selector:
    matchLabels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-aaaa}
  template:
    metadata:
      labels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-aaaa,
        postgres-operator.crunchydata.com/patroni: hippo-ha}
      annotations: {stand/first: postgres-operator.crunchydata.com/role=master}
    spec:
      shareProcessNamespace: true
      containers:
      - name: database
        image: crunchy-postgres
        ports:
        - {name: postgres, containerPort: 5432}
        env:
        - {name: PATRONI_RESTAPI_LISTEN, value: '*:8008'}
        volumeMounts:
        - {name: data, mountPath: /pgdata}
        readinessProbe:
          httpGet: {path: /readiness, port: 8008, scheme: HTTPS}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: hippo-one-aaaa-pgdata}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: hippo-one-bbbb}
spec:
  replicas: 1
  selector:
    matchLabels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-bbbb}
  template:
    metadata:
      labels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-bbbb,
        postgres-operator.crunchydata.com/patroni: hippo-ha}
      annotations: {stand/first: postgres-operator.crunchydata.com/role=replica}
    spec:
      shareProcessNamespace: true
      containers:
      - name: database
        image: crunchy-postgres
        ports:
        - {name: postgres, containerPort: 5432}
        env:
        - {name: PATRONI_RESTAPI_LISTEN, value: '*:8008'}
        volumeMounts:
        - {name: data, mountPath: /pgdata}
        readinessProbe:
          httpGet: {path: /readiness, port: 8008, scheme: HTTPS}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: hippo-one-bbbb-pgdata}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: hippo-one-cccc}
spec:
  replicas: 1
  selector:
    matchLabels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-cccc}
  template:
    metadata:
      labels: {postgres-operator.crunchydata.com/cluster: hippo, postgres-operator.crunchydata.com/instance: hippo-one-cccc,
        postgres-operator.crunchydata.com/patroni: hippo-ha}
      annotations: {stand/first: postgres-operator.crunchydata.com/role=replica}
    spec:
      shareProcessNamespace: true
      containers:
      - name: database
        image: crunchy-postgres
        ports:
        - {name: postgres, containerPort: 5432}
        env:
        - {name: PATRONI_RESTAPI_LISTEN, value: '*:8008'}
        volumeMounts:
        - {name: data, mountPath: /pgdata}
        readinessProbe:
          httpGet: {path: /readiness, port: 8008, scheme: HTTPS}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: hippo-one-cccc-pgdata}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: hippo-one-aaaa-pgdata}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: hippo-one-bbbb-pgdata}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: hippo-one-cccc-pgdata}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 1Gi}
