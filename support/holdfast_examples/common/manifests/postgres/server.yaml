# A single PostgreSQL as `postgres-alone` wants it: a patch for a StatefulSet whose only container is called `postgres`. The
# system brings a claim called `data`, a volume called `sql` with what fills it, and the passwords that this asks for.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, runAsNonRoot: true}
      terminationGracePeriodSeconds: 30
      volumes:
        - {name: run, emptyDir: {}}
      containers:
        - name: postgres
          image: holdfast/postgres:1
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
            preStop:   # a signal alone would wait for the clients
              exec: {command: [pg_ctl, stop, --mode=fast, --pgdata=/var/lib/postgresql/data/pgroot]}
          startupProbe:   # an empty claim is filled first
            exec: {command: [pg_isready, --host=127.0.0.1, --quiet]}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 90
          readinessProbe:
            exec: {command: [pg_isready, --host=127.0.0.1, --quiet]}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
