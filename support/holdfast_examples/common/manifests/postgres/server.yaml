# A standalone PostgreSQL for `postgres-alone`: a patch for a StatefulSet whose only container is named `postgres`. The
# example provides a volume claim named `data`, a volume named `sql` with the initialization scripts, and the passwords
# that these read.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # ignored: the patch's target selects the object
spec:
  template:
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      # Without the policy, some storage classes make the data group-writable at each mount, which the server rejects.
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, fsGroupChangePolicy: OnRootMismatch, runAsNonRoot: true}
      terminationGracePeriodSeconds: 30
      volumes:
        - {name: run, emptyDir: {}}
      containers:
        - name: postgres
          image: localhost/holdfast/postgres:1
          imagePullPolicy: IfNotPresent
          args: [postgres-alone]
          ports: [{name: postgresql, containerPort: 5432}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
            - {name: run, mountPath: /run/postgresql}
            - {name: sql, mountPath: /etc/postgres, readOnly: true}
          lifecycle:
            preStop:   # on SIGTERM alone, the server would wait for its clients to disconnect
              exec: {command: [pg_ctl, stop, --mode=fast, --pgdata=/var/lib/postgresql/data/pgroot]}
          startupProbe:   # allows time to initialize an empty volume
            exec: {command: [pg_isready, --host=127.0.0.1, --quiet]}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 90
          readinessProbe:
            exec: {command: [pg_isready, --host=127.0.0.1, --quiet]}
            periodSeconds: 5   # each probe starts a process and a server backend
            timeoutSeconds: 4
            failureThreshold: 2
