# A team's own restore: an empty server, and a Job that loads the newest dump into it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: to-the-archive}
spec:
  podSelector: {matchLabels: {app: load}}
  policyTypes: [Egress]
  egress:
    - ports: [{port: 8000}]
      to:
        - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: single}}
          podSelector: {matchLabels: {app: archive}}
---
apiVersion: v1
kind: Service
metadata: {name: restored}
spec: {selector: {app: restored}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Pod
metadata: {name: restored, labels: {app: restored}}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsUser: 10002, fsGroup: 10002}
  volumes: [{name: data, emptyDir: {}}]
  containers:
    - name: postgres
      image: localhost/holdfast/postgres:1
      imagePullPolicy: Never
      args:
        - bash
        - -ec
        - |
          initdb --no-sync --auth=scram-sha-256 --pwfile=<(echo "$HOLDFAST_PASSWORD") /data/pg
          echo "host all all all scram-sha-256" >> /data/pg/pg_hba.conf
          exec postgres -D /data/pg -h '*' -k /data
      env: [{name: TMPDIR, value: /data}]
      volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: load}
spec:
  backoffLimit: 0
  template:
    metadata: {labels: {app: load}}
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      containers:
        - name: load
          image: localhost/holdfast/postgres:1
          imagePullPolicy: Never
          env:
            - {name: PGHOST, value: restored}
            - {name: PGPASSWORD, value: $(HOLDFAST_PASSWORD)}
            - {name: PGDATABASE, value: $(HOLDFAST_DATABASE)}
            - name: FETCH
              value: |
                import re, sys, urllib.request
                get = lambda name: urllib.request.urlopen(f"http://archive.single:8000/{name}").read()
                sys.stdout.buffer.write(get(max(re.findall(r'orders-[^"<]+', get("").decode()))))
          args:
            - bash
            - -ec
            - |
              set -o pipefail
              until pg_isready; do sleep 1; done
              psql -c "CREATE ROLE holdfast"
              python3 -c "$FETCH" | gunzip | psql --set=ON_ERROR_STOP=1
