# Writes a gzipped dump to a separate PVC. It runs every minute, so that a new cluster soon has a backup.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dumps
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 128Mi}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: dump
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 120
      template:
        metadata: {labels: {app: dump}}
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext: {runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, runAsNonRoot: true}
          volumes: [{name: dumps, persistentVolumeClaim: {claimName: dumps}}]
          containers:
            - name: dump
              image: localhost/holdfast/postgres:1
              imagePullPolicy: IfNotPresent
              args:
                - bash
                - -c
                - |
                  set -euo pipefail
                  pg_dump | gzip > /dumps/unfinished
                  mv /dumps/unfinished "/dumps/orders-$(date +%Y%m%d-%H%M%S).sql.gz"
                  ls /dumps/orders-* | head --lines=-30 | xargs --no-run-if-empty rm
              env:
                - {name: PGHOST, value: postgres}
                - {name: PGUSER, value: backup}
                - {name: PGDATABASE, value: postgres}
                - {name: PGCONNECT_TIMEOUT, value: "10"}
                - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: postgres, key: password}}}
              resources:
                requests: {cpu: 10m, memory: 32Mi}
                limits: {memory: 128Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts: [{name: dumps, mountPath: /dumps}]
