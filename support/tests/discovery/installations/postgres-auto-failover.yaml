# pg_auto_failover: a monitor and two nodes. Clients list both nodes, with target_session_attrs=read-write.
# Expected: one PostgreSQL, whose `writes_to` is a host list. The monitor is not a database, and nothing is called asynchronous.
apiVersion: v1
kind: Service
metadata: {name: monitor}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: monitor}, ports: [{name: postgres, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: node}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: node}, ports: [{name: postgres, port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: monitor}
spec:
  serviceName: monitor
  replicas: 1
  selector: {matchLabels: {app: monitor}}
  template:
    metadata: {labels: {app: monitor}}
    spec:
      containers:
      - name: monitor
        image: pg_auto_failover:2
        env: [{name: PGDATA, value: /data/pg}, {name: HOME, value: /data}, {name: XDG_RUNTIME_DIR, value: /tmp}]
        command: [bash, -c, '[ -d $PGDATA ] || { pg_autoctl create monitor --no-ssl --auth trust --hostname monitor-0.monitor; }; exec pg_autoctl run']
        ports: [{name: postgres, containerPort: 5432}]
        readinessProbe: {exec: {command: [pg_isready, -h, localhost]}, periodSeconds: 5, timeoutSeconds: 4}
        volumeMounts: [{name: data, mountPath: /data}, {name: run, mountPath: /var/run/postgresql}]
      volumes: [{name: run, emptyDir: {}}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 300Mi}}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: node}
spec:
  serviceName: node
  replicas: 2
  selector: {matchLabels: {app: node}}
  template:
    metadata: {labels: {app: node}}
    spec:
      containers:
      - name: postgres
        image: pg_auto_failover:2
        env: [{name: PGDATA, value: /data/pg}, {name: HOME, value: /data}, {name: XDG_RUNTIME_DIR, value: /tmp}]
        command:
        - bash
        - -c
        - |
          until pg_isready -h monitor-0.monitor; do sleep 2; done
          if [ ! -d $PGDATA ]; then
            exec pg_autoctl create postgres --no-ssl --auth trust --dbname shop --name $HOSTNAME --hostname $HOSTNAME.node --monitor postgres://autoctl_node@monitor-0.monitor/pg_auto_failover --run
          fi
          rm -f $PGDATA/postmaster.pid; exec pg_autoctl run
        ports: [{name: postgres, containerPort: 5432}]
        readinessProbe: {exec: {command: [pg_isready, -h, localhost]}, periodSeconds: 5, timeoutSeconds: 4}
        volumeMounts: [{name: data, mountPath: /data}, {name: run, mountPath: /var/run/postgresql}]
      volumes: [{name: run, emptyDir: {}}]
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 500Mi}}}}]
